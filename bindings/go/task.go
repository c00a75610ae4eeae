package motet

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"motet.dev/motet/internal/raw"
)

// TaskCall is the call of a method that a task runs. Pass it to Context.StartTask.
type TaskCall struct {
	kind string
	call invocation
}

// Task returns the call of a method for any node that serves this name: see Entity.Serve. method is as for Call.
func Task[T, P, R any](kind *Entity[T], method func(T, *Context, P) (R, error), parameters P) TaskCall {
	return TaskCall{kind.class.name, kind.At(nil).invoke(method, parameters)}
}

// StreamTask is Task for a method that sends a stream. Its items are the Progress of the task, and a slice of all is its Outcome.
func StreamTask[T, P, Item any](kind *Entity[T], method func(T, *Context, P, func(Item) error) error, parameters P) TaskCall {
	return TaskCall{kind.class.name, kind.At(nil).invoke(method, parameters)}
}

// TaskOption is an option of Context.StartTask: Done, Failed or TaskOptions.
type TaskOption interface{ applyToTask(*taskPlan) }

// TaskOptions say when and how often a task runs.
type TaskOptions struct {
	// Attempts is how often its method may fail; 0 stands for 50, which take about 21 hours. A Refusal ends the task at once.
	Attempts int
	// Delay is the time before its first attempt.
	Delay time.Duration
	// Timeout is the time from now until it fails with ErrTimeout, even if it has not begun. 0: no limit.
	Timeout time.Duration
	// RetryOf is the id of a task that has failed. This one keeps it, so that an outside service recognizes the repetition.
	RetryOf string
	// Group is a name such as that of a tenant. The groups of a kind take turns. "": its entity is its group.
	Group string
}

// RetryAfter returns the error with which a task asks to run again after a time, as for a provider's Retry-After. That costs no
// attempt, so only the Timeout of the task limits it. It can be wrapped. Anywhere else, it is an ordinary Refusal.
func RetryAfter(delay time.Duration) error {
	return &Refusal{Name: "RetryAfter", Text: fmt.Sprintf("%dms", signedMilliseconds(delay))}
}

type taskPlan struct {
	outcomes
	TaskOptions
}

func (o TaskOptions) applyToTask(plan *taskPlan) { plan.TaskOptions = o }
func (o PostOption) applyToTask(plan *taskPlan)  { o(&plan.outcomes) }

// StartTask starts slow work when this step is committed, and returns its id. The entity goes on answering meanwhile. The task runs
// at least once. Then either the call of Done or that of Failed comes back, with its Outcome as for PostCall:
//
//	id, err := ctx.StartTask("charge", motet.Task(Cards, (*Card).Charge, sum), motet.Done(paid), motet.Failed(unpaid))
//
// The name has 1 to 256 bytes. An earlier task of this entity with that name is canceled. The errors are those of PostCall, and
// each drops the step.
func (c *Context) StartTask(name string, task TaskCall, options ...TaskOption) (id string, err error) {
	var plan taskPlan
	for _, option := range options {
		option.applyToTask(&plan)
	}
	err = c.step.use("StartTask", func(actor uintptr, step int64) error {
		if task.kind == "" {
			return &Error{Code: CodeInvalid, Message: "the TaskCall is empty: get one from Task or StreamTask"}
		}
		return c.encodeCalls(task.call, plan.outcomes, func(numbers [3]int, data [3][]byte) error {
			isStream := 0
			if task.call.method.send != nil {
				isStream = 1
			}
			lines := fmt.Sprintf("attempts=%d\ndelay=%dms\ntimeout=%dms\nretry-of=%s\ngroup=%s", plan.Attempts, signedMilliseconds(plan.Delay),
				signedMilliseconds(plan.Timeout), plan.RetryOf, plan.Group)
			err := callWithText("the name, id or group of a task", name+plan.RetryOf+plan.Group, func() uintptr {
				return raw.Step_start_task(actor, step, name, task.kind, isStream, lines,
					numbers[0], data[0], numbers[1], data[1], numbers[2], data[2], c.trace.bytes())
			})
			if err == nil {
				id = raw.Step_task_id(actor, step, name)
			}
			return err
		})
	})
	return id, err
}

// CancelTask cancels a task, if there is one. The Context of its method ends, and no outcome of it arrives after this step.
func (c *Context) CancelTask(name string) error {
	return c.step.use("CancelTask", func(actor uintptr, step int64) error {
		return callWithText("the name of a task", name, func() uintptr { return raw.Step_cancel_task(actor, step, name) })
	})
}

// Progress returns the items that a StreamTask of this entity has sent so far, also in the step that cancels it or gets its outcome.
// They are not stored, so a crash can lose them. The errors are those of a read of a RowList.
func Progress[Item any](ctx *Context, name string) (items []Item, err error) {
	err = ctx.step.use("Progress", func(actor uintptr, step int64) error {
		if err := checkText("the name of a task", name); err != nil {
			return err
		}
		rows, err := readPage[int64, Item](ctx, "progress.page", func(out *uintptr) uintptr { return raw.Step_task_progress(actor, step, name, out) })
		for _, row := range rows {
			items = append(items, row.Value)
		}
		return err
	})
	return items, err
}

// ProgressKind says what a ProgressEvent reports.
type ProgressKind string

const (
	// ProgressBegin says that a task or a repeated attempt starts over, so the earlier items are void.
	ProgressBegin ProgressKind = "begin"
	// ProgressItem says that the task has sent an item.
	ProgressItem ProgressKind = "item"
	// ProgressEnd says that the attempt has ended, or that the task was canceled.
	ProgressEnd ProgressKind = "end"
)

// ProgressEvent is what a follower of a task gets. Its Value is zero unless its Kind is ProgressItem.
type ProgressEvent[Item any] struct {
	Kind  ProgressKind
	Value Item
}

// FollowProgress returns the Progress so far of the task with a name, and then each new item, also of later tasks with that name.
//
// The host must have "progress" in DurableOptions.Followed. All else is as for FollowRows.
func FollowProgress[Item, T any](ctx context.Context, target EntityRef[T], name string) (*Items[ProgressEvent[Item]], error) {
	return follow(ctx, target, Follow{What: "progress", Task: name, Reader: readerOf[struct{ Value Item }]()}, func(s *System, data []byte) (ProgressEvent[Item], error) {
		if event, err := decodeAs[struct{ Kind ProgressKind }](s, data); err != nil || event.Kind != ProgressItem {
			return ProgressEvent[Item]{Kind: event.Kind}, err
		}
		return decodeAs[ProgressEvent[Item]](s, data)
	})
}

// TaskID returns the id of the task that the handler runs, or whose outcome it gets; "" for any other message. All attempts have
// the same id, so it serves as the idempotency key of a call to another service.
func (c *Context) TaskID() string {
	if c.step != nil {
		return raw.Step_task_id(c.step.actor.handle, c.step.number, "")
	}
	return c.task().ID
}

// taskHeader is what the engine puts before the parameters of a task.
type taskHeader struct {
	ID      string `msgpack:"$task"`
	Attempt int    `msgpack:"$attempt"`
}

// task returns zeros unless the message is the call of a task.
func (c *Context) task() taskHeader {
	if delivered, ok := c.call.(*deliveredCall); ok {
		return delivered.task
	}
	return taskHeader{}
}

// taskIn returns the header of a payload, or zeros. It is cheap for other asks.
func (s *System) taskIn(data []byte) (header taskHeader) {
	const firstKey = "\xa5$task"
	for _, head := range [...]int{1, 3, 5} { // the sizes of the head of a map
		if len(data) > head && bytes.HasPrefix(data[head:], []byte(firstKey)) {
			header, _ = decodeAs[taskHeader](s, data)
		}
	}
	return header
}

// Serve makes this node run the tasks of this name, at most limit at once. Each instance has one task at a time, and create makes
// them when they are needed. It is as for Props. The instances are those of Worker. The errors are those of System.Spawn.
//
// It also runs the tasks of the former names that Was has given to NewEntity.
//
// To serve tasks with a Pool or a WorkerProcess, pass its props to Tasks, and spawn them under this name.
func (e *Entity[T]) Serve(system *System, create func() T, limit int, options ...TaskServerOptions) (*Ref, error) {
	create, err := e.orZero(create)
	props := Props{New: func() Actor { return e.Worker(create()) }, invalid: err, class: e.class}
	props = Tasks(props, limit, TaskServerOptions{Was: e.class.was})
	for _, each := range options {
		props = Tasks(props, limit, each)
	}
	return system.Spawn(props, e.class.name)
}

// Worker returns an actor that runs tasks with the methods of an instance, such as for System.RegisterActor in a worker process.
// It has no state, so its fields can have any type, and are never restored.
//
// The Context of a method ends when its task is canceled or times out. It has the TaskID and the Attempt.
func (e *Entity[T]) Worker(instance T) Actor {
	return &object{class: e.class, instance: instance, stateless: true}
}
