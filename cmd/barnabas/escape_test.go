package main

import (
	"strings"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/storage"
)

func TestClientTextIsEscaped(t *testing.T) {
	const hostile, escaped = "é\x1b[31m\nforged\u009b\xff", `é\x1b[31m\nforged\u009b\xff`
	var log, dump strings.Builder
	(&logbook{p: &program{stderr: &log}}).happened(hostile)
	_ = showItem(&dump, storage.Item{Kind: "record", Fields: []storage.Field{
		{Name: "value", Value: &protocol.ConfigRecord{Name: hostile}},
	}})
	for what, got := range map[string]string{"the log": log.String(), "dump-log": dump.String()} {
		if !strings.Contains(got, escaped) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s: got %q, want one line with %q", what, got, escaped)
		}
	}
}
