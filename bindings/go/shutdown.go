package motet

import (
	"context"
	"os"
	ossignal "os/signal"
	"syscall"
	"time"

	"motet.dev/motet/internal/raw"
)

// leastEnd is the time that handlers have at least to return after their system has closed.
const leastEnd = 2 * time.Second

// ShutdownReason is the reason for a shutdown. If there are several, the first one counts.
type ShutdownReason int

// The reasons.
const (
	ShutdownUnknown                           = ShutdownReason(raw.SHUTDOWN_UNKNOWN)
	ShutdownActorSystemTerminate              = ShutdownReason(raw.SHUTDOWN_ACTOR_SYSTEM_TERMINATE)
	ShutdownProcessExit                       = ShutdownReason(raw.SHUTDOWN_PROCESS_EXIT)
	ShutdownClusterLeaving                    = ShutdownReason(raw.SHUTDOWN_CLUSTER_LEAVING)
	ShutdownClusterDowning                    = ShutdownReason(raw.SHUTDOWN_CLUSTER_DOWNING)
	ShutdownClusterJoinUnsuccessful           = ShutdownReason(raw.SHUTDOWN_CLUSTER_JOIN_UNSUCCESSFUL)
	ShutdownIncompatibleConfigurationDetected = ShutdownReason(raw.SHUTDOWN_INCOMPATIBLE_CONFIGURATION_DETECTED)
)

// takeSigterm leaves SIGTERM to the engine if shutdown.on-sigterm is on. The handler of the engine calls that of
// Go, which ends the process unless the program uses signal.Notify. The returned function ends this.
func takeSigterm(settings uintptr) func() {
	if raw.Is_on(raw.Config_get(settings, "shutdown.on-sigterm")) == 0 || ossignal.Ignored(syscall.SIGTERM) {
		return func() {}
	}
	notified := make(chan os.Signal, 1)
	ossignal.Notify(notified, syscall.SIGTERM)
	return func() { ossignal.Stop(notified) }
}

// ShutdownTask is a task of a phase.
type ShutdownTask struct {
	system *System
	number uint64
}

// Cancel removes the task. It returns false if the task has begun.
func (t *ShutdownTask) Cancel() bool {
	if raw.Shutdown_cancel(t.system.handle, t.number) != int(CodeOK) {
		return false
	}
	t.system.requests.takeTask(t.number)
	return true
}

// AddShutdownTask adds a task to a phase of the shutdown, such as "service-stop"; motet/shutdown.h lists them. name
// is for the log.
//
// The task has its own goroutine. The tasks of a phase run at the same time. The next phase begins when all of them
// have ended, or when the time is over. Errors and panics are logged. Close fails with ErrTimeout if it had no time for a task.
func (s *System) AddShutdownTask(phase, name string, task func(ctx context.Context) error) (*ShutdownTask, error) {
	if task == nil {
		return nil, errNilFunction("AddShutdownTask")
	}
	if err := checkText("the name of a phase", phase); err != nil {
		return nil, err
	}
	if err := checkName("the name of a task", name); err != nil {
		return nil, err
	}
	var number uint64
	s.requests.Lock() // it may be its turn before its number is known here
	defer s.requests.Unlock()
	if err := takeError(raw.Shutdown_add_polled(s.dispatcher, phase, name, &number)); err != nil {
		return nil, err
	}
	s.requests.tasks[number] = task
	return &ShutdownTask{system: s, number: number}, nil
}

// Shutdown runs the coordinated shutdown of the system, or joins it, and waits for its end. from is the first phase
// to run; "" stands for all.
//
// The deadline of ctx is the time for the whole shutdown. Without it, each phase has its own time. Canceling ctx
// has no effect. If ctx is the context of a handler or task, Shutdown only starts the shutdown, and does not wait.
func (s *System) Shutdown(ctx context.Context, reason ShutdownReason, from string) error {
	if err := checkText("the name of a phase", from); err != nil {
		return err
	}
	if actorOf(ctx) != nil || ctx.Value(requestKey{}) != nil {
		s.world.Go(func() { _ = s.Shutdown(context.Background(), reason, from) })
		return nil
	}
	timeout := int64(-1)
	deadline, limited := ctx.Deadline()
	if limited {
		timeout = milliseconds(s.world.Left(ctx, 0)) * int64(time.Millisecond)
	}
	if s.world != nil {
		if err := takeError(raw.Shutdown_begin(s.handle, int(reason), from, timeout)); err != nil && !isClosed(err) {
			return err
		}
		s.awaitClosed()
	}
	err := takeError(raw.Shutdown_run(s.handle, int(reason), from, timeout))
	if err != nil && !isClosed(err) {
		return err
	}
	// A program that ends has often cancelled ctx already. The handlers of a closed system still need a moment to return.
	ctx = context.Background()
	if limited {
		if least := time.Now().Add(leastEnd); deadline.Before(least) {
			deadline = least
		}
		waiting, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		ctx = waiting
	}
	s.awaitDone(ctx)
	if s.executors.group.Count() > 0 {
		return &Error{Code: CodeTimeout, Message: "a handler of " + s.address + " is still running"}
	}
	return nil
}

// ShutdownReason returns the reason for the shutdown; 0 if it has not begun.
func (s *System) ShutdownReason() ShutdownReason {
	if reason := raw.Shutdown_reason(s.handle); reason >= 0 {
		return ShutdownReason(reason)
	}
	return ShutdownReason(s.requests.reason.Load())
}
