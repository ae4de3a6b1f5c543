package quorum_test

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/storage"
)

// Uncommitted records are above the high watermark, and an offline directory yields an error.
func TestDescribe(t *testing.T) {
	r := newSingleVoter(t, 1, storage.Fsync)
	r.start()
	m := protocoltest.DescribeQuorum()
	want := func(when string, code protocol.Error, watermark, end int64) {
		t.Helper()
		row := r.quorum.Describe(m).Topics[0].Partitions[0]
		if row.ErrorCode != code || row.HighWatermark != watermark {
			t.Errorf("%s: %+v, want high watermark %d", when, row, watermark)
		}
		if code == protocol.ErrNone && (len(row.CurrentVoters) != 1 || row.CurrentVoters[0].LogEndOffset != end) {
			t.Errorf("%s: voters %+v, want one that ends at %d", when, row.CurrentVoters, end)
		}
	}
	r.inStep(func() {
		r.quorum.Append(namedRecord("a"), func(error) {})
		want("before the disk has it", protocol.ErrNone, 1, 2)
	})
	r.advance(time.Second)
	r.inStep(func() { want("afterwards", protocol.ErrNone, 2, 2) })
	r.inStep(func() {
		r.quorum.Fail(errors.New("broken"))
		want("when the disk is broken", protocol.ErrKafkaStorageError, 0, 0)
	})
}
