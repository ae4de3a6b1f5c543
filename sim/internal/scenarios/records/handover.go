package records

// The handover scenario acts as Apache Kafka on the data directory of a stopped broker (rule K1).
// The broker that then takes over the directory cannot use its journal. It must recover records,
// log start offsets, epochs, producer state and aborted transactions from Kafka's files.

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

const cleanShutdownFile = "data/.kafka_cleanshutdown"

// playHandover fills logs with every kind of content and hands them over repeatedly.
func playHandover(r *scenario.Run) {
	w := newHarness(r)
	for _, name := range []string{"kept", "with-dash.1"} {
		w.createTopic(name, w.Between(1, 2), "internal.segment.bytes", itoa(scenario.Pick(w, 300, maxSmallBatchBytes, 6000)),
			"index.interval.bytes", scenario.Pick(w, "0", "300", "4096"), "message.timestamp.type", scenario.Pick(w, "CreateTime", "CreateTime", "LogAppendTime"))
	}
	busy := w.randomPartition()
	for range 3 {
		for range scenario.Pick(w, 0, 4, 20, 30) {
			p := scenario.Pick(w, busy, w.randomPartition())
			w.runRandomAction(
				action{8, func() { w.write(p, w.nextBatch(p)) }},
				action{6, func() { w.writeIdempotent(p) }},
				action{12, func() { w.stepTransaction(busy) }},
				action{2, w.deleteRecords},
			)
		}
		if w.handOver(); w.OneIn(3) {
			w.DiscardState(1)
		}
		for _, p := range w.partitions() {
			w.resendLastBatch(p)
			w.checkListOffsets()
			w.checkEpochEnds()
		}
		w.checkAll()
	}
}

// partitionSnapshot is the broker's state of a partition before it stopped.
type partitionSnapshot struct {
	*partition
	epochs    []epochStart
	producers []protocol.ProducerState
}

// handOver stops the only broker, checks its files, modifies them as Kafka might, and restarts the
// broker.
func (w *harness) handOver() {
	var all []partitionSnapshot
	for _, p := range w.partitions() {
		all = append(all, partitionSnapshot{p, w.epochStarts(p), ops.ActiveProducers(w.Run, p.name, p.index)})
	}
	w.Step("stop the broker and check its files")
	w.checkMetaVersion("version=2")
	w.Stop(1)
	w.checkMetaVersion("version=1")
	crashed := w.OneIn(2)
	for _, l := range all {
		w.checkFiles(l)
	}
	w.Step("start on the data directory that Kafka left (crashed: %t)", crashed)
	if crashed {
		w.Disk(1).Remove(cleanShutdownFile)
	} else {
		w.Disk(1).Rewrite(cleanShutdownFile, func(p []byte) []byte { return append(p[:bytes.LastIndexByte(p, ',')], '}') }) // remove the broker's signature
	}
	for _, l := range all {
		w.modifyAsKafka(l, crashed)
	}
	w.Start(1)
	w.Calm()
	for _, l := range all {
		w.checkProducers(l, crashed)
	}
}

// checkProducers compares the producer state with that before the stop. After a crash it is rebuilt
// from the remaining batches.
func (w *harness) checkProducers(l partitionSnapshot, crashed bool) {
	if crashed && (l.start > 0 || l.compacted) {
		// A producer with only a marker left in the log has lost its sequence number and needs a
		// new producer epoch.
		for i := range l.producerSlots {
			if x := &l.producerSlots[i]; x.transactionalID != "" && x.openTxn == nil {
				x.next = nil
			}
		}
		return
	}
	got := ops.ActiveProducers(w.Run, l.partition.name, l.partition.index)
	for i := 0; crashed && i < min(len(got), len(l.producers)); i++ {
		// a snapshot has a single timestamp for the last batch and the last marker
		got[i].LastTimestamp = l.producers[i].LastTimestamp
	}
	scenario.Same(w.Run, "the producers of "+l.String(), got, l.producers)
}

func (w *harness) checkMetaVersion(version string) {
	if lines := strings.Fields(string(w.readFile("data/meta.properties"))); !slices.Contains(lines, version) {
		w.Wrong("meta.properties: got %v, want %s", lines, version)
	}
}

// modifyAsKafka may delete an index, which startup must tolerate. If Kafka crashed, it may also
// have appended a batch and part of another.
func (w *harness) modifyAsKafka(l partitionSnapshot, crashed bool) {
	bases := w.segmentBases(l.partition)
	if w.OneIn(4) {
		w.Disk(1).Remove(l.segmentPath(scenario.Pick(w, bases...), scenario.Pick(w, "index", "timeindex")))
		l.lacksIndex = true
	}
	if !crashed {
		return
	}
	b, tail := w.nextBatch(l.partition), []byte(nil)
	b.LeaderEpoch = l.epochs[len(l.epochs)-1].epoch
	stored := func() []byte {
		p := b.Bytes()
		binary.BigEndian.PutUint64(p, uint64(l.end))
		binary.BigEndian.PutUint32(p[leaderEpochPos:], uint32(b.LeaderEpoch))
		return p
	}
	if b.Size = len(b.Bytes()); w.OneIn(2) && !l.shouldRoll(int64(b.Size), maxTimestampOf(b)) {
		tail = stored()
		l.appendBatch(*b)
	}
	if w.OneIn(2) {
		tail = append(tail, stored()[:w.Below(b.Size)]...)
	}
	w.Disk(1).Rewrite(l.segmentPath(bases[len(bases)-1], "log"), func(p []byte) []byte { return append(p, tail...) })
}
