package api_test

import (
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/wire"
)

// publishWide creates a topic with the given number of partitions, which this broker leads.
func (r *harness) publishWide(name string, partitions int, replicas ...int32) {
	records := topic(name, 1, replicas, replicas)
	for id := 1; id < partitions; id++ {
		p := *records[1].Message.(*protocol.PartitionRecord)
		p.PartitionId = int32(id)
		records = append(records, protocol.Record{Message: &p})
	}
	r.publish(records...)
	r.advance(time.Second)
}

// appendTo appends a batch directly to a partition, and lets it commit.
func (r *harness) appendTo(name string, partition int, p []byte) {
	r.t.Helper()
	r.appendCopies(name, partition, p, 1)
}

func (r *harness) appendCopies(name string, partition int, p []byte, copies int) {
	r.t.Helper()
	h, err := record.Check(p)
	r.onLoop(func() {
		for ; copies > 0 && err == nil; copies-- {
			_, err = r.broker.Replicas().Find(idOf(name), int32(partition)).Append(p, h, replica.AcksAll)
		}
	})
	if err != nil {
		r.t.Fatal(err)
	}
	r.advance(10 * time.Millisecond)
}

// wideFetch returns a long poll for the first partitions of a topic, from offset 0.
func wideFetch(name string, partitions, minBytes int) *protocol.FetchRequest {
	m := fetch(name, 0, 12)
	m.MinBytes, m.MaxWaitMs = int32(minBytes), 50_000
	m.Topics[0].Partitions = slices.Repeat(m.Topics[0].Partitions, partitions)
	for i := range partitions {
		m.Topics[0].Partitions[i].Partition = int32(i)
	}
	return m
}

// inSession opens a session for the request's partitions, and returns the incremental request.
func (r *harness) inSession(m *protocol.FetchRequest) *protocol.FetchRequest {
	full, next := *m, *m
	full.SessionEpoch, full.MaxWaitMs = 0, 0
	next.SessionId, next.SessionEpoch, next.Topics = r.request(&full, 12).(*protocol.FetchResponse).SessionId, 1, nil
	if next.SessionId == 0 {
		r.t.Fatal("the broker created no session")
	}
	return &next
}

// workCost is what the broker spends on a piece of work.
type workCost struct{ partitionChecks, allocatedBytes int }

// medianCost returns the median cost of nine calls. Each check of a partition by a fetch calls the
// authorizer, and each batch that it reads from its own commit allocates a part.
func (r *harness) medianCost(work func()) workCost {
	var checks, allocated []int
	for i := range 9 {
		checks = append(checks, 0)
		r.authorizer = func(*wire.Request, api.Action) bool { checks[i]++; return true }
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		work()
		runtime.ReadMemStats(&after)
		allocated = append(allocated, int(after.TotalAlloc-before.TotalAlloc))
	}
	r.authorizer = nil
	slices.Sort(checks)
	slices.Sort(allocated)
	return workCost{checks[4], allocated[4]}
}

// checkAppendCost fails the test if an append beside the parked fetch checks another partition, or
// allocates more as the fetch's records accumulate. It makes 418 appends.
func (r *harness) checkAppendCost(name string, partitions int, parked *call) {
	r.t.Helper()
	next := 0
	appendOne := func() { r.appendTo(name, next%partitions, batch("x")); next++ }
	early := r.medianCost(appendOne)
	for range 400 {
		appendOne()
	}
	late := r.medianCost(appendOne)
	if late.partitionChecks > 1 || late.allocatedBytes > early.allocatedBytes+2000 {
		r.t.Errorf("cost of an append: got %+v after 400 appends and %+v before, want one check and no growth", late, early)
	}
	if parked.done {
		r.t.Fatal("the fetch completed before it had MinBytes")
	}
}

func fetchedBytes(q *call) (bytes int) {
	for _, topic := range q.response.(*protocol.FetchResponse).Responses {
		for _, row := range topic.Partitions {
			bytes += row.Records.Len()
		}
	}
	return bytes
}

func openTransaction(producer int64, sequence int32) []byte {
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(producer, 0, sequence)
	b.Append(1000, nil, []byte("x"))
	return b.Finish(0)
}

func TestAnAppendCostsAParkedFetchConstantWork(t *testing.T) {
	for _, kind := range []string{"consumer", "read_committed", "follower"} {
		for _, partitions := range []int{1, 20, 300} { // 300 are time-sliced
			for _, hasSession := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%d partitions/session=%t", kind, partitions, hasSession), func(t *testing.T) {
					r, size := newScriptedHarness(t, largeMemoryConfigs...), len(batch("x"))
					m, replicas := wideFetch("wide", partitions, 420*size), []int32{1}
					switch kind {
					case "read_committed":
						m.IsolationLevel = 1
					case "follower":
						m.ReplicaId, replicas = 2, []int32{1, 2}
					}
					if r.publishWide("wide", partitions, replicas...); hasSession {
						m = r.inSession(m)
					}
					parked := r.send(m, 12)
					r.advance(10 * time.Millisecond)
					r.checkAppendCost("wide", partitions, parked)
					if r.appendTo("wide", 0, batch("x")); parked.done {
						t.Fatal("the fetch completed one batch before it had MinBytes")
					}
					if r.appendTo("wide", partitions-1, batch("x")); !parked.done || fetchedBytes(parked) != 420*size {
						t.Errorf("fetch with MinBytes available: completed=%t, want a response with exactly those", parked.done)
					}
				})
			}
		}
	}
}

// The appends behind an open transaction wake a read_committed fetch, which cannot see them yet.
func TestAnAppendBehindAnOpenTransactionCostsConstantWork(t *testing.T) {
	r := newScriptedHarness(t, largeMemoryConfigs...)
	r.publishWide("wide", 20, 1)
	r.appendTxnBatch("led", openTransaction(7, 0)) // enables the transaction format
	for i := range 20 {
		r.appendTo("wide", i, openTransaction(7, 0))
	}
	m := wideFetch("wide", 20, 1)
	m.IsolationLevel = 1
	parked := r.send(m, 12)
	r.checkAppendCost("wide", 20, parked)
	if r.appendTo("wide", 3, record.AppendMarker(nil, record.Marker{}, 7, 0, 1000)); !parked.done {
		t.Fatal("the end of the transaction did not complete the fetch")
	}
	if got := parked.response.(*protocol.FetchResponse).Responses[0].Partitions[3].AbortedTransactions; len(got) != 1 {
		t.Errorf("aborted transactions: got %v, want one", got)
	}
}

// A partition whose first batch exceeds its size limit adds nothing while an earlier one has records.
func TestAnAppendToAFullPartitionCostsConstantWork(t *testing.T) {
	for _, partitionMaxBytes := range []int32{0, 10} {
		r := newScriptedHarness(t, largeMemoryConfigs...)
		m := wideFetch("small", 1, 1<<20)
		m.Topics = append(m.Topics, fetch("led", 0, 12).Topics...)
		m.Topics[1].Partitions[0].PartitionMaxBytes = partitionMaxBytes
		r.appendTo("small", 0, batch("x"))
		r.checkAppendCost("led", 1, r.send(m, 12))
	}
}

// A parked fetch completes at the first append after which a new, equal fetch would not wait.
func TestAParkedFetchCompletesWhenANewOneWould(t *testing.T) {
	r := newScriptedHarness(t, largeMemoryConfigs...)
	r.appendTxnBatch("led", openTransaction(7, 0)) // enables the transaction format
	for seed := range uint64(60) {
		random, name := rand.New(rand.NewPCG(seed, 0)), fmt.Sprint("topic-", seed)
		partitions, hasSession := 1+random.IntN(4), random.IntN(3) == 0
		r.publishWide(name, partitions, 1)
		m := wideFetch(name, partitions, 500+random.IntN(4000))
		m.IsolationLevel = int8(random.IntN(2))
		for i := range partitions {
			m.Topics[0].Partitions[i].PartitionMaxBytes = 400 + random.Int32N(4000)
			if !hasSession && random.IntN(4) == 0 { // the effect depends on the order, which a session changes
				m.Topics[0].Partitions[i].PartitionMaxBytes, m.MaxBytes = random.Int32N(3)*100, 500+random.Int32N(3000)
			}
		}
		probe := *m
		if probe.MaxWaitMs = 20; hasSession {
			m = r.inSession(m)
		}
		parked, sequences, isOpen := r.send(m, 12), make([]int32, partitions), make([]bool, partitions)
		for step := 0; !parked.done && step < 100; step++ {
			switch i := random.IntN(partitions); {
			case isOpen[i] && random.IntN(3) == 0:
				r.appendTo(name, i, record.AppendMarker(nil, record.Marker{Committed: true}, 7, 0, 1000))
				isOpen[i] = false
			case random.IntN(8) == 0:
				r.appendTo(name, i, openTransaction(7, sequences[i]))
				sequences[i], isOpen[i] = sequences[i]+1, true
			default:
				r.appendTo(name, i, batch(strings.Repeat("x", random.IntN(200))))
			}
			fresh := r.send(&probe, 12)
			if r.advance(10 * time.Millisecond); fresh.done != parked.done {
				t.Fatalf("seed %d, step %d: parked fetch completed: got %t, want %t", seed, step, parked.done, fresh.done)
			}
		}
	}
}

func TestAFetchWithATallyCompletesOnErrorsAndAtItsDeadline(t *testing.T) {
	change := protocol.NewPartitionChangeRecord()
	change.PartitionId, change.TopicId, change.Leader = 0, idOf("small"), 2
	for _, c := range []struct {
		name  string
		event func(*harness)
		want  protocol.Error
	}{
		{"deadline", func(r *harness) { r.advance(50 * time.Second) }, protocol.ErrNone},
		{"new leader", func(r *harness) { r.publish(protocol.Record{Message: change, Version: 1}) }, protocol.ErrNotLeaderOrFollower},
		{"deleted topic", func(r *harness) {
			r.publish(protocol.Record{Message: &protocol.RemoveTopicRecord{TopicId: idOf("small")}})
		}, protocol.ErrUnknownTopicOrPartition},
		{"deleted records", func(r *harness) {
			r.request(&protocol.DeleteRecordsRequest{TimeoutMs: 1000, Topics: []protocol.DeleteRecordsTopic{
				{Name: "small", Partitions: []protocol.DeleteRecordsPartition{{Offset: 1}}},
			}}, 2)
		}, protocol.ErrOffsetOutOfRange},
		{"access revoked, and an append to another topic", func(r *harness) {
			r.authorizer = func(_ *wire.Request, action api.Action) bool { return action.Name != "small" }
			r.publishWide("unrelated", 1, 1) // stands for the ACL record
			r.appendTo("led", 0, batch("x"))
		}, protocol.ErrTopicAuthorizationFailed},
	} {
		for _, hasSession := range []bool{false, true} {
			r, m := newScriptedHarness(t), wideFetch("small", 1, 1<<20)
			if m.Topics = append(m.Topics, fetch("led", 0, 12).Topics...); hasSession {
				m = r.inSession(m)
			}
			parked := r.send(m, 12)
			for range 5 {
				r.appendTo("small", 0, batch("x"))
			}
			c.event(r)
			if r.advance(10 * time.Millisecond); !parked.done || parked.err != nil {
				t.Errorf("%s, session=%t: the fetch did not complete (%v)", c.name, hasSession, parked.err)
			} else if got := firstFetchResult(parked.response).ErrorCode; got != c.want {
				t.Errorf("%s, session=%t: got %s, want %s", c.name, hasSession, got.Name(), c.want.Name())
			}
		}
	}
}
