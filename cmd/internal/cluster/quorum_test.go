package cluster

import (
	"testing"

	"barnabas/core/protocol"
)

func TestQuorumMaxFollowerLag(t *testing.T) {
	for name, c := range map[string]struct{ end, caughtUp, offsets, millis int64 }{
		"caught up":     {10, 800, 0, 0},
		"behind":        {7, 400, 3, 600},
		"never fetched": {-1, -1, 11, -1},
	} {
		var q quorumState
		q.LeaderId = 2
		q.CurrentVoters = []protocol.DescribeQuorumReplicaState{
			{ReplicaId: 1, LogEndOffset: c.end, LastCaughtUpTimestamp: c.caughtUp},
			{ReplicaId: 2, LogEndOffset: 10, LastCaughtUpTimestamp: 1000},
			{ReplicaId: 3, LogEndOffset: 10, LastCaughtUpTimestamp: 900},
		}
		if offsets, millis := q.maxFollowerLag(); offsets != c.offsets || millis != c.millis {
			t.Errorf("%s: got %d offsets and %d ms, want %d and %d", name, offsets, millis, c.offsets, c.millis)
		}
	}
}
