package group

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/internal/clientstate"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

func (w *harness) commitAll(id string, partitions, metadataBytes int) (code protocol.Error) {
	rows := make([]protocol.OffsetCommitRequestPartition, partitions)
	for i := range rows {
		rows[i].PartitionIndex = int32(i)
		if metadataBytes > 0 {
			rows[i].CommittedMetadata = protocol.String(fmt.Sprintf("%0*d", metadataBytes, i))
		}
	}
	m := protocoltest.OffsetCommit(id, "orders", rows...)
	m.Topics[0].TopicId = w.ID("orders")
	w.decide(1<<20, func() {
		w.groups.CommitOffsets(9, m, func(r *protocol.OffsetCommitResponse, _ error) { code = r.Topics[0].Partitions[0].ErrorCode })
	})
	return code
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestMemoryEstimates(t *testing.T) {
	heartbeat := func(w *harness, m *protocol.ConsumerGroupHeartbeatRequest) {
		w.decide(1<<20, func() {
			w.groups.ConsumerHeartbeat(Client{}, m, func(*protocol.ConsumerGroupHeartbeatResponse, error) {})
		})
	}
	join := func(w *harness, id, member string) {
		heartbeat(w, protocoltest.JoinConsumerGroup(id, member, time.Minute, "orders"))
	}
	for name, create := range map[string]func(w *harness, id string){
		"one offset":      func(w *harness, id string) { w.commitAll(id, 1, 0) },
		"200 offsets":     func(w *harness, id string) { w.commitAll(id, 200, 0) },
		"offset metadata": func(w *harness, id string) { w.commitAll(id, 20, 90) },
		"consumer groups": func(w *harness, id string) { join(w, id, "member") },
		"members":         func(w *harness, id string) { join(w, "group", id) },
		"empty groups": func(w *harness, id string) {
			join(w, id, "member")
			heartbeat(w, protocoltest.ConsumerGroupHeartbeat(id, "member", leaveEpoch))
		},
		"classic groups": func(w *harness, id string) {
			m := protocoltest.JoinGroup(id, "", time.Minute, time.Minute, "range", make([]byte, 100))
			w.decide(1<<20, func() { w.groups.JoinGroup(Client{}, 3, m, func(*protocol.JoinGroupResponse, error) {}) })
		},
		"share groups": func(w *harness, id string) {
			m := protocoltest.ShareGroupHeartbeat(id, "member", 0, "orders")
			w.decide(1<<20, func() { w.groups.ShareHeartbeat(Client{}, m, func(*protocol.ShareGroupHeartbeatResponse, error) {}) })
		},
		"streams groups": func(w *harness, id string) {
			m := streamsJoin(wordCount(0))
			m.GroupId = id
			w.streamsHeartbeat(m)
		},
	} {
		w := newHarness(t)
		w.setPartitions("orders", 200)
		before := liveHeap()
		for i := range 300 {
			create(w, fmt.Sprint("group-", i))
		}
		w.log = nil
		heap, estimate := liveHeap()-before, w.groups.memoryBytes()
		t.Logf("%s: %d bytes each, estimated as %d", name, heap/300, estimate/300)
		if estimate < heap*3/4 || estimate > heap*3/2 {
			t.Errorf("%s: the estimate is %d bytes, but the heap grew by %d", name, estimate, heap)
		}
	}
}

func TestOnlyGrowthIsRejectedAtTheLimit(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("orders", 200)
	w.commitAll("group", 1, 0)
	budget := clientstate.New(clientstate.Options{Limit: func() int64 { return 1 }, OnReject: func(error) {}})
	budget.Register(clientstate.Groups, w.groups.memoryBytes)
	w.groups.options.Budget = budget
	got := []protocol.Error{
		w.commitAll("group", 1, smallMetadataBytes), w.commitAll("group", 1, smallMetadataBytes+1), w.commitAll("group", 2, 0),
		w.commitAll("other", 1, 0), w.streamsHeartbeat(streamsJoin(wordCount(0))).ErrorCode,
	}
	want := append([]protocol.Error{protocol.ErrNone}, slices.Repeat([]protocol.Error{protocol.ErrPolicyViolation}, 4)...)
	if !slices.Equal(got, want) || w.groups.groups.Len() != 1 {
		t.Errorf("got %v and %d groups, want %v and one", got, w.groups.groups.Len(), want)
	}
}

func TestOffsetTableBehavesLikeAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table, want := topicOffsets{}, map[int32]offsetAndMetadata{}
		for i, partition := range rapid.SliceOfN(rapid.Int32Range(-2, 20), 30, 90).Draw(t, "partitions") {
			if partition >= 0 {
				want[partition] = offsetAndMetadata{offset: int64(i), metadata: rapid.StringMatching("a?b?").Draw(t, "metadata")}
				table.set(partition, want[partition])
				continue
			}
			got, before := map[int32]offsetAndMetadata{}, maps.Clone(want)
			for p, c := range table.all {
				got[p] = c
				if rapid.Bool().Draw(t, "remove") {
					table.remove(p)
					delete(want, p)
				}
			}
			if !maps.Equal(got, before) || len(want) == 0 && table.extraBytes != 0 {
				t.Fatalf("got %v and %d extra bytes, want %v", got, table.extraBytes, before)
			}
		}
	})
}

func TestReplayCountsAllGroups(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("orders", 3)
	for i := range 3 * maxResizedGroups {
		w.commitAll(fmt.Sprint(i), 3, i%2)
	}
	if got, want := w.load(w.log).memoryBytes(), w.groups.memoryBytes(); got != want {
		t.Errorf("estimate after a replay: got %d, want %d", got, want)
	}
}
