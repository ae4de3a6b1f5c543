package api_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/kernel"
)

var benchPartitions = flag.Int("turns.figures", 10_000, "how many partitions the requests of BenchmarkTurns name")

// largeMemoryConfigs configures a broker with a large arena and a large journal.
var largeMemoryConfigs = []string{
	"journal.segment.bytes", "16777216", "journal.max.bytes", "268435456", "journal.checkpoint.bytes", "67108864",
	"journal.commit.max.bytes", "4194304", "arena.max.bytes", "134217728", "arena.chunk.bytes", "4194304",
}

// newManyPartitionHarness starts a broker that leads the given number of partitions, 1,000 per
// topic.
func newManyPartitionHarness(t testing.TB, partitions int, settings ...string) *harness {
	r := newScriptedHarness(t, settings...)
	for first := 0; first < partitions; first += partitionsPerTopic {
		name := topicOfPartition(first)
		records := topic(name, 1, []int32{1}, []int32{1})
		for i := 1; i < min(partitionsPerTopic, partitions-first); i++ {
			p := *records[1].Message.(*protocol.PartitionRecord)
			p.PartitionId = int32(i)
			records = append(records, protocol.Record{Message: &p})
		}
		r.publish(records...)
	}
	r.advance(time.Second)
	return r
}

const partitionsPerTopic = 1000

func topicOfPartition(partition int) string {
	return fmt.Sprintf("t%03d", partition/partitionsPerTopic)
}

// produceToAll returns a Produce request for the given number of partitions.
func produceToAll(partitions int) *protocol.ProduceRequest {
	m := &protocol.ProduceRequest{Acks: -1, TimeoutMs: 60_000}
	for i := range partitions {
		if i%partitionsPerTopic == 0 {
			m.TopicData = append(m.TopicData, protocol.TopicProduceData{Name: topicOfPartition(i)})
		}
		t := &m.TopicData[i/partitionsPerTopic]
		t.PartitionData = append(t.PartitionData, protocol.PartitionProduceData{
			Index: int32(i % partitionsPerTopic), Records: protocol.Records{Bytes: batch("v")},
		})
	}
	return m
}

// largeRequests returns requests of several types for n partitions.
func largeRequests(n int) map[string]versioned {
	fetch := protocol.NewFetchRequest()
	fetch.MaxWaitMs, fetch.MinBytes, fetch.MaxBytes = 0, 0, 100<<20
	list, ends := protocol.NewListOffsetsRequest(), protocol.NewOffsetForLeaderEpochRequest()
	for i := range n {
		if i%partitionsPerTopic == 0 {
			fetch.Topics = append(fetch.Topics, protocol.FetchTopic{Topic: topicOfPartition(i)})
			list.Topics = append(list.Topics, protocol.ListOffsetsTopic{Name: topicOfPartition(i)})
			ends.Topics = append(ends.Topics, protocol.OffsetForLeaderTopic{Topic: topicOfPartition(i)})
		}
		f, l, e := protocol.NewFetchPartition(), protocol.NewListOffsetsPartition(), protocol.NewOffsetForLeaderPartition()
		f.Partition, l.PartitionIndex, e.Partition = int32(i%partitionsPerTopic), int32(i%partitionsPerTopic), int32(i%partitionsPerTopic)
		f.PartitionMaxBytes, l.Timestamp, e.LeaderEpoch = 1<<20, -1, 3
		at := i / partitionsPerTopic
		fetch.Topics[at].Partitions = append(fetch.Topics[at].Partitions, f)
		list.Topics[at].Partitions = append(list.Topics[at].Partitions, l)
		ends.Topics[at].Partitions = append(ends.Topics[at].Partitions, e)
	}
	all, dirs, configs := protocol.NewMetadataRequest(), protocol.NewDescribeLogDirsRequest(), protocol.NewDescribeConfigsRequest()
	all.Topics, dirs.Topics = nil, nil
	for i := range min(n, 200) {
		configs.Resources = append(configs.Resources, protocol.DescribeConfigsResource{ResourceType: 2, ResourceName: topicOfPartition(i * partitionsPerTopic)})
	}
	return map[string]versioned{
		"Fetch": {fetch, 11}, "ListOffsets": {list, 7}, "OffsetForLeaderEpoch": {ends, 3}, "Metadata": {all, 9},
		"Produce": {produceToAll(n), 9}, "DescribeLogDirs": {dirs, 4}, "DescribeConfigs": {configs, 4},
	}
}

type versioned struct {
	message protocol.Message
	version int16
}

// A request with very many partitions delays other clients by at most one time slice, and still
// gets a complete response.
func TestOtherClientsAreServedBetweenTimeSlices(t *testing.T) {
	const partitions = 3000
	r := newManyPartitionHarness(t, partitions, largeMemoryConfigs...)
	r.machine.Node.CostBase = time.Millisecond // per step
	large, small := wire.NewPeer(r.client, "n0:9092", "large", 128<<20, nil), r.peer()
	for _, peer := range []*wire.Peer{large, small} { // connect first
		q := r.sendOver(peer, 3, protocol.NewApiVersionsRequest())[0]
		r.waitUntil("a connection", func() bool { return q.done })
	}
	requests := largeRequests(partitions)
	for _, name := range []string{"Produce", "Fetch", "ListOffsets", "OffsetForLeaderEpoch", "Metadata", "DescribeLogDirs"} {
		one := r.sendOver(large, requests[name].version, requests[name].message)[0]
		r.advance(4 * time.Millisecond)
		other := r.sendOver(small, 3, protocol.NewApiVersionsRequest())[0]
		r.waitUntil(name, func() bool { return one.done && other.done })
		if one.err != nil || other.err != nil {
			t.Fatal(name, one.err, other.err)
		}
		if other.at >= one.at {
			t.Errorf("%s: another client's response came %v after it", name, other.at.Sub(one.at))
		}
		if got := countSuccesses(one.response); got != partitions && name != "Metadata" && name != "DescribeLogDirs" || got < partitions {
			t.Errorf("%s: %d partitions are in the response", name, got)
		}
	}
}

// countSuccesses counts the partitions in a response that have no error.
func countSuccesses(m protocol.Message) (n int) {
	count := func(code protocol.Error) {
		if code == protocol.ErrNone {
			n++
		}
	}
	switch m := m.(type) {
	case *protocol.ProduceResponse:
		for _, t := range m.Responses {
			for _, p := range t.PartitionResponses {
				count(p.ErrorCode)
			}
		}
	case *protocol.FetchResponse:
		for _, t := range m.Responses {
			for _, p := range t.Partitions {
				if p.Records.Len() > 0 {
					count(p.ErrorCode)
				}
			}
		}
	case *protocol.ListOffsetsResponse:
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				if p.Offset == 1 {
					count(p.ErrorCode)
				}
			}
		}
	case *protocol.OffsetForLeaderEpochResponse:
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				if p.EndOffset == 1 {
					count(p.ErrorCode)
				}
			}
		}
	case *protocol.DescribeLogDirsResponse:
		for _, t := range m.Results[0].Topics {
			n += len(t.Partitions)
		}
	case *protocol.MetadataResponse:
		for _, t := range m.Topics {
			for _, p := range t.Partitions {
				count(p.ErrorCode)
			}
		}
	}
	return n
}

// A long poll is woken by records in a partition that it has already scanned, even while it is
// still scanning others.
func TestTimeSlicedLongPollMissesNothing(t *testing.T) {
	const partitions = 3000
	r := newManyPartitionHarness(t, partitions)
	r.machine.Node.CostBase = time.Millisecond
	large, small := wire.NewPeer(r.client, "n0:9092", "large", 128<<20, nil), r.peer()
	offset := int64(0)
	for delay := range 15 { // a peer holds at most 16 unreleased responses
		fetch := largeRequests(partitions)["Fetch"].message.(*protocol.FetchRequest)
		fetch.MaxWaitMs, fetch.MinBytes = 30_000, 1
		fetch.Topics[0].Partitions[0].FetchOffset = offset
		begun := r.machine.Kernel.Now()
		one := r.sendOver(large, 11, fetch)[0]
		r.advance(time.Duration(delay) * time.Millisecond)
		r.sendOver(small, 9, produce(topicOfPartition(0), 1, batch("v"), 9))
		r.waitUntil("the response", func() bool { return one.done })
		if took := one.at.Sub(begun); one.err != nil || took > time.Second {
			t.Errorf("produced after %d ms: responded after %v, %v", delay, took, one.err)
		}
		if countSuccesses(one.response) != 1 {
			t.Errorf("produced after %d ms: %d partitions have records", delay, countSuccesses(one.response))
		}
		offset++
	}
}

// BenchmarkTurns measures the duration of loop steps (`just turns`). It excludes decoding and
// encoding, which the simulator runs in a step but production runs off the loop.
func BenchmarkTurns(b *testing.B) {
	n := *benchPartitions
	r := newManyPartitionHarness(b, n)
	var begun time.Time
	var took []time.Duration
	apart := false
	r.machine.Kernel.Trace = func(e kernel.Event, _ task.Input) {
		if int(e.Node) == r.machine.Node.ID {
			apart = apart || e.Kind == kernel.KindBytes || e.Kind == kernel.KindWork
			if begun.IsZero() {
				begun = time.Now()
			}
		}
	}
	r.machine.Node.Loop().AtStepEnd(func() {
		if d := time.Since(begun); !apart && d > 20*time.Microsecond {
			took = append(took, d)
		}
		begun, apart = time.Time{}, false
	})
	requests := largeRequests(n)
	for _, name := range []string{"Produce", "Fetch", "Metadata", "ListOffsets", "OffsetForLeaderEpoch", "DescribeLogDirs", "DescribeConfigs"} {
		if n > 19_000 && (name == "ListOffsets" || name == "OffsetForLeaderEpoch") {
			continue // above the request's element limit
		}
		took = nil
		for range 5 {
			q := r.sendOver(wire.NewPeer(r.client, "n0:9092", "test", 128<<20, nil), requests[name].version, requests[name].message)[0]
			r.waitUntil(name, func() bool { return q.done })
			if q.err != nil {
				b.Fatal(name, q.err)
			}
			r.advance(100 * time.Millisecond)
		}
		if slices.Sort(took); len(took) > 0 {
			b.Logf("%-20s of %6d: %4d steps, p50 %v, p95 %v, max %v",
				name, n, len(took)/5, took[len(took)/2], took[len(took)*95/100], took[len(took)-1])
		}
	}
}
