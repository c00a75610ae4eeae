package motet

import (
	"fmt"
	"strings"

	"motet.dev/motet/internal/raw"
)

// Config is where the settings of a system come from. Later sources override earlier ones: the defaults, File, the
// environment, Settings. docs/configuration.md lists every key.
type Config struct {
	// File is the path of a TOML file; "" for none.
	File string
	// Environment makes an unknown variable MOTET_* an error instead of a warning. Known ones are read in any case:
	// MOTET_CLUSTER__SEED_NODES sets cluster.seed-nodes.
	Environment bool
	// Settings are values by key, such as "cluster.roles": "backend".
	Settings map[string]string
	// Log receives the log lines of the system, one at a time. If it is nil, they go to slog.Default(), or to
	// standard error while the program has not set that up. The system does not wait for it (docs/log.md).
	Log func(LogLine)
	// TraceBridge shares spans and baggage with a tracing library; nil for none. For OpenTelemetry, use
	// motetotel.Bridge{} of the module motet.dev/motet/motetotel.
	TraceBridge TraceBridge
}

// ParseArguments converts arguments of the form --key=value to Config.Settings.
func ParseArguments(arguments []string) (map[string]string, error) {
	settings := map[string]string{}
	for _, argument := range arguments {
		key, value, found := strings.Cut(strings.TrimPrefix(argument, "--"), "=")
		if !found || !strings.HasPrefix(argument, "--") {
			return nil, &Error{Code: CodeInvalid, Message: fmt.Sprintf("the argument %q is not of the form --key=value", argument)}
		}
		settings[key] = value
	}
	return settings, nil
}

// load creates a configuration of the C interface. Free it with raw.Config_free.
func (c Config) load() (uintptr, error) {
	handle := raw.Config_new()
	if handle == 0 {
		return 0, ErrNoMemory
	}
	if err := c.fill(handle); err != nil {
		raw.Config_free(handle)
		return 0, err
	}
	return handle, nil
}

func (c Config) fill(handle uintptr) error {
	// A program in Go says so in its traces.
	if err := takeError(raw.Config_set(handle, "system.language", "go")); err != nil {
		return err
	}
	if c.File != "" {
		if err := callWithText("the name of a file", c.File, func() uintptr { return raw.Config_load_file(handle, c.File) }); err != nil {
			return err
		}
	}
	if c.Environment {
		if err := takeError(raw.Config_load_environment(handle)); err != nil {
			return err
		}
	}
	for key, value := range c.Settings {
		if err := callWithText("the setting "+key, key+value, func() uintptr { return raw.Config_set(handle, key, value) }); err != nil {
			return err
		}
	}
	return nil
}
