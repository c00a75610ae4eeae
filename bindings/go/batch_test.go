package motet

import (
	"errors"
	"fmt"
	"testing"
)

func TestBatchHasTheWaitingMessagesUpToItsSize(t *testing.T) {
	onEachPath(t, 4, func(t *testing.T, model served) {
		eventually(t, "a batch is full", func() (full bool) {
			release := model.hold(t)
			var results []chan any
			for i := int64(0); i < 10; i++ {
				results = append(results, askInOrder(t, within(t), model.ref, task{Key: "a", Do: "batch", Count: i}))
			}
			release()
			for i, result := range results {
				reply := next(t, result).(task)
				if full = full || reply.Count == 4; reply.Do != fmt.Sprint(i) || reply.Count > 4 {
					t.Fatalf("%+v for job %d", reply, i)
				}
			}
			return full
		})
	})
}

func TestBadMemberDoesNotEndTheOthers(t *testing.T) {
	system, batches := local(t), make(chan any, 4)
	target, release := held(t, system, map[string]string{"batch-size": "10"}, func(ctx *Context, message any) error {
		var values []any
		for _, job := range Batch(ctx, message) {
			reply := job.Message
			if values = append(values, reply); reply == (number{3}) {
				reply = &Error{CodeNotFound, "as told"}
			}
			_ = job.Reply(reply)
		}
		batches <- fmt.Sprint(values, ctx.Call() == ctx)
		return nil
	})
	canceled, cancel := forAnHour(t)
	mismatch := Message{Type: "test.Number", Value: "x"}
	var results []chan any
	for _, message := range []any{mismatch, number{1}, mismatch, number{2}, number{3}, number{4}, mismatch, text{"other"}} {
		ctx := within(t)
		if message == (number{2}) {
			ctx = canceled
		}
		results = append(results, askInOrder(t, ctx, target, message))
	}
	cancel()
	wantFailure(t, results[3], ErrCanceled, "")
	release()
	wantNext(t, batches, "[{1} {3} {4}] true", "[{other}] true")
	wantNext(t, results[1], number{1})
	wantFailure(t, results[4], ErrNotFound, "as told")
	wantNext(t, results[5], number{4})
	for _, i := range []int{0, 2, 6} {
		wantFailure(t, results[i], ErrTypeMismatch, "")
	}
}

func TestResultOfTheHandlerAppliesToItsBatch(t *testing.T) {
	for _, row := range []struct {
		result func() error
		code   *Error
		text   string
	}{
		{func() error { return errors.New("as told") }, ErrFailed, "as told"},
		{func() error { panic("as told") }, ErrFailed, "panic: as told"},
		{func() error { return ErrUnhandled }, ErrUnhandled, ""},
	} {
		result := row.result
		settings := map[string]string{"batch-size": "4", "supervision.max-retries": "1"} // A second failure would stop it.
		target, release := held(t, local(t), settings, func(ctx *Context, message any) error {
			jobs := Batch(ctx, message.(number))
			if err := jobs[0].Reply(number{int64(len(jobs))}); err != nil || len(jobs) == 1 {
				return err
			}
			return result()
		})
		var results []chan any
		for i := 0; i < 5; i++ {
			results = append(results, askInOrder(t, within(t), target, number{}))
		}
		release()
		wantNext(t, results[0], number{4})
		for _, failed := range results[1:4] {
			wantFailure(t, failed, row.code, row.text)
		}
		wantNext(t, results[4], number{1})
	}
}

func TestActorThatResumesRepeatsEachAskOfAFailedBatchAlone(t *testing.T) {
	settings := map[string]string{"batch-size": "4", "supervision.directive": "resume"}
	target, release := held(t, local(t), settings, func(ctx *Context, message any) error {
		jobs := Batch(ctx, message.(number))
		for _, job := range jobs {
			if job.Message == (number{1}) {
				panic("a bad member")
			}
			if err := job.Reply(number{int64(len(jobs))}); err != nil {
				return err
			}
		}
		return nil
	})
	var results []chan any
	for i := int64(0); i < 6; i++ {
		results = append(results, askInOrder(t, within(t), target, number{i}))
	}
	release()
	wantFailure(t, results[1], ErrFailed, "a bad member")
	for i, size := range map[int]int64{0: 4, 2: 1, 3: 1, 4: 2, 5: 2} {
		wantNext(t, results[i], number{size})
	}
}

func TestBatchWithoutABatchSizeHasOneMember(t *testing.T) {
	for _, message := range []any{newParcel(), filled(2000)} {
		sizes := make(chan any, 200)
		target, release := held(t, local(t), nil, func(ctx *Context, message any) error {
			sizes <- len(Batch(ctx, message))
			return nil
		})
		for i := 0; i < cap(sizes); i++ {
			tell(t, within(t), target, message)
		}
		release()
		for i := 0; i < cap(sizes); i++ {
			wantNext(t, sizes, 1)
		}
	}
}
