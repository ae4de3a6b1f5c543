package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// Each state change is logged in one line, and thousands of changes in a few lines. The audit log, which
// must name every change, is tested in package core.
func TestOneLineAStateChange(t *testing.T) {
	r := newHarness(t)
	wantLog := func(when string, want ...string) {
		t.Helper()
		r.advance(10 * time.Second)
		r.logs = slices.DeleteFunc(r.logs, func(line string) bool { return strings.HasPrefix(line, "audit: ") })
		if !slices.Equal(r.logs, want) {
			t.Errorf("log %s:\n%s", when, strings.Join(r.logs, "\n"))
		}
		r.logs = nil
	}
	wantLog("at the start")
	m := protocoltest.CreateTopic("t", 7, 1)
	r.request(m, 7)
	wantLog("for a topic", "topic t created: partitions 7, replicas 1",
		"partitions now led by this broker: t-0 (epoch 0), t-1 (epoch 0), t-2 (epoch 0), t-3 (epoch 0), t-4 (epoch 0) and 2 more")
	m.Topics = nil
	want := []string{}
	for i := range 100 {
		name := fmt.Sprintf("many%02d", i)
		m.Topics = append(m.Topics, protocoltest.Topic(name, 1, 1))
		if i < 20 {
			want = append(want, "topic "+name+" created: partitions 1, replicas 1")
		}
	}
	r.request(m, 7)
	wantLog("for many topics", append(want, "… and 80 more changes in the same batch",
		"partitions now led by this broker: many00-0 (epoch 0), many01-0 (epoch 0), many02-0 (epoch 0), many03-0 (epoch 0), many04-0 (epoch 0) and 95 more")...)
	r.request(protocoltest.DeleteTopic("many00", 0), 6)
	wantLog("for a deletion", "topic many00 deleted")
	r.crash(true)
	r.start()
	wantLog("at the next start", "partitions now led by this broker: t-0 (epoch 2), t-1 (epoch 2), t-2 (epoch 2), t-3 (epoch 2), t-4 (epoch 2) and 101 more")
}

// InitProducerId has no error message, so the log names the config, at most every ten seconds.
func TestRejectedTransactionTimeoutIsLogged(t *testing.T) {
	r, _, _ := newResourceHarness(t, nil)
	m := protocoltest.InitProducerID("tx", time.Hour)
	const want = "transaction.timeout.ms is 3600000, but must be from 1 to the broker's transaction.max.timeout.ms, which is 900000"
	for round := 1; round <= 2; round++ {
		r.checkEveryVersion("a timeout of one hour", m.APIKey(), 0, protocol.ErrInvalidTransactionTimeout,
			func(int16) protocol.Message { return m })
		if got := strings.Count(strings.Join(r.logs, "\n"), want); got != round {
			t.Errorf("log lines: got %d, want %d: %q", got, round, r.logs)
		}
		r.advance(10 * time.Second)
	}
}
