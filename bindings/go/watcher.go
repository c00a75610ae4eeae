package motet

import (
	"maps"
	"regexp"
	"runtime/metrics"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"motet.dev/motet/internal/raw"
)

const (
	// watchInterval is the time between two ticks, each of which reads the meters.
	watchInterval = 250 * time.Millisecond
	// heapInterval is the time between two reports of the heap.
	heapInterval = 2 * time.Second
	// profilePause is the least time between two profiles. It is also profileShare times as long as the last one took.
	profilePause = 3 * time.Second
	profileShare = 20
	// executorLabel is the label whose value is the name of the meter of a goroutine.
	executorLabel = "motet.executor"
	// profileDepth is the number of calls after which Go cuts off a stack, unless GODEBUG has profstackdepth.
	profileDepth = 128
)

// watched is what the watcher knows about the handler of a meter. Each number is a sequence.
type watched struct {
	// seen ran at the last tick.
	seen uint64
	// stack is that of the handler profiled, which ran at the last profile.
	profiled  uint64
	stack     string
	described uint64
}

// handlerWatcher tells the engine about slow handlers: their stacks, and the direct messages that wait behind them. It has its
// own goroutine, and needs no lock that a handler can hold.
type handlerWatcher struct {
	system      *System
	nextProfile time.Time
	nextHeap    time.Time
}

// watchHandlers runs until the system is done.
func (s *System) watchHandlers() {
	w, ticker := handlerWatcher{system: s}, time.NewTicker(watchInterval)
	defer ticker.Stop()
	for {
		select {
		case <-s.done:
			return
		case <-ticker.C:
			w.tick()
			w.reportHeap()
		}
	}
}

// reportHeap tells the engine how much of GOMEMLIMIT the collector cannot free.
func (w *handlerWatcher) reportHeap() {
	if time.Now().Before(w.nextHeap) {
		return
	}
	w.nextHeap = time.Now().Add(heapInterval)
	samples := []metrics.Sample{
		{Name: "/gc/gomemlimit:bytes"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/metadata/other:bytes"},
	}
	metrics.Read(samples)
	var live uint64
	for _, sample := range samples[1:] {
		live += sample.Value.Uint64()
	}
	raw.Meter_heap(w.system.dispatcher, int64(live), int64(samples[0].Value.Uint64()))
}

func (w *handlerWatcher) tick() {
	var slow []*meter
	lacksStack := false
	for _, m := range w.system.executors.meters.all() {
		if actor := m.slowActor(); actor != 0 {
			slow, lacksStack = append(slow, m), !m.describe() || lacksStack
			if c := w.system.cell(actor); c != nil {
				c.inbox.Lock()
				c.reportBacklog(1)
				c.inbox.Unlock()
			}
		}
	}
	if began := time.Now(); lacksStack && began.After(w.nextProfile) {
		// This keeps the stacks of all slow handlers, because the engine can want the next one before the pause is over.
		stacks := executorStacks()
		for _, m := range slow {
			m.watched.profiled, m.watched.stack = m.watched.seen, stacks[m.name()]
			m.describe()
		}
		w.nextProfile = began.Add(profilePause + profileShare*time.Since(began))
	}
}

func (all *meters) all() []*meter {
	all.mutex.Lock()
	defer all.mutex.Unlock()
	return slices.Collect(maps.Keys(all.open))
}

// slowActor returns the actor whose handler has run since the last call; 0 if there is none.
func (m *meter) slowActor() uint64 {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.closed {
		return 0
	}
	if sequence := atomic.LoadUint64(&m.words.sequence); sequence != m.watched.seen {
		m.watched = watched{seen: sequence}
		return 0
	}
	return atomic.LoadUint64(&m.words.actor)
}

// describe gives the engine the stack that it wants. It returns false if that needs a profile.
func (m *meter) describe() bool {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	known := &m.watched
	if m.closed || atomic.LoadUint64(&m.words.wantsStack) != known.seen || known.described == known.seen {
		return true
	}
	if known.profiled != known.seen {
		return false
	}
	raw.Meter_describe(m.address, known.seen, known.stack)
	known.described, known.stack = known.seen, ""
	return true
}

var (
	profileLabel = regexp.MustCompile(`(?m)^# labels: .*"` + regexp.QuoteMeta(executorLabel) + `":"(\w+)"`)
	profileCall  = regexp.MustCompile(`(?m)^#\t0x\w+\t+(.+)\+0x\w+\t+(.+)$`)
)

// executorStacks returns the stacks of the goroutines that run handlers, by the names of their meters.
func executorStacks() map[string]string {
	var profile strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&profile, 1) // A Builder does not fail.
	stacks := map[string]string{}
	for record := range strings.SplitSeq(profile.String(), "\n\n") {
		label := profileLabel.FindStringSubmatch(record)
		if label == nil {
			continue
		}
		// The goroutines that a handler starts have its label too. But their stacks do not lead to an executor.
		stack, isOfExecutor := stackOf(record)
		addresses, _, _ := strings.Cut(record, "# labels:")
		if isCutOff := strings.Count(addresses, " 0x") >= profileDepth; isOfExecutor || isCutOff && stacks[label[1]] == "" {
			stacks[label[1]] = stack
		}
	}
	return stacks
}

// stackOf returns the calls in a record of a profile, without those of the executor.
func stackOf(record string) (stack string, isOfExecutor bool) {
	var lines []string
	for _, call := range profileCall.FindAllStringSubmatch(record, -1) {
		if isOfExecutor = strings.HasSuffix(call[1], "/motet.(*cell).run"); isOfExecutor {
			break
		}
		lines = append(lines, call[1]+" ("+call[2]+")")
	}
	return strings.Join(lines, "\n"), isOfExecutor
}
