package motet

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"testing"
	"time"
	"weak"
)

// resident returns the memory of the process in bytes.
func resident(t *testing.T) int64 {
	t.Helper()
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		t.Fatal(err)
	}
	var size, pages int64
	if _, err := fmt.Sscan(string(text), &size, &pages); err != nil {
		t.Fatal(err)
	}
	return pages * int64(os.Getpagesize())
}

// useAndClose returns a closed system, and refs of it.
func useAndClose(t *testing.T) (*System, []*Ref) {
	settings := map[string]string{"cluster.url": "sqlite:" + t.TempDir() + "/test.db", "remote.host": "127.0.0.1", "log.level": "off"}
	system, err := Start(context.Background(), Config{Settings: settings})
	if err != nil {
		t.Fatal(err)
	}
	other, err := system.Ref("/user/other")
	if err != nil {
		t.Fatal(err)
	}
	hosted, err := system.Host("shelves", shelves.Props(func() shelf {
		runtime.KeepAlive(other) // The functions of a program often have refs.
		return &cupboard{}
	}))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := CallWith(shelves.Get(system, "top"), shelf.Put, cup{"blue"}).Ask(within(t)); err != nil {
		t.Fatal(err)
	}
	echo := mustSpawn(t, system, "", func(ctx *Context, message any) error { return ctx.Reply(message) })
	if _, err := Ask[text](within(t), echo, text{}); err != nil {
		t.Fatal(err)
	}
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	return system, []*Ref{hosted, echo}
}

func TestAClosedSystemKeepsNoDescriptorAndIsCollected(t *testing.T) {
	if os.Getenv("ALONE") == "" { // Other tests must not open or close descriptors meanwhile.
		command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		command.Env = append(os.Environ(), "ALONE=1")
		if printed, err := command.CombinedOutput(); err != nil {
			t.Errorf("%v:\n%s", err, printed)
		}
		return
	}
	await := func(what string, holds func() bool) {
		for deadline := time.Now().Add(patience); !holds(); time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal(what)
			}
		}
	}
	descriptors := func() int {
		open, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		return len(open)
	}
	if reader, writer, err := os.Pipe(); err == nil { // Go opens the descriptors of its poller at their first use.
		_, _ = reader.Close(), writer.Close()
	}
	before := descriptors()
	system, refs := useAndClose(t)
	await("it keeps descriptors", func() bool { return descriptors() <= before })
	runtime.KeepAlive(refs)

	closed := weak.Make(system)
	await("it is never collected", func() bool {
		runtime.GC()
		return closed.Value() == nil
	})
}

func TestMemoryStaysFlat(t *testing.T) {
	const askers, asks, bound = 16, 2000, 8 << 20
	system, ctx := local(t), context.Background()
	echo := mustSpawn(t, system, "", func(ctx *Context, message any) error {
		ctx.Sender() // a ref that the garbage collector must free
		return ctx.Reply(message)
	})
	round := func() {
		var group sync.WaitGroup
		for range askers {
			group.Go(func() {
				for i := range int64(asks) {
					reply, err := Ask[carrier](ctx, echo, carrier{Ref: echo, Other: map[string]any{"i": i}})
					if err != nil || reply.Other["i"] != i {
						t.Errorf("%v, %v", reply, err)
						return
					}
				}
			})
		}
		group.Wait()
		runtime.GC()
		runtime.GC() // for objects that the first run finalized
	}
	round()
	before := resident(t)
	round()
	round()
	if grown := resident(t) - before; grown > bound {
		t.Errorf("%d bytes more after %d asks", grown, 2*askers*asks)
	}
}
