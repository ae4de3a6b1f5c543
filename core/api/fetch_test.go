package api_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
)

// fetch returns a non-blocking consumer fetch for one partition.
func fetch(name string, offset int64, version int16) *protocol.FetchRequest {
	m := protocoltest.Fetch(name, 0, offset)
	if version >= 13 {
		m = protocoltest.Fetch(idOf(name), 0, offset)
	}
	m.MinBytes = 1
	return m
}

// firstFetchResult returns the first partition result of a Fetch response.
func firstFetchResult(m protocol.Message) protocol.FetchPartitionData {
	return m.(*protocol.FetchResponse).Responses[0].Partitions[0]
}

// valuesOf returns the record values in batches.
func valuesOf(batches []byte) (all []string) {
	for len(batches) > 0 {
		h, err := record.Check(batches)
		if err != nil {
			panic(err)
		}
		_ = record.Walk(batches[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			all = append(all, string(r.Value))
			return nil
		})
		batches = batches[h.Length:]
	}
	return all
}

// values returns the values of the topic's first partition from an offset on.
func (r *harness) values(name string, offset int64) (all []string) {
	return r.valuesFrom(name, 0, offset)
}

// valuesIn returns the values in a partition.
func (r *harness) valuesIn(name string, partition int32) (all []string) {
	return r.valuesFrom(name, partition, 0)
}

func (r *harness) valuesFrom(name string, partition int32, offset int64) (all []string) {
	r.t.Helper()
	for {
		m := fetch(name, offset, 12)
		m.Topics[0].Partitions[0].Partition = partition
		row := firstFetchResult(r.request(m, 12))
		if row.ErrorCode != protocol.ErrNone {
			r.t.Fatalf("fetch of %s: %s", name, row.ErrorCode)
		}
		got := valuesOf(row.Records.Bytes)
		if len(got) == 0 {
			return all
		}
		all, offset = append(all, got...), offset+int64(len(got))
	}
}

// A parked fetch completes early if much data is queued behind it, because that data holds shared
// memory.
func TestAFetchDoesNotWaitWhenMuchComesBehindIt(t *testing.T) {
	r := newScriptedHarness(t)
	poll := fetch("led", 0, 12)
	poll.MaxWaitMs = 1 << 30
	peer := r.peer()
	all := r.sendOver(peer, 12, poll, produce("followed", 1, make([]byte, 2000), 12))
	r.advance(time.Second)
	if all[0].done || all[1].done {
		t.Fatal("a small request behind the fetch ended its wait")
	}
	all = append(all, r.sendOver(peer, 12, produce("followed", 1, make([]byte, 1<<20), 12))...)
	r.waitUntil("all responses", func() bool { return all[0].done && all[1].done && all[2].done })
	for i, q := range all {
		if q.err != nil {
			t.Errorf("request %d: %v", i, q.err)
		}
	}
}

func TestFetchVerdictsInEveryVersion(t *testing.T) {
	r := newScriptedHarness(t)
	r.mustProduce("led", batch("a", "b"))
	f := func(name, topic string, offset int64, from int16, want protocol.Error, change func(m *protocol.FetchRequest, p *protocol.FetchPartition, version int16)) {
		t.Helper()
		r.checkEveryVersion(name, protocol.KeyFetch, from, want, func(version int16) protocol.Message {
			m := fetch(topic, offset, version)
			if change != nil {
				change(m, &m.Topics[0].Partitions[0], version)
			}
			return m
		})
	}
	type (
		request = protocol.FetchRequest
		part    = protocol.FetchPartition
	)
	f("from the start", "led", 0, 4, protocol.ErrNone, nil)
	f("from the middle of a batch", "led", 1, 4, protocol.ErrNone, nil)
	f("at the end", "led", 2, 4, protocol.ErrNone, nil)
	f("beyond the end", "led", 3, 4, protocol.ErrOffsetOutOfRange, nil)
	f("a negative offset", "led", -1, 4, protocol.ErrOffsetOutOfRange, nil)
	f("a follower", "followed", 0, 4, protocol.ErrNotLeaderOrFollower, nil)
	f("no replica", "elsewhere", 0, 4, protocol.ErrNotLeaderOrFollower, nil)
	f("no leader", "leaderless", 0, 4, protocol.ErrNotLeaderOrFollower, nil)
	f("read committed", "led", 0, 4, protocol.ErrNone, func(m *request, _ *part, _ int16) { m.IsolationLevel = 1 })
	f("an old epoch", "led", 0, 9, protocol.ErrFencedLeaderEpoch, func(_ *request, p *part, _ int16) { p.CurrentLeaderEpoch = 2 })
	f("the present epoch", "led", 0, 9, protocol.ErrNone, func(_ *request, p *part, _ int16) { p.CurrentLeaderEpoch = 3 })
	f("a future epoch", "led", 0, 9, protocol.ErrUnknownLeaderEpoch, func(_ *request, p *part, _ int16) { p.CurrentLeaderEpoch = 4 })
	f("an old epoch at a follower", "followed", 0, 9, protocol.ErrFencedLeaderEpoch, func(_ *request, p *part, _ int16) { p.CurrentLeaderEpoch = 2 })
	f("an unknown partition", "led", 0, 4, protocol.ErrUnknownTopicOrPartition, func(_ *request, p *part, _ int16) { p.Partition = 1 })
	f("a session nobody has", "led", 0, 7, protocol.ErrFetchSessionIdNotFound, func(m *request, _ *part, _ int16) { m.SessionId, m.SessionEpoch = 9, 1 })
	f("a session to be made", "led", 0, 7, protocol.ErrNone, func(m *request, _ *part, _ int16) { m.SessionEpoch = 0 })
	f("from a broker that is no replica", "led", 0, 4, protocol.ErrUnknownTopicOrPartition, func(m *request, _ *part, version int16) { asFollower(m, 9, version) })
	f("from a follower", "halted", 0, 4, protocol.ErrNone, func(m *request, _ *part, version int16) { asFollower(m, 2, version) })
	f("a log that diverged", "led", 2, 12, protocol.ErrNone, func(_ *request, p *part, _ int16) { p.LastFetchedEpoch = 1 })
	f("a log with a newer epoch", "led", 2, 12, protocol.ErrOffsetOutOfRange, func(_ *request, p *part, _ int16) { p.LastFetchedEpoch = 4 })
	f("an unknown topic", "nothing", 0, 13, protocol.ErrUnknownTopicId, nil)
	for version := int16(4); version < 13; version++ {
		if code := codeIn(r.request(fetch("nothing", 0, version), version)); code != protocol.ErrUnknownTopicOrPartition {
			t.Errorf("an unknown topic, version %d: %q", version, code)
		}
	}
}

// A fetch to the wrong broker returns the current leader and its endpoint.
func TestARejectedFetchNamesTheLeader(t *testing.T) {
	r := newScriptedHarness(t)
	r.registerSecondBroker(false)
	for _, topic := range []string{"followed", "elsewhere"} {
		response := r.request(fetch(topic, 0, 16), 16).(*protocol.FetchResponse)
		leader, want := response.Responses[0].Partitions[0].CurrentLeader, []protocol.FetchNodeEndpoint{{NodeId: 2, Host: "n9", Port: 9092, Rack: protocol.String("")}}
		if leader.LeaderId != 2 || leader.LeaderEpoch != 3 || !slices.Equal(response.NodeEndpoints, want) {
			t.Errorf("%s: %+v at %+v, want %+v", topic, leader, response.NodeEndpoints, want)
		}
	}
}

// followerBrokerEpoch is what the leader expects of a follower that a test has not registered.
const followerBrokerEpoch = -1

// asFollower turns a fetch into a follower fetch.
func asFollower(m *protocol.FetchRequest, id int32, version int16) {
	if version >= 15 {
		m.ReplicaState.ReplicaId, m.ReplicaState.ReplicaEpoch = id, followerBrokerEpoch
	} else {
		m.ReplicaId = id
	}
}

func TestFetchReturnsTheDivergingEpoch(t *testing.T) {
	r := newScriptedHarness(t)
	r.mustProduce("led", batch("a", "b"))
	m := fetch("led", 2, 12)
	m.Topics[0].Partitions[0].LastFetchedEpoch = 1
	row := firstFetchResult(r.request(m, 12))
	if row.DivergingEpoch.Epoch != 1 || row.DivergingEpoch.EndOffset != 0 || len(row.Records.Bytes) > 0 {
		t.Errorf("%+v", row)
	}
	m.Topics[0].Partitions[0].LastFetchedEpoch = 3
	if row := firstFetchResult(r.request(m, 12)); row.DivergingEpoch.Epoch != -1 || row.DivergingEpoch.EndOffset != -1 {
		t.Errorf("the leader's own epoch: %+v", row)
	}
}

func TestSessionsAreDeclinedWhereThereIsNoPlace(t *testing.T) {
	r := newScriptedHarness(t, "max.incremental.fetch.session.cache.slots", "0")
	for version := int16(7); version <= 18; version++ {
		m := fetch("led", 0, version)
		m.SessionEpoch = 0
		if id := r.request(m, version).(*protocol.FetchResponse).SessionId; id != 0 {
			t.Errorf("version %d: session %d", version, id)
		}
	}
}

func TestFetchTakesNoMoreThanItIsAllowedButAlwaysTheFirstBatch(t *testing.T) {
	r := newScriptedHarness(t)
	one := len(batch("0"))
	for i := range 5 {
		r.mustProduce("led", batch(fmt.Sprint(i)))
		r.mustProduce("small", batch(fmt.Sprint(i)))
	}
	f := func(maxBytes, partitionMax int, offset int64, want ...string) {
		t.Helper()
		m := fetch("led", offset, 12)
		m.MaxBytes, m.Topics[0].Partitions[0].PartitionMaxBytes = int32(maxBytes), int32(partitionMax)
		if got := valuesOf(firstFetchResult(r.request(m, 12)).Records.Bytes); !slices.Equal(got, want) {
			t.Errorf("max %d, of a partition %d, from %d: %v, want %v", maxBytes, partitionMax, offset, got, want)
		}
	}
	f(1<<20, 1<<20, 0, "0", "1", "2", "3", "4")
	f(1<<20, 1<<20, 3, "3", "4")
	f(1<<20, 1<<20, 5)
	f(1<<20, 2*one, 0, "0", "1")
	f(1<<20, 2*one-1, 0, "0")
	f(1<<20, one-1, 0, "0")
	f(1<<20, 1, 2, "2")
	f(1<<20, 0, 2, "2")
	f(3*one, 1<<20, 1, "1", "2", "3")
	f(1, 1<<20, 1, "1")
	f(0, 1<<20, 1, "1")
	f(2*one, 3*one, 0, "0", "1")

	// Only the first batch of the first non-empty partition may exceed the limit.
	r.publish(topic("third", 1, []int32{1}, []int32{1})...)
	r.mustProduce("third", batch("0"))
	two := fetch("led", 5, 12)
	two.MaxBytes = 1
	two.Topics = append(two.Topics, fetch("small", 0, 12).Topics[0], fetch("third", 0, 12).Topics[0])
	response := r.request(two, 12).(*protocol.FetchResponse)
	var got [][]string
	for _, topic := range response.Responses {
		got = append(got, valuesOf(topic.Partitions[0].Records.Bytes))
	}
	if fmt.Sprint(got) != "[[] [0] []]" {
		t.Errorf("three partitions with one byte: %v", got)
	}
	two.MaxBytes = int32(one) + 5 // leaves less than a batch for the third partition
	if row := r.request(two, 12).(*protocol.FetchResponse).Responses[2].Partitions[0]; len(row.Records.Bytes) > 0 {
		t.Errorf("the third partition sends %v beyond the limit", valuesOf(row.Records.Bytes))
	}
}

func TestTheBrokersOwnBoundOnAFetchHolds(t *testing.T) {
	r := newScriptedHarness(t, "fetch.max.bytes", "1024")
	for range 4 {
		r.mustProduce("led", batch(string(make([]byte, 400))))
	}
	if got := valuesOf(firstFetchResult(r.request(fetch("led", 0, 12), 12)).Records.Bytes); len(got) != 2 {
		t.Errorf("%d batches of 470 bytes within 1024", len(got))
	}
}

func TestAFetchWaitsForEnoughOrForItsTime(t *testing.T) {
	r := newScriptedHarness(t)
	one := len(batch("x"))
	f := func(name string, offset int64, minBytes int, wait, want time.Duration, during ...func()) {
		t.Helper()
		m := fetch("led", offset, 12)
		m.MinBytes, m.MaxWaitMs = int32(minBytes), int32(wait.Milliseconds())
		began := r.machine.Kernel.Now()
		q := r.send(m, 12)
		r.advance(100 * time.Millisecond)
		for _, d := range during {
			d()
		}
		r.waitUntil(name, func() bool { return q.done })
		took := q.at.Sub(began)
		if q.err != nil || took < want || took > want+10*time.Millisecond {
			t.Errorf("%s: responded after %v, want %v (%v)", name, took, want, q.err)
		}
	}
	x := func() { r.mustProduce("led", batch("x")) }
	const late = 100 * time.Millisecond
	f("nothing, no wait", 0, 1, 0, 0)
	f("nothing, no least", 0, 0, time.Minute, 0)
	f("nothing", 0, 1, time.Second, time.Second)
	f("something comes", 0, 1, time.Minute, late, x)
	f("something is there", 0, 1, time.Minute, 0)
	f("not enough", 0, one+1, time.Second, time.Second)
	f("enough comes", 0, 2*one, time.Minute, late, x)
	f("not enough comes", 2, 2*one, time.Second, time.Second, x)
	f("an error is there at once", 99, 1, time.Minute, 0)
	f("the leader goes", 3, 1, time.Minute, late, func() {
		change := protocol.NewPartitionChangeRecord()
		change.PartitionId, change.TopicId, change.Leader = 0, idOf("led"), 2
		r.publish(protocol.Record{Message: change, Version: 1})
	})
}

// If MinBytes exceeds the size limit, the fetch completes once the limit is reached.
func TestFetchWithMinBytesAboveItsLimitReturnsWhatFits(t *testing.T) {
	r := newScriptedHarness(t)
	for range 4 {
		r.mustProduce("led", batch("x"))
	}
	m := fetch("led", 0, 12)
	one := int32(len(batch("x")))
	m.MinBytes, m.MaxWaitMs, m.Topics[0].Partitions[0].PartitionMaxBytes = 3*one, 60_000, 2*one+5
	q := r.send(m, 12)
	r.advance(50 * time.Millisecond)
	if !q.done || len(valuesOf(firstFetchResult(q.response).Records.Bytes)) != 2 {
		t.Fatalf("responded: %t", q.done)
	}
}

func TestFetchOfADeletedTopicCompletes(t *testing.T) {
	r := newScriptedHarness(t)
	m := fetch("led", 0, 12)
	m.MaxWaitMs = 60_000
	fetching := r.send(m, 12)
	producing := r.send(produce("halted", -1, batch("a"), 12), 12)
	r.advance(50 * time.Millisecond)
	r.publish(
		protocol.Record{Message: &protocol.RemoveTopicRecord{TopicId: idOf("led")}},
		protocol.Record{Message: &protocol.RemoveTopicRecord{TopicId: idOf("halted")}},
	)
	r.advance(10 * time.Millisecond)
	if !fetching.done || codeIn(fetching.response) != protocol.ErrUnknownTopicOrPartition {
		t.Errorf("the fetch: done %t", fetching.done)
	}
	if !producing.done || codeIn(producing.response) != protocol.ErrNotLeaderOrFollower {
		t.Errorf("the produce: done %t", producing.done)
	}
}

// Records that were evicted from memory are read from the journal. One fetch may read from both.
func TestAFetchReadsWhatIsNotInMemoryAnyMore(t *testing.T) {
	r := newScriptedHarness(t, "arena.max.bytes", "131072", "journal.max.bytes", "4194304")
	var want []string
	for i := range 60 {
		v := fmt.Sprintf("%d-%s", i, string(make([]byte, 10_000)))
		want = append(want, v)
		r.mustProduce("led", batch(v))
	}
	if got := r.values("led", 0); !slices.Equal(got, want) {
		t.Fatalf("%d records, %d were stored", len(got), len(want))
	}
}

// A consumer sees committed records, a follower sees all records, and a follower's fetch offset
// acknowledges everything below it (rules S2, S4, S5).
func TestAFollowersFetchCommitsWhatIsBelowIt(t *testing.T) {
	for version := int16(4); version <= 18; version++ {
		r := newScriptedHarness(t)
		producing := r.send(produce("halted", -1, batch("a"), 12), 12)
		r.advance(50 * time.Millisecond)
		if got := firstFetchResult(r.request(fetch("halted", 0, version), version)); len(got.Records.Bytes) > 0 || got.HighWatermark != 0 {
			t.Errorf("version %d: a consumer sees %d bytes, high watermark %d", version, len(got.Records.Bytes), got.HighWatermark)
		}
		m := fetch("halted", 0, version)
		asFollower(m, 2, version)
		if n := len(valuesOf(firstFetchResult(r.request(m, version)).Records.Bytes)); n != 1 || producing.done {
			t.Errorf("version %d: a follower sees %d records; produce completed too early: %t", version, n, producing.done)
		}
		m = fetch("halted", 1, version)
		asFollower(m, 2, version)
		if row := firstFetchResult(r.request(m, version)); row.HighWatermark != 1 {
			t.Errorf("version %d: high watermark %d, want 1", version, row.HighWatermark)
		}
		r.advance(10 * time.Millisecond)
		if !producing.done || codeIn(producing.response) != protocol.ErrNone {
			t.Errorf("version %d: produce completed: %t", version, producing.done)
		}
		if got := firstFetchResult(r.request(fetch("halted", 0, version), version)); len(valuesOf(got.Records.Bytes)) != 1 {
			t.Errorf("version %d: a consumer does not see the committed record", version)
		}
	}
}

// A partition error is returned immediately. The other partitions still get their records within
// the next few fetches, even if those records are not in memory.
func TestAPartitionWithAnErrorDoesNotStarveColdOnes(t *testing.T) {
	r := newScriptedHarness(t, "arena.max.bytes", "131072", "journal.max.bytes", "4194304")
	for range 60 {
		r.mustProduce("led", batch(string(make([]byte, 10_000))))
	}
	for range 100 {
		m := fetch("led", 0, 12)
		m.Topics = append(m.Topics, fetch("nowhere", 0, 12).Topics...)
		if len(firstFetchResult(r.request(m, 12)).Records.Bytes) > 0 {
			return
		}
	}
	t.Fatal("100 fetches returned no record")
}
