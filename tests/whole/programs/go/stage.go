package main

import (
	"encoding/json"
	"log"
	"os"
	"strconv"
	"time"
)

// Item is that of plan.py.
type Item struct {
	ID       int64
	Way, Key string

	IsNew                 bool `json:"is_new"`
	Bytes, Attempts       int
	Name, Group           string
	Delay, Every, Timeout float64

	Wipes, Looks, Peeks bool
	Pays, Marks         bool
	CancelsReminder     string `json:"cancels_reminder"`
	CancelsTask         string `json:"cancels_task"`
	ClearsTags          bool   `json:"clears_tags"`
	Tags                map[string]string
	Claims              string
	Refills             int
	Then                []*Item
	Takes               float64

	HangsUntil  float64 `json:"hangs_until"`
	BrokenUntil float64 `json:"broken_until"`
	PutOffUntil float64 `json:"put_off_until"`
	Refuses     bool

	Done, Failed *Item
}

// Options are those of plan.py.
type Options struct {
	HasHooks                    bool    `json:"has_hooks"`
	StartTakes                  float64 `json:"start_takes"`
	StopTakes                   float64 `json:"stop_takes"`
	PublishState                bool    `json:"publish_state"`
	OpenToSQL                   string  `json:"open_to_sql"`
	MaxBacklog                  int     `json:"max_backlog"`
	PassivateAfter              float64 `json:"passivate_after"`
	ClusterLimit                int     `json:"cluster_limit"`
	GroupLimit                  int     `json:"group_limit"`
	AttemptTimeout              float64 `json:"attempt_timeout"`
	Partitions, Attempts, Limit int
	Rate                        float64
}

// Run is that of history.py.
type Run struct {
	Place  string  `json:"place"`
	Item   int64   `json:"item"`
	Node   string  `json:"node"`
	Begin  float64 `json:"begin"`
	End    float64 `json:"end,omitempty"`
	How    string  `json:"how,omitempty"`
	Method string  `json:"method"`
	ID     string  `json:"id"`
}

var (
	folder  = os.Args[1]
	epoch   = must(strconv.ParseFloat(os.Args[2], 64))
	options = read[Options]("options.json")
	items   = read[map[int64]*Item]("items.json")
	runs    = must(os.OpenFile(folder+"/runs", os.O_WRONLY|os.O_APPEND, 0))
)

func read[T any](file string) (value T) {
	check(json.Unmarshal(must(os.ReadFile(folder+"/"+file)), &value))
	return value
}

// noted notes a run before and after its body.
func noted(run Run, body func(*Run) error) error {
	run.Begin = timeOf(time.Now())
	check(json.NewEncoder(runs).Encode(run))
	err := body(&run)
	run.End = timeOf(time.Now())
	check(json.NewEncoder(runs).Encode(run))
	return err
}

func timeOf(moment time.Time) float64 { return float64(moment.UnixMicro())/1e6 - epoch }

func seconds(count float64) time.Duration { return time.Duration(count * float64(time.Second)) }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
