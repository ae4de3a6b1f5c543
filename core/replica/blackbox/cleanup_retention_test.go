package blackbox

import (
	"testing"
	"time"

	"barnabas/core/internal/retention"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
)

// The leader has six segments of one batch each, and retention.bytes keeps two.
func TestRetentionBySizeFollowsTheSmallestReplica(t *testing.T) {
	for name, c := range map[string]struct {
		report          int64
		committed, want record.Offset
	}{
		"smaller follower":                 {report: 1, committed: 6, want: 1},
		"larger follower":                  {report: 5, committed: 6, want: 4},
		"follower of an earlier release":   {report: retention.AbsentStart, committed: 6, want: 4},
		"uncommitted records do not count": {report: retention.UnknownStart, committed: 4, want: 2},
	} {
		l, b := newLeader(t), record.NewBuilder(nil, 0, 0)
		b.Append(0, nil, []byte("value"))
		batch := b.Finish(0)
		h, _ := record.Check(batch)
		l.inStep(func() {
			l.partition.Log.Configure(storage.LogConfig{SegmentBytes: 1, Delete: true, RetentionAge: -1, RetentionBytes: 2 * int64(len(batch))})
			for range 6 {
				if _, err := l.partition.Append(batch, h, replica.AcksLeader); err != nil {
					t.Error(err)
				}
			}
		})
		l.inStep(func() {
			l.partition.ExchangeCleanup(2, &protocol.FetchPartition{StartBySize: c.report})
			l.partition.FollowerFetched(2, c.committed, 0)
		})
		l.machine.Kernel.Run(l.machine.Kernel.Now().Add(25 * time.Hour))
		if got := l.partition.Log.Start(); got != c.want {
			t.Errorf("%s: log start offset: got %d, want %d", name, got, c.want)
		}
	}
}

// A follower of release 0.7 applies the larger of its own and its leader's limit to its own size.
func TestEarlierReleaseGetsNoSizeLimitForACompactedLog(t *testing.T) {
	const maxBytes = 1000
	l := newLeader(t)
	l.inStep(func() {
		l.partition.Log.Configure(storage.LogConfig{SegmentBytes: 1 << 20, Compact: true, Delete: true, RetentionBytes: maxBytes})
		for report, want := range map[int64]int64{retention.AbsentStart: storage.KeepForever, retention.UnknownStart: maxBytes, 0: maxBytes} {
			if got := l.partition.ExchangeCleanup(2, &protocol.FetchPartition{StartBySize: report}).RetentionBytes; got != want {
				t.Errorf("retention.bytes after report %d: got %d, want %d", report, got, want)
			}
		}
	})
}
