package monitor

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core"
)

func TestOmittedLagIsCounted(t *testing.T) {
	sums := []core.GroupTopicMetrics{{Group: "idle"}, {Group: "partial", Lag: 5, Expired: 3, Unknown: 1}}
	for i := range maxGroupTopics {
		sums = append(sums, core.GroupTopicMetrics{Group: fmt.Sprint(i), Lag: 1})
	}
	sums = append(sums, core.GroupTopicMetrics{Group: "worst", Lag: 9})
	b := &fakeBroker{metrics: core.Metrics{ByGroupTopic: sums, Quarantined: map[string]int64{}}}
	_, body := get(t, startServer(t, b), "/metrics")
	for text, want := range map[string]bool{
		`lag_records{group="worst",topic=""} 9`:       true,
		`expired_records{group="partial",topic=""} 3`: true,
		`lag_records{group="partial"`:                 false,
		`group="idle"`:                                false,
		`unreported{reason="limit"} 2`:                true,
		`unreported{reason="unknown"} 1`:              true,
	} {
		if strings.Contains(body, text) != want {
			t.Errorf("%s is served: got %t, want %t", text, !want, want)
		}
	}
}

func TestARecoveringBrokerReportsNoReplicaHealth(t *testing.T) {
	_, body := get(t, startServer(t, &fakeBroker{}), "/metrics")
	if !strings.Contains(body, "barnabas_ready 0") || strings.Contains(body, metricOfflineRanges.Name) {
		t.Errorf("got %s, want readiness but no offline ranges", body)
	}
}
