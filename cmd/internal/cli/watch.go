package cli

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/pflag"
)

// WatchHelp is the paragraph on --watch in a command's help.
const WatchHelp = `--watch refreshes until Ctrl-C, and then exits with 0. It redraws a terminal and appends to a pipe.
With --output json, each refresh is one object on one line. Once connected, it reports errors in the
output and continues.
`

// minWatchInterval keeps --watch from loading the brokers.
const minWatchInterval = 100 * time.Millisecond

// Watch repeats a command's output.
type Watch struct {
	Enabled  bool
	interval time.Duration
	flags    *pflag.FlagSet
}

// Frame is the result of one refresh.
type Frame struct {
	Text   string
	JSON   map[string]any // Run adds the keys "time" and "errors"
	Errors []error
}

// RegisterWatch declares --watch and --interval.
func RegisterWatch(flags *pflag.FlagSet) *Watch {
	w := &Watch{flags: flags}
	flags.BoolVarP(&w.Enabled, "watch", "w", false, "refresh until interrupted")
	DurationVar(flags, &w.interval, "interval", 2*time.Second, "`duration` between refreshes")
	return w
}

// Validate returns a usage error for an invalid --interval.
func (w *Watch) Validate() error {
	switch {
	case !w.Enabled && w.flags.Changed("interval"):
		return Usagef("--interval requires --watch")
	case w.interval < minWatchInterval:
		return Usagef("--interval %v: want at least %v", w.interval, minWatchInterval)
	}
	return nil
}

// Run prints the results of refresh until ctx ends or stdout fails, and returns the exit code. It
// does not wait for a refresh that is in progress when ctx ends.
func (w *Watch) Run(ctx context.Context, p *Program, asJSON bool, refresh func() Frame) int {
	frames := make(chan Frame, 1)
	for {
		go func() { frames <- refresh() }()
		var frame Frame
		select {
		case frame = <-frames:
		case <-ctx.Done():
		}
		if ctx.Err() != nil { // the frame may hold errors that the cancellation caused
			return ExitOK
		}
		if code := p.Print(w.format(p, frame, asJSON, time.Now().UTC())); code != ExitOK {
			return code
		}
		select {
		case <-time.After(w.interval):
		case <-ctx.Done():
			return ExitOK
		}
	}
}

// clearScreen moves the cursor to the top and erases the screen. It changes no terminal mode, so
// there is nothing to restore at exit.
const clearScreen = "\x1b[H\x1b[J"

func (w *Watch) format(p *Program, frame Frame, asJSON bool, now time.Time) string {
	var b strings.Builder
	messages := []string{}
	for _, err := range frame.Errors {
		messages = append(messages, err.Error())
	}
	if asJSON {
		document := map[string]any{"time": now.Format("2006-01-02T15:04:05.000Z07:00"), "errors": messages}
		maps.Copy(document, frame.JSON)
		WriteJSON(&b, document)
		return b.String()
	}
	fmt.Fprintf(&b, "%s  every %v\n", now.Format(time.RFC3339), w.interval)
	for _, message := range messages {
		fmt.Fprintf(&b, "error: %s\n", EscapeControls(message))
	}
	text := strings.TrimRight(b.String()+frame.Text, "\n") + "\n"
	if p.ScreenSize == nil || p.Getenv("TERM") == "dumb" {
		return text + "\n"
	}
	columns, rows := p.ScreenSize()
	return clearScreen + fitScreen(text, columns, rows)
}

// fitScreen replaces the lines that would scroll the first one off the screen with their count.
func fitScreen(text string, columns, rows int) string {
	if columns <= 0 || rows <= 0 {
		return text
	}
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	used, shown := 1, 0 // the cursor takes a row
	for _, line := range lines {
		if used += max(1, (utf8.RuneCountInString(line)+columns-1)/columns); used < rows {
			shown++ // leaves a row for the count
		}
	}
	if used <= rows {
		return text
	}
	return strings.Join(append(lines[:shown:shown], fmt.Sprintf("(%s)\n", Pluralize(len(lines)-shown, "more line"))), "\n")
}
