package motet

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"motet.dev/motet/internal/property"
	"motet.dev/motet/internal/raw"
)

// Tasks is a class of tasks. NewTasks returns it. It has no keys, so nothing can call it or post to it: an entity starts its
// methods with EntityContext.StartTask.
type Tasks[T any] struct{ class *class }

// TaskClassOptions are the options of NewTasks.
type TaskClassOptions struct {
	// Retired lists parameters and methods that were removed, such as send(note) and fax(). A stored task runs without such a
	// parameter, and one of such a method is refused (docs/changes.md).
	Retired []string
}

// NewTasks declares a class of tasks with a name, which is the same in every language:
//
//	var Mailers = motet.NewTasks[*Mailer]("mailers")
//
//	func (m *Mailer) Send(attempt *motet.Attempt, mail Mail) (string, error)
//
// All is as for NewEntity, but the methods take an *Attempt. The class has no state, so its fields can have any type. Its hooks
// are those of a plain Actor.
func NewTasks[T any](name string, options ...TaskClassOptions) *Tasks[T] {
	all := sumOf(options)
	return &Tasks[T]{mustDeclare("NewTasks", name, reflect.TypeFor[T](), reflect.TypeFor[*Attempt](), ClassOptions{Retired: all.Retired})}
}

// isTasks returns whether NewTasks has declared a name.
func isTasks(name string) bool {
	registry.RLock()
	defer registry.RUnlock()
	return len(registry.namesakes[name]) > 0 && registry.namesakes[name][0].isTasks()
}

// Serve makes this node run these tasks, at most limit at once. Each instance has one task at a time, and create makes them when
// they are needed. If T is a pointer, create can be nil. The errors are those of System.Spawn. To stop serving, stop the result.
func (t *Tasks[T]) Serve(system *System, create func() T, limit int, options ...ServeOptions) (*Ref, error) {
	c := t.class
	create, err := orZero(create)
	props := Props{New: func() Actor { return &object{class: c, instance: create()} }, invalid: err, class: c}
	declared := property.Set{"class": c.name, "tasks": property.Text(limit)}.Put("tasks.retired", c.options.Retired)
	return system.Spawn(props.with(declared, sumOf(options).properties()), c.name)
}

// Attempt is the context of the method of a task. It ends when the task is canceled or times out, and when the system closes.
type Attempt struct {
	context.Context
	system *System
	header struct { // what the engine puts before the parameters
		ID     string `msgpack:"$task,nullable"`
		Number int    `msgpack:"$attempt,nullable"`
	}
}

// beginAttempt makes the context end with its call, because the method of a task has no step to finish.
func (c *Context) beginAttempt() *Attempt {
	attempt := &Attempt{Context: c, system: c.System()}
	if !c.direct && c.call != nil {
		c.Context = c.newCallContext(c.Context)
		_ = c.System().decodePayload(c.data(), reflect.ValueOf(&attempt.header)) // The parameters in it have been decoded.
	}
	return attempt
}

// TaskID returns the id of the task. All attempts have the same one, so it serves as the idempotency key of a request to another
// service.
func (a *Attempt) TaskID() string { return a.header.ID }

// Number returns 1 plus the number of failures of the task.
func (a *Attempt) Number() int { return a.header.Number }

// System returns the system that serves the task.
func (a *Attempt) System() *System { return a.system }

// TaskCall is the call of a method that a task runs. Pass it to EntityContext.StartTask.
type TaskCall struct{ call invocation }

// Task returns the call of a method with a result, for any node that serves the class. The functions for tasks are named as those
// for entities are: see Call.
func Task[T, R any](tasks *Tasks[T], method func(T, *Attempt) (R, error)) TaskCall {
	return TaskCall{tasks.class.invoke(method, nothing{})}
}

// TaskWith is Task for a method with parameters.
func TaskWith[T, P, R any](tasks *Tasks[T], method func(T, *Attempt, P) (R, error), parameters P) TaskCall {
	return TaskCall{tasks.class.invoke(method, parameters)}
}

// DoTask is Task for a method without a result.
func DoTask[T any](tasks *Tasks[T], method func(T, *Attempt) error) TaskCall {
	return TaskCall{tasks.class.invoke(method, nothing{})}
}

// DoTaskWith is DoTask for a method with parameters.
func DoTaskWith[T, P any](tasks *Tasks[T], method func(T, *Attempt, P) error, parameters P) TaskCall {
	return TaskCall{tasks.class.invoke(method, parameters)}
}

// StreamTask is Task for a method that sends a stream. Its items are the Progress of the task, and a slice of all is its Outcome.
func StreamTask[T, Item any](tasks *Tasks[T], method func(T, *Attempt, func(Item) error) error) TaskCall {
	return TaskCall{tasks.class.invoke(method, nothing{})}
}

// StreamTaskWith is StreamTask for a method with parameters.
func StreamTaskWith[T, P, Item any](tasks *Tasks[T], method func(T, *Attempt, P, func(Item) error) error, parameters P) TaskCall {
	return TaskCall{tasks.class.invoke(method, parameters)}
}

// TaskOptions are the options of EntityContext.StartTask.
type TaskOptions struct {
	// Done follows when the task has succeeded. Both callbacks are as in PostOptions.
	Done Callable
	// Failed follows a refusal, the last attempt, or the timeout. Without this option, the log reports the failure.
	Failed Callable
	// Attempts is how often its method may fail; 0 stands for 50, which take about 21 hours. A Refusal ends the task at once.
	Attempts int
	// Delay is the time before its first attempt.
	Delay time.Duration
	// Timeout is the time from now until it fails with ErrTimeout, even if it has not begun. 0: no limit.
	Timeout time.Duration
	// RetryOf is the id of a task that has failed. This one keeps it, so that an outside service recognizes the repetition.
	RetryOf string
	// Group is a name such as that of a tenant. The groups of a class take turns. "": its entity is its group.
	Group string
}

// RetryAfter returns the error with which a task asks to run again after a time, as for a provider's Retry-After. That costs no
// attempt, so only the Timeout of the task limits it. It can be wrapped. Anywhere else, it is an ordinary Refusal.
func RetryAfter(delay time.Duration) error {
	return &Refusal{Name: "RetryAfter", Text: fmt.Sprintf("%dms", signedMilliseconds(delay))}
}

// StartTask starts slow work when this step is committed, and returns its id. The entity goes on answering meanwhile. The task runs
// at least once. Then one of its callbacks runs:
//
//	id, err := ctx.StartTask("charge", motet.TaskWith(Cards, (*Card).Charge, sum), motet.TaskOptions{Done: paid, Failed: unpaid})
//
// The name has 1 to 256 bytes. If an earlier task of this entity has it and has not ended or been canceled, the step is refused
// with a ConstraintViolation.
func (c *EntityContext) StartTask(name string, task TaskCall, options ...TaskOptions) (id string, err error) {
	plan, m := sumOf(options), task.call.method
	err = c.step.use("StartTask", func(actor uintptr, step int64) error {
		if m == nil && task.call.err == nil {
			return &Error{Code: CodeInvalid, Message: "the TaskCall is empty: get one from Task, DoTask or StreamTask"}
		}
		return c.encodeCalls(task.call, PostOptions{plan.Done, plan.Failed}, func(numbers [3]int, data [3][]byte) error {
			isStream := 0
			if m.send != nil {
				isStream = 1
			}
			lines := fmt.Sprintf("attempts=%d\ndelay=%dms\ntimeout=%dms\nretry-of=%s\ngroup=%s", plan.Attempts, signedMilliseconds(plan.Delay),
				signedMilliseconds(plan.Timeout), plan.RetryOf, plan.Group)
			err := callWithText("the name, id or group of a task", name+plan.RetryOf+plan.Group, func() uintptr {
				return raw.Step_start_task(actor, step, name, m.class.name, isStream, lines,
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

// CancelTask cancels a task, if there is one. Its Attempt ends, and no outcome of it arrives after this step.
func (c *EntityContext) CancelTask(name string) error {
	return c.step.use("CancelTask", func(actor uintptr, step int64) error {
		return callWithText("the name of a task", name, func() uintptr { return raw.Step_cancel_task(actor, step, name) })
	})
}

// Progress returns the items that a StreamTask of this entity has sent so far, also in the step that cancels it or gets its outcome.
// They are not stored, so a crash can lose them. The errors are those of a read of a RowList.
func Progress[Item any](ctx *EntityContext, name string) (items []Item, err error) {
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
// The class must have "progress" in ClassOptions.Followed. All else is as for FollowRows.
func FollowProgress[Item, T any](ctx context.Context, target EntityRef[T], name string) (*Items[ProgressEvent[Item]], error) {
	return follow(ctx, target, followMessage{What: "progress", Task: name, Reader: readerOf[struct{ Value Item }]()}, func(s *System, data []byte) (ProgressEvent[Item], error) {
		if event, err := decodeAs[struct{ Kind ProgressKind }](s, data); err != nil || event.Kind != ProgressItem {
			return ProgressEvent[Item]{Kind: event.Kind}, err
		}
		return decodeAs[ProgressEvent[Item]](s, data)
	})
}
