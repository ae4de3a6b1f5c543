package records

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// A broker with a small journal crashes again and again, each time at a disk operation that recovery
// must cope with. Idempotent producers retry, so the log must have exactly their batches. Finally a
// recent journal commit is corrupted, which may take offsets offline but must not shorten a log.

const (
	crashTopic = "crashing"
	// crashWindow is how long a targeted crash waits for its disk operation.
	crashWindow = 500 * time.Millisecond
	// maxCrashDelay exceeds the time from then until a second crash, after a slow operation.
	maxCrashDelay = 6 * time.Second
)

func crashesSetup(d *scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 1}.With("journal.max.bytes", "1048576", "journal.segment.bytes", "65536",
		"journal.checkpoint.bytes", scenario.Pick(d, "16384", "65536"), "journal.commit.max.bytes", "32768", "message.max.bytes", "16384")
}

// crashWriter is the idempotent producer of one partition. Each batch has one record.
type crashWriter struct {
	*scenario.Run
	index    int32
	producer scenario.Producer
	values   []string // acknowledged
}

func playCrashes(r *scenario.Run) {
	partitions := r.Between(1, 3)
	r.MakeTopic(crashTopic, int32(partitions), "internal.segment.bytes", scenario.Pick(r, "32768", "1048576"))
	var writers []*crashWriter
	for index := range int32(partitions) {
		writers = append(writers, &crashWriter{Run: r, index: index, producer: ops.NewProducer(r, "")})
	}
	for _, target := range scenario.Shuffled(r, plan.CrashTargets())[:5] {
		r.Step("crash at %s", target.Name)
		crash := &nemesis.CrashAtOperation{Header: nemesis.Header{Broker: 1}, Operation: target.Name, Timeout: crashWindow}
		crash.SetInstant(uint64(r.Below(nemesis.NumInstants)))
		crash.Down, crash.CutsPower = time.Millisecond, r.OneIn(2)
		r.Inject(nemesis.Encode(crash))
		for range r.Between(4, 12) {
			scenario.Pick(r, writers...).writeBurst()
		}
		r.Sleep(maxCrashDelay)
		r.Calm()
	}
	for _, w := range writers {
		w.writeBurst()
		w.checkLog()
	}
	corruptRecentCommit(r, writers)
}

// writeBurst pipelines up to five batches, and sends them all again until they are acknowledged.
func (w *crashWriter) writeBurst() {
	first := len(w.values)
	var requests []*protocol.ProduceRequest
	for i := range w.Between(1, 5) {
		value := fmt.Sprint(first+i, strings.Repeat(".", w.Below(1<<w.Between(8, 13))))
		b, producer := w.Values(value), w.producer
		b.Producer, producer.Sequence = &producer, int32(first+i)
		w.values, requests = append(w.values, value), append(requests, w.ProduceRequest(crashTopic, w.index, b.Bytes()))
	}
	for !w.trySend(requests, int64(first)) {
		w.Calm()
	}
}

// trySend reports whether all requests were acknowledged before the process ended.
func (w *crashWriter) trySend(requests []*protocol.ProduceRequest, first int64) bool {
	if !w.IsServing(1) {
		return false
	}
	process, conn := w.Process(1), w.Connect(1, scenario.Identity{})
	defer conn.Close()
	var all []*scenario.Sent
	for _, request := range requests {
		all = append(all, conn.Send(request, scenario.Latest))
	}
	for i, sent := range all {
		w.Within(scenario.RecoveryTimeout, func() string { // a power loss does not end the connection
			if sent.Ended == 0 && w.Process(1) == process {
				return "no response to Produce"
			}
			return ""
		})
		if w.Process(1) != process {
			return false
		}
		response := scenario.Await[*protocol.ProduceResponse](sent)
		w.Expect(response)
		scenario.Same(w.Run, "base offset", response.Responses[0].PartitionResponses[0].BaseOffset, first+int64(i))
	}
	return true
}

func (w *crashWriter) checkLog() {
	records := w.Read(crashTopic, w.index, 0, false)
	scenario.Same(w.Run, "number of records", len(records), len(w.values))
	for i, one := range records {
		if string(one.Value) != w.values[i] {
			w.Wrong("%s-%d: offset %d has another value than was acknowledged", crashTopic, w.index, i)
		}
	}
}

// corruptRecentCommit corrupts one of the last journal commits. The run ends if the broker refuses
// to start, which the simulator checks.
func corruptRecentCommit(r *scenario.Run, writers []*crashWriter) {
	rots, process := plan.BitRotKinds(), r.Process(1)
	for range 2 {
		scenario.Pick(r, writers...).writeBurst()
	}
	r.Step("corrupt a recent journal commit")
	r.Inject(nemesis.Encode(&nemesis.CorruptCommit{
		Header: nemesis.Header{Broker: 1}, Rot: scenario.Pick(r, rots[:]...), Back: r.Between(1, 4),
		Restart: nemesis.Restart{Down: time.Millisecond, CutsPower: r.OneIn(2)},
	}))
	if r.Sleep(maxCrashDelay); r.Process(1) == process {
		return // the journal had too few commits
	}
	r.Calm()
	for _, w := range writers {
		request := protocoltest.ListOffsets(crashTopic, w.index, scenario.End)
		response := scenario.Call[*protocol.ListOffsetsResponse](r.Connect(1, scenario.Identity{}), request, scenario.Latest)
		r.Expect(response)
		scenario.Same(r, "latest offset after the corruption", response.Topics[0].Partitions[0].Offset, int64(len(w.values)))
	}
}
