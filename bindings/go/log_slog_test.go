//go:build go1.21

package motet

import (
	"context"
	"log"
	"log/slog"
	"os"
	"regexp"
	"strings"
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
