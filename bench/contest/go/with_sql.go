// The yardstick of cpp/service_calls.cpp: the same work as one prepared statement for each call, and River for tasks.
package main

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

const callers, keys, page, items = 64, 1000, 20, 50
const callsPerSecond, tasksPerSecond, tasksUnderWay = 850, 130, 1000

const tables = `
	CREATE TABLE counters (key text PRIMARY KEY, count bigint);
	CREATE TABLE requests (key text, id text, count bigint, PRIMARY KEY (key, id));
	CREATE TABLE lines (key text, id bigint, value text, PRIMARY KEY (key, id));
	INSERT INTO lines SELECT key, id, repeat('x', 100) FROM generate_series(0, 999) key, generate_series(1, 100) id;
	ANALYZE lines`

const add = `INSERT INTO counters VALUES ($1, 1) ON CONFLICT (key) DO UPDATE SET count = counters.count + 1 RETURNING count`

// A repeated id violates the primary key, which undoes the addition.
const addOnce = `WITH added AS (` + add + `) INSERT INTO requests SELECT $1, $2, count FROM added RETURNING count`

const sayOnce = `WITH added AS (` + add + `), said AS (INSERT INTO lines SELECT $1, count, repeat('x', 100) FROM added)
	INSERT INTO requests SELECT $1, $2, count FROM added RETURNING count`

var ctx = context.Background()

func newID() string { return strconv.FormatUint(rand.Uint64(), 10) }

func medianMicroseconds(times []time.Duration) float64 {
	slices.Sort(times)
	return times[len(times)/2].Seconds() * 1e6
}

func call(pool *pgxpool.Pool, scenario string) {
	key := strconv.Itoa(rand.IntN(keys))
	switch scenario {
	case "calls":
		must(pool.Exec(ctx, add, key))
	case "keyed":
		must(pool.Exec(ctx, addOnce, key, newID()))
	case "busy":
		must(pool.Exec(ctx, addOnce, "0", newID()))
	case "change":
		must(pool.Exec(ctx, add, strconv.Itoa(rand.IntN(items))))
	case "pages":
		rows := must(pool.Query(ctx, `SELECT value FROM lines WHERE key = $1 ORDER BY id DESC LIMIT 20`, key))
		if len(must(pgx.CollectRows(rows, pgx.RowTo[string]))) != page {
			panic("a row is missing")
		}
	}
}

func rate(pool *pgxpool.Pool, scenario string, end time.Time) float64 {
	began := time.Now()
	var calls atomic.Int64
	var all sync.WaitGroup
	for range callers {
		all.Go(func() {
			for ; time.Now().Before(end); calls.Add(1) {
				call(pool, scenario)
			}
		})
	}
	all.Wait()
	return float64(calls.Load()) / time.Since(began).Seconds()
}

func first(pool *pgxpool.Pool, end time.Time) float64 {
	var times []time.Duration
	for asked := time.Now(); len(times) == 0 || asked.Before(end); asked = time.Now() {
		must(pool.Exec(ctx, sayOnce, newID(), newID()))
		times = append(times, time.Since(asked))
	}
	return medianMicroseconds(times)
}

func steady(pool *pgxpool.Pool, end time.Time) float64 {
	var times []time.Duration
	done := make(chan time.Duration, 1<<16)
	for next := time.Now(); next.Before(end); times = append(times, 0) {
		next = next.Add(time.Duration(rand.ExpFloat64() / callsPerSecond * float64(time.Second)))
		time.Sleep(time.Until(next))
		go func(asked time.Time) {
			call(pool, "keyed")
			done <- time.Since(asked)
		}(time.Now())
	}
	for each := range times {
		times[each] = <-done
	}
	return medianMicroseconds(times)
}

// A job starts the next one until the end of the turn, and the last one reports how long it has waited.
type job struct{ AskedAt, End time.Time }

func (job) Kind() string { return "job" }

type queue struct {
	river.WorkerDefaults[job]
	client *river.Client[pgx.Tx]
	count  atomic.Int64
	waits  chan time.Duration
}

func newQueue(pool *pgxpool.Pool) *queue {
	q, workers, driver := &queue{waits: make(chan time.Duration, 1<<16)}, river.NewWorkers(), riverpgxv5.New(pool)
	must(must(rivermigrate.New(driver, nil)).Migrate(ctx, rivermigrate.DirectionUp, nil))
	river.AddWorker[job](workers, q)
	q.client = must(river.NewClient(driver, &river.Config{
		FetchCooldown: time.Millisecond, // the shortest that it accepts
		Logger:        slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError})),
		Queues:        map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: tasksUnderWay}},
		Workers:       workers,
	}))
	check(q.client.Start(ctx))
	return q
}

func (q *queue) start(end time.Time) { must(q.client.Insert(ctx, job{time.Now(), end}, nil)) }

func (q *queue) Work(_ context.Context, running *river.Job[job]) error {
	if q.count.Add(1); time.Now().Before(running.Args.End) {
		q.start(running.Args.End)
	} else {
		q.waits <- time.Since(running.Args.AskedAt)
	}
	return nil
}

func (q *queue) microsecondsEach(end time.Time) float64 {
	began, before := time.Now(), q.count.Load()
	for range tasksUnderWay {
		go q.start(end)
	}
	for range tasksUnderWay {
		<-q.waits
	}
	return time.Since(began).Seconds() * 1e6 / float64(q.count.Load()-before)
}

func (q *queue) wait(turn time.Duration) float64 {
	waits, next := make([]time.Duration, turn*tasksPerSecond/time.Second), time.Now()
	for range waits {
		next = next.Add(time.Second / tasksPerSecond)
		time.Sleep(time.Until(next))
		q.start(time.Time{})
	}
	for each := range waits {
		waits[each] = <-q.waits
	}
	return medianMicroseconds(waits)
}

func main() {
	pool := must(pgxpool.New(ctx, os.Args[2]+"?pool_max_conns="+os.Args[1]))
	must(pool.Exec(ctx, tables))
	tasks := sync.OnceValue(func() *queue { return newQueue(pool) }) // the other scenarios run without River
	scenarios := map[string]scenario{
		"first":  func(turn time.Duration) float64 { return first(pool, time.Now().Add(turn)) },
		"steady": func(turn time.Duration) float64 { return steady(pool, time.Now().Add(turn)) },
		"tasks":  func(turn time.Duration) float64 { return tasks().microsecondsEach(time.Now().Add(turn)) },
		"wait":   func(turn time.Duration) float64 { return tasks().wait(turn) },
	}
	for _, name := range []string{"calls", "keyed", "busy", "change", "pages"} {
		scenarios[name] = func(turn time.Duration) float64 { return rate(pool, name, time.Now().Add(turn)) }
	}
	answer(scenarios)
}
