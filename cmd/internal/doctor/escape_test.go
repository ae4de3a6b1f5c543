package doctor

import (
	"strings"
	"testing"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/start"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/storage"
)

// hostileText has a terminal escape sequence, a forged line and invalid UTF-8. escapedText is its
// safe form.
const hostileText, escapedText = "é\x1b[31m\nforged\u009b\xff", `é\x1b[31m\nforged\u009b\xff`

func TestClientTextIsEscaped(t *testing.T) {
	var log, dump strings.Builder
	var rt start.Runtime
	p := clitest.New(start.Command(&rt))
	rt.Serve = func(s start.BrokerSpec, _ <-chan struct{}) error {
		event.BrokerDiscovering.Logf(s.Log, "%s", hostileText)
		return nil
	}
	p.Run([]string{"start"})
	for line := range strings.Lines(p.Err.String()) {
		if strings.ContainsAny(line, "é\x1b") || strings.Contains(line, "forged") {
			log.WriteString(line)
		}
	}
	_ = writeItem(&dump, storage.Item{Kind: "record", Fields: []storage.Field{
		{Name: "value", Value: &protocol.ConfigRecord{Name: hostileText}},
	}})
	for what, got := range map[string]string{"the log": log.String(), "dump-log": dump.String()} {
		if !strings.Contains(got, escapedText) || strings.Count(got, "\n") != 1 {
			t.Errorf("%s: got %q, want one line with %q", what, got, escapedText)
		}
	}
}

func TestRecoveryPlanEscapesDirectoryNames(t *testing.T) {
	s := new(quorum.Survivor)
	plan := &recoveryPlan{Recovery: quorum.Recovery{Source: s, Survivors: []*quorum.Survivor{s}}, dirs: []string{hostileText}}
	if got := plan.compareLogs(); !strings.Contains(got, escapedText) {
		t.Errorf("got %q, want a row with %q", got, escapedText)
	}
}
