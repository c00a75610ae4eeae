//go:build new

package main

import "motet.dev/motet"

// Novelties are the fields that only the new release has.
type Novelties struct{ Mark int64 }

func (n *Novelties) mark() int64        { return n.Mark }
func (n *Novelties) setMark(item int64) { n.Mark = item }

func (c *Cell) Novel(ctx *motet.EntityContext, work Work) (int64, error) { return c.Step(ctx, work) }

func (w *Worker) Novel(attempt *motet.Attempt, work Work) (int64, error) {
	return w.Step(attempt, work)
}

func init() {
	novel, novelTask = (*Cell).Novel, (*Worker).Novel
	followed, openToClients = append(followed, "seats"), append(openToClients, "novel", "follow.seats")
}
