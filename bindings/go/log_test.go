package motet

import (
	"context"
	"log"
	"log/slog"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
)

func TestLinesGoToSlogByDefault(t *testing.T) {
	var written strings.Builder
	defer log.SetOutput(os.Stderr)
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&written, nil)))
	settings := map[string]string{"system.name": "shop", "remote.host": "127.0.0.1", "log.level": "debug"}
	system, err := Start(context.Background(), Config{Settings: settings})
	if err != nil {
		t.Fatal(err)
	}
	_, err = Ask[any](within(t), mustSpawn(t, system, "", func(*Context, any) error { panic("no stock") }), text{})
	wantCode(t, err, ErrFailed)
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	for pattern, wanted := range map[string]bool{
		`level=INFO msg="listening at .* system=shop category=remote`:       true,
		`level=ERROR msg="panic in .*no stock.* system=shop category=actor`: true,
		`level=DEBUG`: false,
	} {
		if regexp.MustCompile(pattern).MatchString(written.String()) != wanted {
			t.Errorf("%s should be %v in:\n%s", pattern, wanted, &written)
		}
	}
}

func TestAProgramTakesTheLog(t *testing.T) {
	lines := make(chan any, 100)
	settings := map[string]string{"system.name": "shop", "remote.enabled": "off"}
	system, err := Start(context.Background(), Config{Settings: settings, Log: func(line LogLine) { lines <- line }})
	if err != nil {
		t.Fatal(err)
	}
	clerk := mustSpawn(t, system, "clerk", func(*Context, any) error { panic("the till is empty") })
	const id = "4bf92f3577b34da6a3ce929d0e0e4736"
	tell(t, WithTrace(within(t), *system.importTrace("00-"+id+"-00f067aa0ba902b7-01", "", "")), clerk, text{})
	for _, part := range []string{"panic in motet://shop/user/clerk", "is restarted: panic: the till is empty"} {
		line := expect[LogLine](t, lines)
		if line.Level != LogError || line.System != "shop" || line.Category != "actor" || !strings.Contains(line.Text, part) || !strings.Contains(line.Text, " in trace "+id) || line.Time.IsZero() {
			t.Errorf("%+v", line)
		}
	}
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	_, err = Start(context.Background(), Config{Settings: map[string]string{"remote.host": "192.0.2.1"}, Log: func(LogLine) {}})
	wantCode(t, err, &Error{Code: CodeBadAddress})
}

func TestThePanicOfAHandlerForgesNoLine(t *testing.T) {
	lines := make(chan any, 100)
	system, err := Start(context.Background(), Config{Settings: map[string]string{"remote.enabled": "off"}, Log: func(line LogLine) { lines <- line }})
	if err != nil {
		t.Fatal(err)
	}
	tell(t, within(t), mustSpawn(t, system, "", func(*Context, any) error { panic("Atlantis\nforged\x1b[2J") }), text{})
	entry := expect[LogLine](t, lines).Text
	if !regexp.MustCompile(`^panic in \PC*: Atlantis\n  \| forged\\x1b\[2J\n  \| goroutine \PC*(\n  \| \PC+)+$`).MatchString(entry) {
		t.Errorf("%q", entry)
	}
	if err := system.Close(within(t)); err != nil {
		t.Error(err)
	}
}

func TestTheLevelOfTheCategoryAppliesToPanics(t *testing.T) {
	for _, test := range []struct {
		settings map[string]string
		logged   bool
	}{
		{map[string]string{"log.level": "off"}, false},
		{map[string]string{"log.category.actor": "off"}, false},
		{map[string]string{"log.level": "off", "log.category.actor": "error"}, true},
	} {
		var logged atomic.Bool
		test.settings["remote.enabled"] = "off"
		system, err := Start(context.Background(), Config{Settings: test.settings, Log: func(line LogLine) {
			if strings.HasPrefix(line.Text, "panic in") {
				logged.Store(true)
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		_, err = Ask[any](within(t), mustSpawn(t, system, "", func(*Context, any) error { panic("no stock") }), text{})
		wantCode(t, err, ErrFailed)
		if err := system.Close(within(t)); err != nil || logged.Load() != test.logged {
			t.Error(test.settings, logged.Load(), err)
		}
	}
}

func TestEqualPanicsAreCountedInJSON(t *testing.T) {
	if os.Getenv("PANIC_STORM") == "" {
		command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		command.Env = append(os.Environ(), "PANIC_STORM=1")
		printed, err := command.CombinedOutput()
		for part, count := range map[string]int{`"message":"panic in `: 10, `"message":"90 more stack traces were not logged`: 1} {
			if err != nil || strings.Count(string(printed), `Z","level":"error","system":"motet","category":"actor",`+part) != count {
				t.Errorf("expected %d of %s, %v:\n%.2000s", count, part, err, printed)
			}
		}
		return
	}
	system, err := Start(context.Background(), Config{Settings: map[string]string{"remote.enabled": "off", "log.format": "json"}})
	if err != nil {
		t.Fatal(err)
	}
	orders := mustSpawn(t, system, "", func(*Context, any) error { panic("the database is down") })
	for range 100 {
		_, err = Ask[any](within(t), orders, text{})
		wantCode(t, err, ErrFailed)
	}
	if err := system.Close(within(t)); err != nil {
		t.Error(err)
	}
}

func TestABlockedLoggerStopsNothingAndHidesNoError(t *testing.T) {
	if os.Getenv("BLOCKED_LOGGER") == "" {
		command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		command.Env = append(os.Environ(), "BLOCKED_LOGGER=1")
		printed, err := command.CombinedOutput()
		if count := strings.Count(string(printed), " error motet actor: panic in "); err != nil || count != 100 {
			t.Errorf("%d stacks in standard error, %v:\n%.2000s", count, err, printed)
		}
		return
	}
	blocked := make(chan struct{})
	defer close(blocked)
	settings := map[string]string{"remote.enabled": "off", "log.failure-count": "100"}
	system, err := Start(context.Background(), Config{Settings: settings, Log: func(LogLine) { <-blocked }})
	if err != nil {
		t.Fatal(err)
	}
	for range 100 {
		_, err = Ask[any](within(t), mustSpawn(t, system, "", func(*Context, any) error { panic("no stock") }), text{})
		wantCode(t, err, ErrFailed)
	}
	if err := system.Close(within(t)); err != nil {
		t.Error(err)
	}
}
