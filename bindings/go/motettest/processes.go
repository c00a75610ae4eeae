package motettest

import (
	"strings"
	"testing"
	"time"

	"motet.dev/motet"
	"motet.dev/motet/internal/raw"
)

// AwaitUntil checks a condition every 10 ms until it is true, and ends the test if it is still false after this time.
// It waits in real time. In a Kit, use Kit.Await.
func AwaitUntil(t testing.TB, condition func() bool, within time.Duration) {
	t.Helper()
	for began := time.Now(); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) >= within {
			t.Fatalf("a condition did not hold within %v", within)
		}
	}
}

// ProcessKit runs the nodes of a cluster as real processes. Use it in one goroutine at a time.
//
// The programs can be of any language. They must read their settings from the environment, where the kit puts their
// address, the seed nodes and a control socket. Node 1 starts the cluster. The connections between the nodes pass
// through this process, so it can block them. Systems of the test itself are never blocked.
type ProcessKit struct {
	t      testing.TB
	handle uintptr // 0 after the test
	size   int
}

// NewProcessKit creates a kit for the nodes with the numbers from 1 to size. They are killed at the end of the test.
func NewProcessKit(t testing.TB, size int) *ProcessKit {
	t.Helper()
	kit := &ProcessKit{t: t, size: size}
	var handle uintptr
	failOn(kit.t, raw.Process_kit_new(size, &handle))
	kit.handle = handle
	t.Cleanup(func() {
		raw.Process_kit_free(kit.handle)
		kit.handle = 0
	})
	return kit
}

// Start starts the process of a node. The command is quoted as in a shell, but nothing is expanded.
func (k *ProcessKit) Start(node int, command string) {
	k.t.Helper()
	if strings.Contains(command, "\x00") {
		k.t.Fatalf("the command has a zero byte: %q", command)
	}
	failOn(k.t, raw.Process_kit_start(k.handle, node, command))
}

// Kill ends the process of a node with SIGKILL. It can start again at the same address.
func (k *ProcessKit) Kill(node int) {
	k.t.Helper()
	k.checkNodes(raw.Process_kit_kill(k.handle, node) == int(motet.CodeOK), node)
}

// Terminate sends SIGTERM to the process of a node, and does not wait for its end.
func (k *ProcessKit) Terminate(node int) {
	k.t.Helper()
	k.checkNodes(raw.Process_kit_terminate(k.handle, node) == int(motet.CodeOK), node)
}

// Pause stops the process of a node with SIGSTOP, until Resume.
func (k *ProcessKit) Pause(node int) {
	k.t.Helper()
	k.checkNodes(raw.Process_kit_pause(k.handle, node) == int(motet.CodeOK), node)
}

// Resume lets a paused process continue.
func (k *ProcessKit) Resume(node int) {
	k.t.Helper()
	k.checkNodes(raw.Process_kit_resume(k.handle, node) == int(motet.CodeOK), node)
}

// ExitCode returns the exit code of the last process of a node, and whether that has ended. If a signal has ended it,
// the code is 128 plus the number of the signal, as in a shell.
func (k *ProcessKit) ExitCode(node int) (code int, ended bool) {
	k.t.Helper()
	code = raw.Process_kit_exit_code(k.handle, node)
	k.checkNodes(code != int(motet.CodeInvalid), node)
	return max(code, -1), code >= 0
}

// Address returns the address of a node, also before its start.
func (k *ProcessKit) Address(node int) string {
	k.t.Helper()
	address := raw.Process_kit_address(k.handle, node)
	k.checkNodes(address != "", node)
	return address
}

// Status returns what the observer knows about a node: its status, such as "up"; "unreachable"; "none" if it is not a
// member; or "no answer" if the observer does not run.
func (k *ProcessKit) Status(observer, node int) string {
	k.t.Helper()
	status := raw.Process_kit_status(k.handle, observer, node)
	k.checkNodes(status != "", observer, node)
	return status
}

// Block blocks the network between two nodes. Data that they send waits until HealAll.
func (k *ProcessKit) Block(node, other int) {
	k.t.Helper()
	k.checkNodes(raw.Process_kit_block(k.handle, node, other) == int(motet.CodeOK), node, other)
}

// Partition creates a network partition: it blocks the network between these nodes and all others.
func (k *ProcessKit) Partition(nodes ...int) {
	k.t.Helper()
	k.checkNodes(raw.Process_kit_partition(k.handle, nodeNumbers(nodes)) == int(motet.CodeOK), nodes...)
}

// HealAll repairs the network between all nodes.
func (k *ProcessKit) HealAll() { raw.Process_kit_heal_all(k.handle) }

func (k *ProcessKit) checkNodes(exist bool, nodes ...int) {
	k.t.Helper()
	if !exist {
		k.t.Fatalf("the kit does not have the nodes %v; use 1 to %d", nodes, k.size)
	}
}

func failOn(t testing.TB, failure uintptr) {
	t.Helper()
	if failure != 0 {
		defer raw.Error_free(failure)
		t.Fatalf("%s", raw.Error_message(failure))
	}
}
