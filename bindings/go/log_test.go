package motet

import (
	"context"
	"strings"
	"testing"
)

func TestAProgramTakesTheLog(t *testing.T) {
	lines := make(chan any, 100)
	settings := map[string]string{"system.name": "shop", "remote.enabled": "off"}
	system, err := Start(context.Background(), Config{Settings: settings, Log: func(line LogLine) { lines <- line }})
	if err != nil {
		t.Fatal(err)
	}
	clerk := mustSpawn(t, system, "clerk", func(*Context, any) error { panic("the till is empty") })
	tell(t, within(t), clerk, text{})
	var line LogLine
	for _, part := range []string{"panic in motet://shop/user/clerk", "is restarted: panic: the till is empty"} {
		line = expect[LogLine](t, lines)
		if line.Level != LogError || line.System != "shop" || !strings.Contains(line.Text, part) || line.Time.IsZero() {
			t.Errorf("%+v", line)
		}
	}
	if line.Category != "actor" {
		t.Errorf("the line about the restart has the category %q", line.Category)
	}
	if err := system.Close(within(t)); err != nil {
		t.Fatal(err)
	}
	_, err = Start(context.Background(), Config{Settings: map[string]string{"remote.host": "192.0.2.1"}, Log: func(LogLine) {}})
	wantCode(t, err, &Error{Code: CodeBadAddress})
}
