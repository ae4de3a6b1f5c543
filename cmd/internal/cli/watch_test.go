package cli

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

func TestWatchFormat(t *testing.T) {
	const header = "1970-01-01T00:00:00Z  every 2s\n"
	const body = header + "error: a\\x1b[2J\n1\n2\n3\n"
	frame := Frame{Text: "1\n2\n3\n\n", JSON: map[string]any{"n": 3}, Errors: []error{errors.New("a\x1b[2J")}}
	screen := func(columns, rows int, environ ...string) *Program {
		return &Program{ScreenSize: func() (int, int) { return columns, rows }, Environ: environ}
	}
	for _, c := range []struct {
		name   string
		p      *Program
		asJSON bool
		want   string
	}{
		{"pipe", &Program{}, false, body + "\n"},
		{"dumb terminal", screen(80, 24, "TERM=dumb"), false, body + "\n"},
		{"exact fit", screen(80, 6), false, clearScreen + body},
		{"unknown size", screen(0, 0), false, clearScreen + body},
		{"too few rows", screen(80, 5), false, clearScreen + header + "error: a\\x1b[2J\n1\n(2 more lines)\n"},
		{"wrapped lines", screen(20, 5), false, clearScreen + header + "error: a\\x1b[2J\n(3 more lines)\n"},
		{"JSON", screen(80, 5), true, `{"errors":["a\u001b[2J"],"n":3,"time":"1970-01-01T00:00:00.000Z"}` + "\n"},
	} {
		w := Watch{interval: 2 * time.Second}
		if got := w.format(c.p, frame, c.asJSON, time.Unix(0, 0).UTC()); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestWatchEndsDuringARefresh(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	var out strings.Builder
	refreshes := 0
	code := new(Watch).Run(ctx, &Program{Stdout: &out}, true, func() Frame {
		if refreshes++; refreshes == 3 {
			interrupt()
			<-t.Context().Done()
		}
		return Frame{}
	})
	if code != ExitOK || strings.Count(out.String(), "\n") != 2 {
		t.Errorf("exit %d, output %q", code, out.String())
	}
}
