package replica

import (
	"testing"

	"barnabas/core/internal/logmatch"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
)

// The follower ends at offset 1, and has stored the clean end 50 in epoch 2 (rule S33).
func TestCopyResumesOnlyWithinItsConfirmedCleanEnd(t *testing.T) {
	type leader = protocol.FetchLeaderCleanEnd
	stored := logmatch.CleanEnd{Offset: 50, Epoch: 2}
	for _, c := range []struct {
		name      string
		purgedEnd int64
		leader    leader
		appends   bool
		want      logmatch.CleanEnd
	}{
		{"purged up to it", 50, leader{Offset: 80, Epoch: 3, ConfirmedOffset: 50}, true, stored},
		{"purged beyond it", 51, leader{Offset: 80, Epoch: 3, ConfirmedOffset: 50}, false, stored},
		{"compacted less", 20, leader{Offset: 30, Epoch: 1, ConfirmedOffset: 50}, true, logmatch.CleanEnd{Offset: 30, Epoch: 1}},
		{"another history", 20, leader{Offset: 80, Epoch: 3}, false, stored},
		{"another history without purges", 0, leader{Offset: 80, Epoch: 3}, true, logmatch.CleanEnd{}},
		{"no clean end", 20, leader{}, false, stored},
		{"no clean end and no purges", 0, leader{}, true, logmatch.CleanEnd{}},
	} {
		machine, p := newFollower(t)
		row := protocol.NewFetchPartitionData()
		row.Purges.EndOffset, row.CleanEnd, row.Records.Bytes = c.purgedEnd, c.leader, record.Empty(1, 2, 0)
		log := storage.MatcherOf(p.Log)
		machine.Do(func() {
			log.SetCopiedCleanEnd(stored)
			respond(p, row, 1)
		})
		if appends := p.Log.End() == 2; appends != c.appends || log.CopiedCleanEnd() != c.want {
			t.Errorf("%s: appends, clean end: got %t, %+v, want %t, %+v", c.name, appends, log.CopiedCleanEnd(), c.appends, c.want)
		}
	}
}

func TestCleanEndIsConfirmedOnlyInItsEpoch(t *testing.T) {
	_, p := newFollower(t)
	for asked, want := range map[protocol.FetchFollowerCleanEnd]int64{{Offset: 1}: 1, {Offset: 1, Epoch: 1}: 0, {Offset: 2}: 0} {
		if got := p.DescribeCleanEnd(&protocol.FetchPartition{CleanEnd: asked}).ConfirmedOffset; got != want {
			t.Errorf("confirmed offset for %+v: got %d, want %d", asked, got, want)
		}
	}
}
