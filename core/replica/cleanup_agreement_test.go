package replica

import (
	"testing"

	"barnabas/core/storage"
)

// Otherwise one broker's wrong clock or config would delete records (rule S28).
func TestMissingReportSuspendsCleanup(t *testing.T) {
	_, p := newFollower(t)
	p.isr, p.replicationFactor = []int32{1, 2}, 2
	for _, p.role = range []role{roleFollower, roleNone, roleLeader} {
		if got, _ := p.peerCleanup(); got != storage.NoCleanup() {
			t.Errorf("limits in role %v: got %+v, want no cleanup", p.role, got)
		}
	}
}

// A topic's own configs are the same on every broker, so they need no report.
func TestAbsentFollowersDoNotExtendTheTopicsRetention(t *testing.T) {
	_, p := newFollower(t)
	p.manager.options.HasTopicConfig = func(_, _ string) bool { return true }
	if got, _ := p.absentCleanup(); got.RetentionMs != 0 || got.RetentionBytes != 0 {
		t.Errorf("limits: got %+v, want no restriction of retention", got)
	}
}
