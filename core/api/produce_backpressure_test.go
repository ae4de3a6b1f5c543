package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// floodResult is the outcome of one request sent by flood.
type floodResult struct {
	done bool
	err  error
	row  protocol.PartitionProduceResponse
}

// flood pipelines n large batches on one connection, each with the given timeout.
func (r *harness) flood(n int, timeout time.Duration) []*floodResult {
	var all []*floodResult
	for range n {
		all = append(all, &floodResult{})
	}
	r.clientMachine.Do(func() {
		peer := wire.NewPeer(r.client, "n0:9092", "test", 8<<20, nil)
		for i, q := range all {
			m := produce("led", -1, batch(fmt.Sprintf("%d %s", i, strings.Repeat("x", 12_000))), 12)
			m.TimeoutMs = int32(timeout.Milliseconds())
			peer.Send(m, 12, time.Hour).Then(func(reply *wire.Reply, err error) {
				q.done, q.err = true, err
				if err == nil {
					q.row = reply.Message.(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]
					q.row.ErrorMessage.Value = strings.Clone(q.row.ErrorMessage.Value)
					reply.Release()
				}
			})
		}
	})
	return all
}

// A producer that outpaces writeback to the partition logs is slowed down without errors, and its
// order is preserved.
func TestAFullJournalHoldsProducersBack(t *testing.T) {
	for _, times := range []string{"CreateTime", "LogAppendTime"} {
		t.Run(times, func(t *testing.T) { testHeldBack(t, times) })
	}
}

func testHeldBack(t *testing.T, times string) {
	r := newScriptedHarness(t, "journal.max.bytes", "1048576", "journal.checkpoint.bytes", "65536", "log.message.timestamp.type", times)
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(time.Hour), 20)
	all := r.flood(300, time.Minute)
	busy := false
	r.waitUntil("the last response", func() bool {
		r.onLoop(func() { busy = busy || r.broker.Directory().BytesUsed() > 900_000 })
		return all[len(all)-1].done
	})
	if !busy {
		t.Error("the journal was never full")
	}
	for i, q := range all {
		if row := q.row; q.err != nil || row.ErrorCode != protocol.ErrNone || row.BaseOffset != int64(i) {
			t.Fatalf("batch %d: offset %d, %q %s", i, row.BaseOffset, row.ErrorCode, row.ErrorMessage.Value)
		}
	}
	r.machine.Disk.SlowDown(0, 1)
	for i, value := range r.values("led", 0) {
		if !strings.HasPrefix(value, fmt.Sprintf("%d ", i)) {
			t.Fatalf("offset %d holds %.10q", i, value)
		}
	}
}

// Time-sliced requests that also wait for journal space are appended exactly once and in connection
// order, even with smaller requests in between.
func TestHeldRequestsThatTakeTurnsKeepTheirOrder(t *testing.T) {
	const partitions, clients, requests = 600, 3, 12
	r := newManyPartitionHarness(t, partitions, "journal.max.bytes", "1048576", "journal.checkpoint.bytes", "65536")
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(time.Hour), 6)
	r.machine.Node.CostBase = 100 * time.Microsecond // per step, so that events can occur between time slices
	var all []*call
	for client := range clients {
		var messages []protocol.Message
		for n := range requests {
			m := produceToAll(partitions)
			if n%3 == client {
				m = produceToAll(5)
			}
			for i := range m.TopicData[0].PartitionData {
				m.TopicData[0].PartitionData[i].Records.Bytes = batch(fmt.Sprintf("%d %02d %s", client, n, strings.Repeat("x", 60)))
			}
			messages = append(messages, m)
		}
		all = append(all, r.sendOver(wire.NewPeer(r.client, "n0:9092", "test", 8<<20, nil), 9, messages...)...)
	}
	busy := false
	r.waitUntil("the last response", func() bool {
		r.onLoop(func() { busy = busy || r.broker.Directory().BytesUsed() > 900_000 })
		return !slices.ContainsFunc(all, func(q *call) bool { return !q.done })
	})
	if !busy {
		t.Error("the journal was never full")
	}
	for _, q := range all {
		if q.err != nil {
			t.Fatal(q.err)
		}
	}
	r.machine.Disk.SlowDown(0, 1)
	for _, partition := range []int32{0, 4, 255, 256, 599} {
		var last [clients]string
		got := r.valuesIn(topicOfPartition(0), partition)
		for at, value := range got {
			client := int(value[0] - '0')
			if value <= last[client] {
				t.Fatalf("partition %d, offset %d: %.4q comes after %.4q", partition, at, value, last[client])
			}
			last[client] = value
		}
		if want := clients * requests; partition < 5 && len(got) != want {
			t.Errorf("partition %d: %d records, want %d", partition, len(got), want)
		}
	}
}

// A request that times out under backpressure gets an error with the reason, and none of it is
// appended.
func TestRequestHeldTooLongIsRejectedWhole(t *testing.T) {
	r := newScriptedHarness(t, "journal.max.bytes", "1048576", "journal.checkpoint.bytes", "65536")
	r.machine.Disk.SlowDown(r.machine.Kernel.Now().Add(time.Hour), 400)
	all := r.flood(200, 2*time.Second)
	r.waitUntil("the last response", func() bool { return all[len(all)-1].done })
	taken, rejected := map[string]bool{}, 0
	for i, q := range all {
		switch row := q.row; row.ErrorCode {
		case protocol.ErrNone, protocol.ErrRequestTimedOut:
			taken[fmt.Sprint(i)] = true
		case protocol.ErrKafkaStorageError:
			rejected++
			if reason := row.ErrorMessage.Value; !strings.Contains(reason, "journal") {
				t.Fatalf("batch %d: %s", i, reason)
			}
		default:
			t.Fatalf("batch %d: %s", i, row.ErrorCode)
		}
	}
	if rejected == 0 || len(taken) == 0 {
		t.Fatalf("%d accepted, %d rejected", len(taken), rejected)
	}
	r.machine.Disk.SlowDown(0, 1)
	r.advance(10 * time.Second)
	for _, value := range r.values("led", 0) {
		if n, _, _ := strings.Cut(value, " "); !taken[n] {
			t.Errorf("batch %s was rejected but is in the log", n)
		}
	}
	if row := r.request(produce("led", -1, batch("x"), 12), 12).(*protocol.ProduceResponse).Responses[0].PartitionResponses[0]; row.ErrorCode != protocol.ErrNone {
		t.Errorf("produce did not resume: %s", row.ErrorMessage.Value)
	}
}
