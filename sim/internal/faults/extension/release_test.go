package extension

import (
	"testing"

	"barnabas/core/protocol"
)

func TestDropKeepsWhatTheReleaseHas(t *testing.T) {
	for release, want := range map[string]int16{"0.9": 0, "0.10": 10, "1.0": 10} {
		m := &protocol.BrokerHeartbeatRequest{SafetyConfigs: "1", Release: 10}
		r, ok := ParseRelease(release)
		r.Drop(m)
		if !ok || m.Release != want || m.SafetyConfigs != "1" {
			t.Errorf("release %s: got %+v, want its SafetyConfigs and the Release %d", release, m, want)
		}
	}
}
