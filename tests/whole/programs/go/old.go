//go:build !new

package main

// Novelties are the fields that only the new release has.
type Novelties struct{}

func (*Novelties) mark() int64   { return -1 }
func (*Novelties) setMark(int64) {}
