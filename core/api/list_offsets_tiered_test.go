package api_test

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/wire"
	"barnabas/sim/simstore"
)

// wantOffset checks a lookup's result, which is "offset timestamp epoch" or an error.
func (r *tieredHarness) wantOffset(m *protocol.ListOffsetsRequest, want string) {
	r.t.Helper()
	row := r.request(m, 11).(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
	got := fmt.Sprint(row.Offset, row.Timestamp, row.LeaderEpoch)
	if row.ErrorCode != protocol.ErrNone {
		got = row.ErrorCode.Name()
	}
	if r.audit(); got != want {
		r.t.Errorf("timestamp %d: got %q, want %q", m.Topics[0].Partitions[0].Timestamp, got, want)
	}
}

func TestListOffsetsReportsTheBoundariesOfTheTiers(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.wantOffset(listOffsets("led", -5), "-1 -1 -1")
	r.wantOffset(listOffsets("led", -6), "0 -1 3")
	r.fill(8)
	r.changeLeader(1)
	r.mustProduce("led", numberedBatch(8))
	r.wantOffset(listOffsets("led", -2), "0 -1 3")
	r.wantOffset(listOffsets("led", -4), "8 -1 4")
	r.wantOffset(listOffsets("led", -5), "7 -1 3")
	r.wantOffset(listOffsets("led", -6), "8 -1 4")

	r.authorizer = func(_ *wire.Request, action api.Action) bool { return action.Operation == api.OperationClusterAction }
	m := listOffsets("led", -5)
	m.ReplicaId = -1
	r.wantOffset(m, "TOPIC_AUTHORIZATION_FAILED")
	m.ReplicaId = 2
	r.wantOffset(m, "7 -1 3")
	r.authorizer = func(*wire.Request, api.Action) bool { return false }
	r.wantOffset(m, "TOPIC_AUTHORIZATION_FAILED")
}

func TestSearchesByTimestampSpanBothTiers(t *testing.T) {
	const spansPerStep = 64
	const remote = (spansPerStep + 2) * batchesPerObject
	r := newTieredHarness(t, 1, tieredChunkBytes)
	r.fill(remote)
	result := func(n int) string { return fmt.Sprint(n, 1000+10*n, 3) }
	search := func(timestamp int, want string, requests int) {
		t.Helper()
		r.gets = nil
		if r.wantOffset(listOffsets("led", int64(timestamp)), want); len(r.gets) > requests {
			t.Errorf("requests for timestamp %d: got %d, want at most %d", timestamp, len(r.gets), requests)
		}
	}
	search(-3, result(remote-1), 2)
	r.mustProduce("led", numberedBatch(remote))
	search(-3, result(remote), 0)
	for _, n := range []int{0, 5, batchesPerObject - 1, batchesPerObject, remote - 1, remote} {
		search(1000+10*n, result(n), 2)
		search(1000+10*n-9, result(n), 2)
	}
	search(1000+10*remote+1, "-1 -1 -1", 0)
	r.request(deleteRecords("led", 6), 2)
	search(0, result(6), 2)
}

func TestTheHighestRemoteTimestampMayBeDeleted(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	for _, n := range []int{90, 1, 2, 3, 50, 70, 70, 4, 5, 6} {
		r.mustProduce("led", numberedBatch(n))
	}
	r.evictAll()
	r.mustProduce("led", numberedBatch(70))
	r.wantOffset(listOffsets("led", -3), "0 1900 3")
	r.request(deleteRecords("led", 1), 2)
	r.wantOffset(listOffsets("led", -3), "5 1700 3")
	r.wantOffset(listOffsets("led", 1800), "-1 -1 -1")
	r.request(deleteRecords("led", 7), 2)
	r.wantOffset(listOffsets("led", -3), "10 1700 3")
}

func TestASearchWaitsForTheStoreOnlyUntilItsTimeout(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes, "remote.list.offsets.request.timeout.ms", "15000")
	r.fill(8)
	r.intercept = func(q *simstore.Request) { q.Effect = simstore.Down }
	m := listOffsets("led", 1000)
	for _, c := range []struct {
		timeoutMs int32
		want      time.Duration
	}{{2000, 2 * time.Second}, {0, 15 * time.Second}} {
		m.TimeoutMs = c.timeoutMs
		start := r.machine.Kernel.Now()
		r.wantOffset(m, "REQUEST_TIMED_OUT")
		if took := r.machine.Kernel.Now().Sub(start).Truncate(time.Second); took != c.want {
			t.Errorf("TimeoutMs %d: responded after %s, want %s", c.timeoutMs, took, c.want)
		}
	}
	r.intercept, m.TimeoutMs = nil, 50_000
	names, _ := r.objects()
	r.store.Corrupt(names[0], 100)
	r.wantOffset(m, "KAFKA_STORAGE_ERROR")
}

func TestAStoppingBrokerStillReportsItsTieredEnd(t *testing.T) {
	r := newTieredHarness(t, 1, tieredCacheBytes)
	r.fill(8)
	r.onLoop(r.broker.Tier().Stop)
	r.wantOffset(listOffsets("led", -5), "7 -1 3")
}
