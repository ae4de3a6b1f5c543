package main

import (
	"strings"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/storage"
)

// hostileText has a terminal escape sequence, a forged line and invalid UTF-8. escapedText is its safe form.
const hostileText, escapedText = "é\x1b[31m\nforged\u009b\xff", `é\x1b[31m\nforged\u009b\xff`

func TestClientTextIsEscaped(t *testing.T) {
	var log, dump strings.Builder
	var rt startRuntime
	p := newHarness(startCommand(&rt))
	rt.serve = func(s site, _ <-chan struct{}) error {
		p.stderr = &log
		s.say(hostileText)
		p.stderr = &p.talk
		return nil
	}
	p.guarded([]string{"start"})
	_ = showItem(&dump, storage.Item{Kind: "record", Fields: []storage.Field{
		{Name: "value", Value: &protocol.ConfigRecord{Name: hostileText}},
	}})
	for what, got := range map[string]string{"the log": log.String(), "dump-log": dump.String()} {
		if !strings.Contains(got, escapedText) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s: got %q, want one line with %q", what, got, escapedText)
		}
	}
}
