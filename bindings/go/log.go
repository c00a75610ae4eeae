package motet

import (
	"fmt"
	"log"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"motet.dev/motet/internal/raw"
)

// LogLevel is the level of a log line.
type LogLevel int

// The levels. The setting log.level is the lowest one that is logged.
const (
	LogDebug   = LogLevel(raw.LOG_DEBUG)
	LogInfo    = LogLevel(raw.LOG_INFO)
	LogWarning = LogLevel(raw.LOG_WARNING)
	LogError   = LogLevel(raw.LOG_ERROR)
)

// LogLine is a line of the log.
type LogLine struct {
	Level LogLevel
	Time  time.Time
	// System is the name of the system.
	System string
	// Category is the part of the engine that logged the line, such as "actor" or "cluster".
	Category string
	// Text can have several lines, such as the stack of a panic.
	Text string
}

// logReader is a log of the engine, and the goroutine that passes its lines to the program.
type logReader struct {
	write  func(LogLine)
	handle uintptr
	done   chan struct{}
	// off has the categories of this package whose errors are not logged.
	off map[string]bool
	// stuck counts the lines of this package that were not written within logPatience, and still are not.
	stuck    atomic.Int32
	dropped  atomic.Int64
	written  atomic.Int64
	released atomic.Int32
}

// logPatience is the longest wait for the logger of the program.
const logPatience = time.Second

// readLog passes the log lines of systems that are started with settings to the program. Without a function, they
// go to standard error.
func readLog(write func(LogLine), settings uintptr) (*logReader, error) {
	r := &logReader{write: write, off: map[string]bool{}}
	for _, category := range []string{"actor", "cluster", "system"} {
		r.off[category] = raw.Config_get(settings, "log.category."+category) == "off"
	}
	if write == nil {
		return r, nil
	}
	if r.handle = raw.Log_new(); r.handle == 0 {
		return nil, ErrNoMemory
	}
	r.done = make(chan struct{})
	go r.read()
	return r, takeError(raw.Config_set_log(settings, r.handle))
}

func (r *logReader) read() {
	defer close(r.done)
	defer r.release()
	for {
		var line uintptr
		if takeError(raw.Log_take(r.handle, -1, &line)) != nil {
			return
		}
		taken := LogLine{
			Level:    LogLevel(raw.Log_line_level(line)),
			Time:     time.Unix(0, raw.Log_line_time(line)),
			System:   raw.Log_line_system(line),
			Category: raw.Log_line_category(line),
			Text:     raw.Log_line_text(line),
		}
		raw.Log_line_free(line)
		r.write(taken)
		r.written.Add(1)
	}
}

// close returns when the last line was written, unless the logger is blocked.
func (r *logReader) close() {
	if r.handle != 0 {
		raw.Log_close(r.handle)
		r.release()
		for before := int64(-1); before != r.written.Load(); {
			before = r.written.Load()
			awaitLogger(r.done)
		}
	}
}

// release frees the log when both close and read are done with it.
func (r *logReader) release() {
	if r.released.Add(1) == 2 {
		raw.Log_free(r.handle)
	}
}

func awaitLogger(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	case <-time.After(logPatience):
		return false
	}
}

// writeOwn writes a line of this package. While the logger is blocked, lines are dropped and counted.
func (r *logReader) writeOwn(line LogLine) {
	if r.stuck.Load() > 0 {
		r.dropped.Add(1)
		return
	}
	write := r.write
	if write == nil {
		write = func(line LogLine) { log.Print("motet: " + line.Text) }
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		if dropped := r.dropped.Swap(0); dropped > 0 {
			text := fmt.Sprintf("%d lines of the log were dropped: the logger was blocked", dropped)
			write(LogLine{Level: LogWarning, Time: line.Time, System: line.System, Category: "system", Text: text})
		}
		write(line)
	}()
	if !awaitLogger(done) {
		r.stuck.Add(1)
		go func() {
			<-done
			r.stuck.Add(-1)
		}()
	}
}

// logPanic logs a panic as an error, with the stack of the calling goroutine.
func (s *System) logPanic(category string, where, reason any) {
	if s.logs.off[category] {
		return
	}
	text := fmt.Sprintf("panic in %s: %v\n%s", where, reason, debug.Stack())
	_, name, _ := strings.Cut(s.address, "://")
	name, _, _ = strings.Cut(name, "@")
	s.logs.writeOwn(LogLine{Level: LogError, Time: time.Now(), System: name, Category: category, Text: text})
}
