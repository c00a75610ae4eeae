//go:build go1.21

package motet

import (
	"context"
	"log/slog"
)

func init() { defaultLog = func(line LogLine) { LogTo(slog.Default())(line) } }

var slogLevels = map[LogLevel]slog.Level{
	LogDebug: slog.LevelDebug, LogInfo: slog.LevelInfo, LogWarning: slog.LevelWarn, LogError: slog.LevelError,
}

// LogTo returns a function for Config.Log that writes to a logger. Each record has the level and time of its line,
// and the attributes "system" and "category". It needs Go 1.21.
func LogTo(logger *slog.Logger) func(LogLine) {
	return func(line LogLine) {
		if level := slogLevels[line.Level]; logger.Enabled(context.Background(), level) {
			record := slog.NewRecord(line.Time, level, line.Text, 0)
			record.AddAttrs(slog.String("system", line.System), slog.String("category", line.Category))
			_ = logger.Handler().Handle(context.Background(), record) // as the methods of slog.Logger do
		}
	}
}
