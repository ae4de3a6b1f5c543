package cluster

import (
	"strings"
	"testing"

	"barnabas/cmd/internal/condition"
	"barnabas/core/protocol"
)

func TestWarningsAreListedAndKeepTheExitCode(t *testing.T) {
	v := clusterStatus{brokers: []brokerStatus{{Broker: 2, Warnings: condition.FromBroker([]protocol.DescribeLogDirsCondition{
		{Name: "group-stalled", Detail: "old", DurationMs: condition.StallTime.Milliseconds()},
		{Name: "group-stalled", Detail: "recent", DurationMs: condition.StallTime.Milliseconds() - 1},
		{Name: "of-a-later-release", Detail: "new\x1b[2J"},
	})}}}
	const want = `warning (group-stalled) on broker 2: old (for 15m0s)
  way out: start or repair the consumers that barnabas group describe shows, or delete an unused group
warning (of-a-later-release) on broker 2: new\x1b[2J
`
	if got := v.format(false); !strings.HasSuffix(got, want) || !v.isHealthy() {
		t.Errorf("got healthy %t and\n%s\nwant\n%s", v.isHealthy(), got, want)
	}
	if got := v.format(true); !strings.Contains(got, `"warnings":[{"condition":"group-stalled","detail":"old (for 15m0s)"},`) {
		t.Errorf("got\n%s", got)
	}
}

func TestTopicThatHasYetToGrowIsUnhealthy(t *testing.T) {
	v := clusterStatus{brokers: []brokerStatus{{Broker: 2, Warnings: condition.FromBroker([]protocol.DescribeLogDirsCondition{
		{Name: "low-replication", Detail: "thin"},
	})}}}
	if got := v.format(false); !strings.Contains(got, "warning (low-replication) on broker 2: thin\n  way out: ") || v.isHealthy() {
		t.Errorf("got healthy %t and\n%s", v.isHealthy(), got)
	}
}
