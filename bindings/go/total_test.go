package motet

import (
	"context"
	"errors"
	"regexp"
	"strconv"
	"testing"
	"time"
)

func messageMemory(system *System) int {
	text := regexp.MustCompile(`(?m)^motet_message_memory_bytes\S* (\S+)`).FindStringSubmatch(system.Metrics())[1]
	bytes, _ := strconv.ParseFloat(text, 64)
	return int(bytes)
}

func TestSmallMessagesAreBoundedInTheWholeProcess(t *testing.T) {
	small := parcel{Data: make([]byte, 500)}
	for _, end := range []string{"handle", "restart", "stop", "close"} {
		t.Run(end, func(t *testing.T) {
			observer, ctx := local(t), within(t)
			before := messageMemory(observer)
			system := start(t, map[string]string{"remote.enabled": "off", "log.level": "off",
				"actor.total-mailbox-size": strconv.Itoa(before+4<<20) + "B"})
			fill := func(target *Ref, least, most int) {
				accepted := 0
				for accepted <= most && target.Tell(ctx, small) == nil {
					accepted++
				}
				if accepted < least || accepted > most {
					t.Fatalf("%d were accepted", accepted)
				}
			}
			fails := end == "restart"
			flooded, release := held(t, system, nil, func(*Context, any) error {
				if fails {
					fails = false
					return errors.New("as told")
				}
				return nil
			})
			other, releaseOther := held(t, system, nil, func(*Context, any) error { return nil })
			fill(flooded, 5000, 10000)
			ballast, releaseBallast := held(t, observer, nil, func(*Context, any) error { return nil })
			tell(t, ctx, ballast, parcel{Data: make([]byte, 1<<20)}) // so that no error of the count makes room
			fill(other, 45, 60)
			brief, cancel := context.WithTimeout(ctx, 10*time.Millisecond)
			defer cancel()
			if other.WaitWritable(brief, small) == nil {
				t.Error("the actor is writable")
			}
			if end == "stop" {
				_ = flooded.Stop()
			}
			releaseBallast()
			if release(); end == "close" {
				releaseOther()
				_ = system.Close(ctx)
			} else if err := other.WaitWritable(ctx, small); err != nil { // although its handler still waits
				t.Fatal(err)
			}
			for releaseOther(); messageMemory(observer) > before+256<<10; time.Sleep(time.Millisecond) {
				if ctx.Err() != nil {
					t.Fatalf("%d bytes are still counted", messageMemory(observer)-before)
				}
			}
		})
	}
}
