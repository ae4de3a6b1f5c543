package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
)

// newWideShareHarness returns a broker on which the group starts at offset 0 in the partitions of
// the topic "wide".
func newWideShareHarness(t *testing.T, partitions int) *harness {
	r := newShareHarness(t, 0, slices.Concat(largeMemoryConfigs, []string{"share.coordinator.state.topic.num.partitions", "1"})...)
	r.publishWide("wide", partitions, 1)
	state := protocol.InitializeStateData{TopicId: idOf("wide")}
	for i := range int32(partitions) {
		state.Partitions = append(state.Partitions, protocol.InitializeShareGroupStatePartitionData{Partition: i, StateEpoch: 1})
	}
	r.request(&protocol.InitializeShareGroupStateRequest{GroupId: "workers", Topics: []protocol.InitializeStateData{state}}, 0)
	return r
}

// joinWide returns a member whose session has the partitions of "wide", with their state loaded.
func (r *harness) joinWide(id string, partitions int) *shareConsumer {
	member := r.newShareConsumer(id)
	member.edit = func(m *protocol.ShareFetchRequest) {
		m.Topics = []protocol.ShareFetchFetchTopic{{TopicId: idOf("wide")}}
		for i := range int32(partitions) {
			m.Topics[0].Partitions = append(m.Topics[0].Partitions, protocol.ShareFetchFetchPartition{PartitionIndex: i})
		}
	}
	member.wantPoll("")
	return member
}

func (m *shareConsumer) sendWithLimits(minBytes, maxBytes, maxRecords int) *call {
	m.edit = func(m *protocol.ShareFetchRequest) {
		m.MinBytes, m.MaxBytes, m.MaxRecords = int32(minBytes), int32(maxBytes), int32(maxRecords)
	}
	q := m.send(50 * time.Second)
	m.harness.advance(10 * time.Millisecond)
	return q
}

func TestAnAppendCostsAParkedShareFetchConstantWork(t *testing.T) {
	for _, partitions := range []int{1, 20, 300} { // 300 take two windows
		r := newWideShareHarness(t, partitions)
		parked := r.joinWide("a", partitions).sendWithLimits(420*len(batch("x")), 50<<20, 500)
		r.checkAppendCost("wide", min(partitions, 20), parked)
		if r.appendTo("wide", 0, batch("x")); parked.done {
			t.Fatalf("%d partitions: the fetch completed one batch before it had MinBytes", partitions)
		}
		if r.appendTo("wide", 0, batch("x")); !parked.done {
			t.Errorf("%d partitions: the fetch has MinBytes and did not complete", partitions)
		}
	}
}

// An append wakes all parked members, and only one of them gets the record.
func TestMembersWithoutRecordsCheckOnlyTheChangedPartition(t *testing.T) {
	const members, partitions = 30, 20
	r := newWideShareHarness(t, partitions)
	var all []*shareConsumer
	for i := range members {
		all = append(all, r.joinWide(fmt.Sprint("member-", i), partitions))
	}
	var parked []*call
	for _, member := range all {
		parked = append(parked, member.sendWithLimits(1, 1<<20, 500))
	}
	if got := r.medianCost(func() { r.appendTo("wide", 0, batch("x")) }); got.partitionChecks > partitions {
		t.Errorf("partitions checked per append: got %d, want the %d of one member", got.partitionChecks, partitions)
	}
	for i, q := range parked {
		want := "waits"
		if i < 9 { // in arrival order
			want = fmt.Sprintf("%d-%d×1", i, i)
		}
		if got := shareFetchSummary(q); got != want {
			t.Errorf("member %d: got %q, want %q", i, got, want)
		}
	}
}

func TestAShareFetchCompletesAtASizeLimitBelowMinBytes(t *testing.T) {
	r := newWideShareHarness(t, 1)
	parked := r.joinWide("a", 1).sendWithLimits(1<<20, 5*len(batch("x")), 500)
	for i, want := range []string{"waits", "waits", "waits", "waits", "waits", "0-4×1"} {
		if r.appendTo("wide", 0, batch("x")); shareFetchSummary(parked) != want {
			t.Errorf("after append %d: got %q, want %q", i, shareFetchSummary(parked), want)
		}
	}
}

// The cost of a share fetch depends on MaxRecords, and not on the backlog.
func TestAShareFetchReadsLittleMoreThanItAcquires(t *testing.T) {
	cost := func(partitions, batches int) workCost {
		r := newWideShareHarness(t, partitions)
		member := r.joinWide("a", partitions)
		for i := range partitions {
			r.appendCopies("wide", i, batch("x"), batches)
		}
		count := 64<<10/len(batch("x")) + 100 // more than the first read holds
		if got, want := shareFetchSummary(member.sendWithLimits(1, 50<<20, count)), fmt.Sprintf("0-%d×1", count-1); got != want {
			t.Errorf("backlog of %d batches: got %q, want %q", batches, got, want)
		}
		return r.medianCost(func() {
			if q := member.sendWithLimits(1, 50<<20, 1); !q.done || shareFetchSummary(q) == "" {
				t.Fatal("the fetch acquired no record")
			}
		})
	}
	if small, large := cost(1, 3000), cost(4, 12_000); large.allocatedBytes > 2*small.allocatedBytes {
		t.Errorf("bytes allocated per fetch: got %d with 16 times the backlog, want about %d", large.allocatedBytes, small.allocatedBytes)
	}
}
