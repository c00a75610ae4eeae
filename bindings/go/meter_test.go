package motet

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"motet.dev/motet/internal/raw"
)

// groupMetrics are the metrics of a group of actors.
type groupMetrics struct {
	Name              string
	Messages, Waiting int
	P99               float64
}

// metricsOf reads the snapshot of the console, which can be two seconds old.
func metricsOf(system *System, group string) groupMetrics {
	var snapshot struct {
		Nodes []struct{ Groups []groupMetrics }
	}
	_ = json.Unmarshal([]byte(readText(func(buffer []byte) int64 { return raw.Console_snapshot(system.handle, "", buffer) })), &snapshot)
	for _, node := range snapshot.Nodes {
		for _, each := range node.Groups {
			if each.Name == group {
				return each
			}
		}
	}
	return groupMetrics{Waiting: -1}
}

// impatient starts the only member of a cluster, for which a handler is slow after a second. logged waits for a line with a text.
func impatient(t *testing.T) (system *System, logged func(part string) string) {
	t.Helper()
	var lines sync.Map
	system, err := Start(context.Background(), Config{
		Settings: map[string]string{"actor.slow-handler-after": "1s", "health.stalled-after": "1s", "cluster.leader-interval": "40ms"},
		Log:      func(line LogLine) { lines.Store(line.Text, nil) },
	})
	if err == nil {
		t.Cleanup(func() { _ = system.Close(context.Background()) })
		err = system.Cluster().Join(system.Address())
	}
	if err != nil {
		t.Fatal(err)
	}
	return system, func(part string) (found string) {
		t.Helper()
		eventually(t, "the log has "+part, func() bool {
			lines.Range(func(line, _ any) bool {
				if strings.Contains(line.(string), part) {
					found = line.(string)
				}
				return found == ""
			})
			return found != ""
		})
		return found
	}
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

func TestMessagesAreCountedOnEachPath(t *testing.T) {
	onEachPath(t, func(t *testing.T, model served) {
		release := model.hold(t)
		var results []chan any
		for range 10 {
			results = append(results, askInOrder(t, within(t), model.ref, task{Key: "a"}))
		}
		release()
		for _, result := range results {
			next(t, result)
		}
		eventually(t, "all are counted", func() bool { return metricsOf(model.host, "/user/model").Messages == 12 })
	})
}

func TestCountsOutliveTheirMeters(t *testing.T) {
	const actors = 2 * spareMeters
	system := local(t)
	var together sync.WaitGroup
	together.Add(actors)
	for i := range actors {
		tell(t, within(t), mustSpawn(t, system, fmt.Sprint("guest-", i), func(*Context, any) error {
			together.Done()
			together.Wait()
			return nil
		}), text{})
	}
	together.Wait()
	meters := &system.executors.meters
	eventually(t, "unused meters are closed", func() bool { return len(meters.all()) <= spareMeters+maxParked })
	eventually(t, "all are counted", func() bool { return metricsOf(system, "/user/guest-*").Messages == actors })
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	eventually(t, "all meters are closed", func() bool { return len(meters.all()) == 0 })
}

//go:noinline
func lockLedger(ledger *sync.RWMutex, depth int) {
	if depth > 0 {
		lockLedger(ledger, depth-1)
		return
	}
	ledger.RLock()
	defer ledger.RUnlock()
}

// restless begins an ask with the context of its start when it is told to.
type restless struct {
	ActorFunc
	told   chan any
	target *Ref
}

func (r restless) PreStart(ctx *Context) error {
	go func() {
		<-r.told
		_, _ = Ask[any](ctx, r.target, text{})
	}()
	return nil
}

func TestStuckHandlersAreNamedWithTheirStacks(t *testing.T) {
	t.Parallel()
	system, logged := impatient(t)
	var ledger sync.RWMutex
	ledger.Lock()
	unlock := sync.Once{}
	defer unlock.Do(ledger.Unlock)
	received, told := make(chan any, 1), make(chan any, 1)
	accounts := hostEntities(t, system, "accounts", Func(func(ctx *Context, message any) error {
		if received <- message; message.(parcel).Key == "c17" && TraceFrom(ctx) != (Trace{}) {
			go func() { <-ctx.Done() }() // It has the label of the executor too.
			lockLedger(&ledger, 0)
			return ctx.Stop()
		}
		return nil
	}), EntityOptions{Partitions: 2})("c17")
	awaitDirect(t, accounts, "c17", received)
	trace, _ := ParseTrace("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00")
	tell(t, WithTrace(within(t), trace), accounts, parcel{Key: "c17", Mark: mark})
	next(t, received)

	deep := mustSpawn(t, system, "deep", func(*Context, any) error { lockLedger(&ledger, 200); return nil })
	tell(t, within(t), deep, Message{Type: "test.Loose", Value: 1})

	silent, _ := probe(t, system)
	series := spawnRouter(t, system, Props{New: func() Actor {
		return restless{func(_ *Context, message any) error {
			if message == (text{"lock"}) {
				told <- nil
				lockLedger(&ledger, 0)
			}
			return nil
		}, told, silent}
	}}, "series")
	for _, message := range []any{number{}, number{}, text{"lock"}, number{}, number{}, number{}} {
		tell(t, within(t), series, message)
	}

	line := logged("accounts/c17 has handled test.Parcel")
	wantParts(t, line, "0af7651916cd43dd8448eb211c80319c", "RLock", "motet.lockLedger (", "meter_test.go:")
	if strings.Contains(line, "executor") {
		t.Errorf("the stack does not end at the handler:\n%s", line)
	}
	wantParts(t, logged("/user/deep has handled test.Loose"), "motet.lockLedger (")
	line = logged("/user/series has handled test.Text")
	if wantParts(t, line, "3 messages wait"); strings.Contains(line, "awaits") || strings.Contains(line, "trace") {
		t.Errorf("it has the wait or the trace of others:\n%s", line)
	}
	eventually(t, "the node is not alive", func() bool { return system.CheckAlive() != nil })
	unlock.Do(ledger.Unlock)
	eventually(t, "the node is alive", func() bool { return system.CheckAlive() == nil })
}

func TestHandlersThatWaitInMotetLeaveTheNodeAlive(t *testing.T) {
	t.Parallel()
	system, logged := impatient(t)
	silent := mustSpawn(t, system, "", func(ctx *Context, _ any) error { ctx.Sender(); return nil })
	ask := func(ctx context.Context, message any) { _, _ = Ask[any](ctx, silent, message) }
	full := spawnWith(t, system, map[string]string{"mailbox.capacity": "1"}, func(ctx *Context, _ any) error {
		waiting, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		ask(waiting, text{})
		return nil
	})
	ways := map[string]func(ctx context.Context){
		"direct": func(ctx context.Context) { ask(ctx, text{}) },
		"engine": func(ctx context.Context) { ask(ctx, filled(2000)) },
		"several": func(ctx context.Context) {
			go ask(ctx, text{})
			_, _ = Ask[any](ctx, mustSpawn(t, system, "", (*Context).Reply), text{})
			<-ctx.Done()
		},
		"stream": func(ctx context.Context) {
			if items, err := Stream[any](ctx, silent, text{}, StreamOptions{}); err == nil {
				items.Next()
			}
		},
		"room": func(ctx context.Context) {
			for ctx.Err() == nil {
				if full.Tell(ctx, filled(2000)) != nil {
					_ = full.WaitWritable(ctx, filled(2000))
				}
			}
		},
	}
	for name, way := range ways {
		tell(t, within(t), mustSpawn(t, system, name, func(ctx *Context, _ any) error {
			waiting, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			way(waiting)
			return nil
		}), text{})
	}
	for name := range ways {
		wantParts(t, logged("/user/"+name+" has handled"), "awaits")
	}
	if err := system.CheckAlive(); err != nil {
		t.Error(err)
	}
}

func TestMeterNamesTheAskThatAHandlerAwaits(t *testing.T) {
	for _, message := range []any{text{}, filled(2000)} {
		system, senders, meters, latch := local(t), make(chan any, 1), make(chan any, 1), make(chan any)
		target := mustSpawn(t, system, "", func(ctx *Context, _ any) error { senders <- ctx.Sender(); return nil })
		tell(t, within(t), mustSpawn(t, system, "", func(ctx *Context, _ any) error {
			meters <- ctx.cell.executor.Load().meter
			waiting, cancel := context.WithTimeout(ctx, patience)
			defer cancel()
			_, err := Ask[any](waiting, target, message)
			<-latch
			return err
		}), text{})
		waits, sender := &next(t, meters).(*meter).words.waits, next(t, senders).(*Ref)
		eventually(t, "the meter has the ask", func() bool {
			system.asks.Lock()
			defer system.asks.Unlock()
			return system.asks.waiting[atomic.LoadUint64(waits)] != nil
		})
		tell(t, within(t), sender, text{})
		eventually(t, "the wait has ended", func() bool { return atomic.LoadUint64(waits) == 0 })
		close(latch)
	}
}

func TestBacklogOfDirectMessagesIsSeen(t *testing.T) {
	t.Parallel()
	system, tokens := local(t), make(chan struct{})
	slow := mustSpawn(t, system, "slow", func(*Context, any) error { <-tokens; return nil })
	for range 5000 {
		tell(t, within(t), slow, number{})
	}
	eventually(t, "the backlog is seen, and handlers are timed", func() bool {
		tokens <- struct{}{} // so that no handler is slow
		tell(t, within(t), slow, number{})
		seen := metricsOf(system, "/user/slow")
		return seen.Waiting > 4900 && seen.P99 > 0
	})
	close(tokens)
	eventually(t, "the backlog has gone", func() bool { return metricsOf(system, "/user/slow").Waiting == 0 })
}
