package inspect

import (
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
)

func TestCommittedOffsetsFollowTheCoordinatorsLog(t *testing.T) {
	r := NewRecorder(0, 0)
	r.cluster = &machine.Cluster{State: &view.State{Now: func() task.Instant { return 0 }}}
	orders, offsets := r.log(protocol.UUID{1}, "orders", 0), r.log(protocol.UUID{2}, "__consumer_offsets", 0)
	commit := func(offset int64) []offsetCommit {
		return []offsetCommit{{orders, "billing", optionalOffset{offset, offset >= 0}}}
	}
	check := func(step string, epoch int32, end, highWatermark, want int64) {
		t.Helper()
		r.replayOffsets(offsets, &Replica{LeaderEpoch: epoch, LogEnd: end, HighWatermark: highWatermark, Epochs: []EpochStart{{}}})
		if got := orders.readerAt(0, "", "billing", -1).Committed; got != want {
			t.Errorf("committed offset after %s: got %d, want %d", step, got, want)
		}
	}
	end, previous := int64(0), int64(-1)
	for _, step := range []struct {
		name  string
		batch *Batch
		want  int64
	}{
		{"a commit", &Batch{commits: commit(1)}, 1},
		{"a transaction", &Batch{commits: commit(2), isTransactional: true}, 1},
		{"its abort", &Batch{marker: "abort"}, 1},
		{"a second transaction", &Batch{commits: commit(3), isTransactional: true}, 1},
		{"its commit", &Batch{marker: "commit"}, 3},
		{"a tombstone", &Batch{commits: commit(-1)}, -1},
		{"a third transaction", &Batch{commits: commit(4), isTransactional: true}, -1},
		{"a commit that overtakes it", &Batch{commits: commit(5)}, 5},
		{"its late marker", &Batch{marker: "commit"}, 5},
	} {
		end++
		step.batch.Base, step.batch.End = end-1, end
		offsets.batches[0] = append(offsets.batches[0], step.batch)
		check(step.name+" above the high watermark", 0, end, end-1, previous)
		check(step.name, 0, end, end, step.want)
		previous = step.want
	}
	check("a failover", 1, end, 0, 5)
	check("an unclean election", 2, 5, 5, 3)
	check("a step of the former leader", 1, end, end, 3)
}
