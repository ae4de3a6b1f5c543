package start

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"reflect"
	"strconv"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/event"
)

// logger writes the broker's log to stderr, one line per event.
type logger struct {
	p     *cli.Program
	json  *slog.Logger // nil for text format
	ready bool         // the startup summary has been written

	// events logs what happens in a running broker. In text, a line is
	// TIME LEVEL TEXT [EVENT KEY=VALUE...].
	events event.Handler
	// summary logs the lines of the process's startup and shutdown. In text they have only their text,
	// because scripts match "ready in" and similar text at the start of a line.
	summary event.Handler
}

func newLogger(p *cli.Program, settings *config.Settings) *logger {
	b := &logger{p: p}
	b.events, b.summary = b.writeEvent, b.writeSummary
	if settings.String("logging.format") == "json" {
		b.json = slog.New(slog.NewJSONHandler(p.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
		b.summary = b.writeJSON
	}
	return b
}

// queueStderr puts a logQueue in front of all that the launcher writes to stderr from now on.
func (p *launcher) queueStderr(settings *config.Settings) {
	direct, queued := newLogger(p.Program, settings), *p.Program
	p.logQueue = &logQueue{out: p.Stderr, reportGap: func(lines int64) {
		event.ProcessLogLinesDropped.Logf(direct.events, "dropped %d log lines that stderr did not accept in time", lines)
	}}
	queued.Stderr = p.logQueue
	p.Program = &queued
}

// parseLogLevels parses the values of --log-level.
func parseLogLevels(words []string) (map[string]event.Level, error) {
	levels := make(map[string]event.Level)
	for _, word := range words {
		logger, name, found := strings.Cut(word, "=")
		if !found {
			logger, name = event.Root, word
		}
		level, err := event.ParseLevel(strings.ToUpper(name))
		if err = cmp.Or(event.CheckLogger(logger), err); err != nil {
			return nil, cli.Usagef("--log-level: %v", err)
		}
		levels[logger] = level
	}
	return levels, nil
}

// writeEvent escapes the line, which may contain text from clients.
func (b *logger) writeEvent(entry event.Entry) {
	entry.Text = cli.EscapeControls(entry.Text)
	if b.json != nil {
		b.writeJSON(entry)
		return
	}
	var line strings.Builder
	if b.p.Now != nil {
		line.WriteString(b.p.Now().Format(logTimeFormat) + " ")
	}
	fmt.Fprintf(&line, "%v %s [%s", entry.Event.Level, entry.Text, entry.Event.Name)
	entry.Attributes(func(key string, value any) {
		if key == "error" || key == "reason" { // long, and always part of the text
			return
		}
		text := fmt.Sprint(attributeValue(key, value))
		if quoted := strconv.Quote(text); text == "" || len(quoted) > len(text)+2 || strings.ContainsAny(text, " =[]") {
			text = quoted
		}
		fmt.Fprintf(&line, " %s=%s", key, text)
	})
	b.p.Logf("%s]", line.String())
}

func (b *logger) writeSummary(entry event.Entry) {
	if entry.Event.Level == event.Warn {
		entry.Text = "warning: " + entry.Text
	}
	b.p.Logf("%s", entry.Text)
}

func (b *logger) writeJSON(entry event.Entry) { b.writeJSONWith(entry, nil) }

// writeJSONWith writes an entry with further fields, which are not truncated.
func (b *logger) writeJSONWith(entry event.Entry, fields [][2]string) {
	all := []any{"event", entry.Event.Name, "logger", entry.Event.Component()}
	entry.Attributes(func(key string, value any) { all = append(all, key, attributeValue(key, value)) })
	for _, field := range fields {
		all = append(all, field[0], field[1])
	}
	const step = slog.LevelWarn - slog.LevelInfo // both packages have Info at 0
	b.json.Log(context.Background(), step*slog.Level(entry.Event.Level), entry.Text, all...)
}

// attributeValue returns a number or a string. It truncates strings that clients may have chosen.
func attributeValue(key string, value any) any {
	switch v := reflect.ValueOf(value); value.(type) {
	case error, fmt.Stringer:
	default:
		if v.CanInt() {
			return v.Int()
		}
	}
	if key == "error" {
		return fmt.Sprint(value)
	}
	return fmt.Sprintf("%.256s", fmt.Sprint(value))
}

// logTimeFormat includes milliseconds and the time zone, so that lines can be correlated with other
// logs.
const logTimeFormat = "2006-01-02T15:04:05.000Z07:00"

// summaryWith returns a sink like summary that adds fields to a line. In text they precede it, one
// per line.
func (b *logger) summaryWith(fields [][2]string) event.Handler {
	return func(entry event.Entry) {
		if b.json != nil {
			b.writeJSONWith(entry, fields)
			return
		}
		for _, field := range fields {
			b.p.Logf("  %-12s %s", field[0], field[1])
		}
		if b.p.Now != nil {
			b.p.Logf("  %-12s %s", "time", b.p.Now().Format(logTimeFormat))
		}
		b.writeSummary(entry)
	}
}

// fail logs the error that ends the broker and returns the exit code.
func (b *logger) fail(path string, err error) int {
	log := b.summary
	if b.json == nil {
		if !b.ready { // a startup error looks like that of any other command
			return b.p.Fail(path, err)
		}
		log = b.events
	}
	event.ProcessFailed.Logf(log, "%s: %v", path, err)
	return cli.ExitFailure
}
