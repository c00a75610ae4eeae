package motet

import (
	"context"
	"fmt"
	"log"
	"log/slog"
	"os"
	"runtime"
	"runtime/debug"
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

	// requested is set if an operator has chosen the level, which then counts instead of that of the logger.
	requested bool
}

// logToDefault leaves the form of a line to the engine while the program has not set up logging, because the lines of
// package log have no time zone. slog.SetDefault changes the writer and the flags of that package.
func logToDefault(line LogLine) {
	if log.Writer() != os.Stderr || log.Flags() != log.LstdFlags || log.Prefix() != "" {
		LogTo(slog.Default())(line)
	} else if line.requested || slog.Default().Enabled(context.Background(), slogLevels[line.Level]) {
		raw.Log_add(0, int(line.Level), line.System, line.Category, line.Text, 0)
	}
}

var slogLevels = map[LogLevel]slog.Level{
	LogDebug: slog.LevelDebug, LogInfo: slog.LevelInfo, LogWarning: slog.LevelWarn, LogError: slog.LevelError,
}

// LogTo returns a function for Config.Log that writes to a logger. Each record has the level and time of its line,
// and the attributes "system" and "category".
func LogTo(logger *slog.Logger) func(LogLine) {
	return func(line LogLine) {
		if level := slogLevels[line.Level]; line.requested || logger.Enabled(context.Background(), level) {
			record := slog.NewRecord(line.Time, level, line.Text, 0)
			record.AddAttrs(slog.String("system", line.System), slog.String("category", line.Category))
			_ = logger.Handler().Handle(context.Background(), record) // as the methods of slog.Logger do
		}
	}
}

// logReader is a log of the engine, and the goroutine that passes its lines to the program.
type logReader struct {
	// handle is freed with the logReader, because a handler can outlast its system.
	handle uintptr
	system string
	// least has the lowest level that is logged, for each category of this package. The engine does not filter their lines.
	least map[string]int
}

// readLog passes the log lines of systems that are started with settings to the program.
func readLog(write func(LogLine), settings uintptr) (*logReader, error) {
	r := &logReader{system: raw.Config_get(settings, "system.name"), least: map[string]int{}}
	levels := map[string]int{"warning": raw.LOG_WARNING, "error": raw.LOG_ERROR, "off": raw.LOG_ERROR + 1}
	for _, category := range []string{"actor", "cluster", "system"} {
		r.least[category] = levels[raw.Config_get(settings, "log.category."+category)]
	}
	if write == nil {
		write = logToDefault
	}
	if r.handle = raw.Log_new(); r.handle == 0 {
		return nil, ErrNoMemory
	}
	runtime.AddCleanup(r, raw.Log_free, r.handle)
	if err := takeError(raw.Config_set_log(settings, r.handle)); err != nil {
		return nil, err
	}
	go r.read(write)
	return r, nil
}

func (r *logReader) read(write func(LogLine)) {
	defer runtime.KeepAlive(r)
	for {
		var line uintptr
		if takeError(raw.Log_take(r.handle, -1, &line)) != nil {
			return
		}
		write(LogLine{
			Level:     LogLevel(raw.Log_line_level(line)),
			Time:      time.Unix(0, raw.Log_line_time(line)),
			System:    raw.Log_line_system(line),
			Category:  raw.Log_line_category(line),
			Text:      raw.Log_line_text(line),
			requested: raw.Log_line_tag(line) < 0,
		})
		raw.Log_line_free(line) // The engine now counts it as written.
	}
}

// close returns when the last line was written, unless the logger is blocked. Later lines go to standard error.
func (r *logReader) close() {
	raw.Log_flush(r.handle)
	raw.Log_close(r.handle)
	runtime.KeepAlive(r)
}

// logPanic logs a panic as an error, with the stack of the calling goroutine. Equal panics of actors are limited.
func (s *System) logPanic(category, where string, reason any) {
	if category == "actor" && raw.Log_admit_stack_trace(s.handle, escapeNul(fmt.Sprint("panic: ", reason))) == 0 {
		return
	}
	s.log(raw.LOG_ERROR, category, func() string { return fmt.Sprintf("panic in %s: %v\n%s", where, reason, debug.Stack()) })
}

// log adds a line of this package to the log, unless the level of its category is higher.
func (s *System) log(level int, category string, text func() string) {
	r := s.logs
	least := raw.Log_level_override(s.handle, category)
	if least < 0 {
		least = r.least[category]
	}
	if level >= least {
		raw.Log_add(r.handle, level, r.system, category, escapeNul(text()), 0)
		runtime.KeepAlive(r)
	}
}
