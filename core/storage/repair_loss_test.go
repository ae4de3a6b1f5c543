package storage

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// acceptLosses accepts all pending losses of replica 0, until it is whole.
func (r *harness) acceptLosses(donors []Donor) (lost corrupt.Ranges, err error) {
	for range 3 {
		if err = r.scrubAndRepair(0, donors); err == nil {
			break
		}
		for _, loss := range r.directory.PendingLosses(r.replica(0)) {
			r.directory.AcceptLoss(r.replica(0), loss)
			lost = append(lost, corrupt.Range{Base: loss.Base, End: loss.End})
		}
	}
	return lost, err
}

// drawTransactions returns interleaved transactions with one offset per batch, and a large last batch.
func drawTransactions(t *rapid.T) (batches [][]byte) {
	var sequences [3]int32
	for i := range record.Offset(rapid.IntRange(1, 25).Draw(t, "batches")) {
		producer := rapid.Int64Range(0, 2).Draw(t, "producer")
		p := newMarker(producer, rapid.Bool().Draw(t, "commits"))
		if rapid.IntRange(0, 4).Draw(t, "kind") < 3 {
			b := record.NewBuilder(nil, record.TransactionalBatch, 0)
			b.SetProducer(producer, 0, sequences[producer])
			b.Append(1, []byte("k"), []byte("v"))
			p = b.Finish(0)
			sequences[producer]++
		}
		h := mustParseHeader(p)
		h.BaseOffset, h.LeaderEpoch = i, 0
		batches = append(batches, h.Append(nil, p[record.HeaderBytes:]))
	}
	return append(batches, newBatch(record.Offset(len(batches)), 1, 0, string(make([]byte, 5000))))
}

// Consumers rely on the list of aborted transactions, and new replicas on the markers alone.
func TestAcceptedLossKeepsTheOutcomesOfTransactions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newHarness(rapid.Uint64().Draw(t, "seed"), simdisk.Adversarial)
		defer r.kernel.End()
		r.mustOpen()
		c := defaultConfig()
		c.SegmentBytes = rapid.SampledFrom([]int{500, 50000}).Draw(t, "segment bytes")
		r.addReplica(0, c, drawTransactions(t))
		read := func() (visible []record.Offset, outcomes map[record.Offset]txnOutcome) {
			var err error
			r.runTask(func(s *task.Task) {
				r.replica(0).AdvanceHighWatermark(r.replica(0).End())
				visible, err = readCommitted(s, r.replica(0))
				outcomes = readOutcomes(s, r.replica(0))
			})
			if err != nil {
				t.Fatal(err)
			}
			return visible, outcomes
		}
		wantVisible, wantOutcomes := read()
		r.crash(simdisk.PowerLoss)
		for range rapid.IntRange(1, 4).Draw(t, "faults") {
			r.damage(t, r.replica(0))
		}
		r.mustOpen()
		lost, err := r.acceptLosses(nil)
		if err != nil {
			t.Fatalf("repair after the loss was accepted: %v", err)
		}
		r.checkpoint()
		r.reopen()
		visible, outcomes := read()
		isLost := func(at record.Offset) bool { return lost.At(at) != nil }
		if want := slices.DeleteFunc(wantVisible, isLost); !slices.Equal(visible, want) {
			t.Fatalf("committed offsets: got %d, want %d", visible, want)
		}
		for at, want := range wantOutcomes {
			if got, ok := outcomes[at]; !isLost(at) && (!ok || got != want) {
				t.Fatalf("outcome of offset %d after losing %v: got %v, want %v", at, lost, got, want)
			}
		}
	})
}

func TestLossIsOfferedOnlyAfterAllDonorsRespond(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), numberedBatches(3, 5000, 0))
	r.crash(simdisk.PowerLoss)
	r.machine.Flip(firstFile, 100)
	r.mustOpen()
	down := []Donor{func(*task.Task, []byte) ([]byte, error) { return nil, errors.New("down") }}
	if lost, _ := r.acceptLosses(down); len(lost) > 0 {
		t.Fatalf("pending losses while a donor is down: got %v, want none", lost)
	}
	_ = r.scrubAndRepair(0, nil)
	if got := fmt.Sprint(r.replica(0).CorruptRanges()); got != "[[0 1]]" {
		t.Fatalf("offline ranges without consent: got %s, want [[0 1]]", got)
	}
	if lost, err := r.acceptLosses(nil); len(lost) != 1 || err != nil {
		t.Errorf("got the losses %v and %v, want one and no error", lost, err)
	}
}

// repairFromOthers is scrubAndRepair with all other replicas as donors.
func (r *harness) repairFromOthers(id int32) error {
	var donors []Donor
	for _, l := range r.replicas() {
		if l.Partition != id {
			donors = append(donors, r.donors(new(int), l.Partition)...)
		}
	}
	return r.scrubAndRepair(id, donors)
}

// damageOffset flips a bit in the batch that contains the offset.
func (r *harness) damageOffset(l *Log, offset record.Offset) {
	path, at := l.dir.segmentPath(l.segments.containing(offset)), 0
	for p, _ := r.machine.Bytes(path); ; {
		h := mustParseHeader(p[at:])
		at += h.Length
		if h.EndOffset() > offset {
			r.machine.Flip(path, int64(at-1))
			return
		}
	}
}

func (r *harness) reopenWith(c LogConfig) {
	r.reopen()
	for _, l := range r.replicas() {
		r.step(func() {
			l.Configure(c)
			l.AdvanceHighWatermark(l.End())
		})
	}
}

// committedTable returns the offset of each key's value for a read_committed consumer. It also checks
// the outcomes of the transactions that are left.
func (m *compactedReplicas) committedTable(l *Log) map[string]record.Offset {
	var visible []record.Offset
	var outcomes map[record.Offset]txnOutcome
	var err error
	m.runTask(func(t *task.Task) {
		visible, err = readCommitted(t, l)
		outcomes = readOutcomes(t, l)
	})
	if err != nil {
		m.t.Fatal(err)
	}
	for at, got := range outcomes {
		if got != m.outcome(at) {
			m.t.Fatalf("%s: outcome of offset %d by the markers: got %v, want %v", l.Name, at, got, m.outcome(at))
		}
	}
	table := map[string]record.Offset{}
	for _, at := range visible {
		if m.outcome(at) != outcomeCommitted {
			m.t.Fatalf("%s: offset %d is visible, and was not committed", l.Name, at)
		}
		table[m.record(at).key] = at
	}
	maps.DeleteFunc(table, func(_ string, at record.Offset) bool { return m.record(at).value == "" })
	return table
}

// Two or three replicas have compacted tombstones and transactions differently. One offset is corrupt
// on all of them, and others on some. Only one replica learns of the operator's consent.
func TestReplicasAgreeAfterALoss(t *testing.T) {
	sample.Checks(t, 15)
	losses := 0
	rapid.Check(t, func(t *rapid.T) {
		m, ids := newCompactedPair(t), []int32{0, 1}
		if rapid.Bool().Draw(t, "has three replicas") {
			m.addReplica(2, m.config, nil)
			ids = append(ids, 2)
		}
		for range 4 {
			m.growAndCompact(rapid.SampledFrom(ids).Draw(t, "replica that compacts"))
		}
		before := m.committedTable(m.log())
		offset := record.Offset(rapid.Int64Range(0, int64(m.log().End())-1).Draw(t, "offset"))
		for _, l := range m.replicas() {
			m.damageOffset(l, offset)
			if rapid.Bool().Draw(t, "has more damage") {
				m.damage(t, l)
			}
		}
		m.reopenWith(m.config)
		ids = rapid.Permutation(ids).Draw(t, "order")
		for _, id := range ids {
			_ = m.repairFromOthers(id)
		}
		// A replica that can gain nothing from the others lists only its own ranges, without a merge.
		var merging, others []int32
		for _, id := range ids {
			if errors.Is(m.repairFromOthers(id), ErrNoCopy) {
				others = append(others, id)
			} else {
				merging = append(merging, id)
			}
		}
		ids = slices.Concat(merging, others)
		lost := m.acceptOn(ids[0], merging)
		losses += min(1, len(lost))
		for _, id := range ids {
			if err := m.repairFromOthers(id); err != nil {
				t.Fatalf("replica %d after the loss of %v: %v", id, lost, err)
			}
		}
		m.checkpoint()
		m.reopenWith(m.config)
		after := m.committedTable(m.log())
		for _, l := range m.replicas() {
			if got := m.committedTable(l); !maps.Equal(got, after) {
				t.Fatalf("%s after the loss of %v: got %v, want %v as on replica 0", l.Name, lost, got, after)
			}
		}
		for key, at := range before {
			if got, ok := after[key]; lost.At(at) == nil && (!ok || got != at) {
				t.Fatalf("key %s at offset %d is gone after the loss of %v", key, at, lost)
			}
		}
	})
	if losses < 10 && !sample.IsOn() {
		t.Errorf("cases with a loss: got %d, want at least 10", losses)
	}
}

// acceptOn accepts the pending loss on one replica. All merging replicas must report the same loss, and
// no replica may have one of its batches.
func (m *compactedReplicas) acceptOn(id int32, merging []int32) (lost corrupt.Ranges) {
	pending := m.directory.PendingLosses(m.replica(id))
	for _, l := range m.replicas() {
		if got := m.directory.PendingLosses(l); slices.Contains(merging, l.Partition) && !slices.Equal(got, pending) {
			m.t.Fatalf("pending losses of %s: got %v, want %v as on replica %d", l.Name, got, pending, id)
		}
	}
	for _, loss := range pending {
		for _, l := range m.replicas() {
			for at := loss.Base; at < loss.End; at++ {
				if h, err := record.ParseHeader(m.batchAt(l, at)); err == nil && hasAllRecords(&h) {
					m.t.Fatalf("offset %d is reported as lost, and %s has it", at, l.Name)
				}
			}
		}
		m.directory.AcceptLoss(m.replica(id), loss)
		lost = corrupt.Append(lost, loss.Base, loss.End)
	}
	return lost
}

// newCorruptReplicas returns replicas of a compacted topic. The first is corrupt at offset 3.
func newCorruptReplicas(t *testing.T, logs ...[][]byte) *harness {
	r, c := newHarness(1, simdisk.PosixMin), defaultConfig()
	t.Cleanup(r.kernel.End)
	r.mustOpen()
	r.step(func() { _ = r.directory.Create(topic, 9, "orders-9").CheckTransactionFormat() })
	r.advance(time.Second)
	c.Compact = true
	for id, batches := range logs {
		r.addReplica(int32(id), c, batches)
	}
	r.damageOffset(r.replica(0), 3)
	r.reopenWith(c)
	return r
}

// Release 0.6 has given up a whole log on replica 1. The lagging replica 2 has the corrupt batch.
func TestGapReplacesNoIntactBatch(t *testing.T) {
	batches := numberedBatches(12, 1500, 0)
	r := newCorruptReplicas(t, batches, [][]byte{record.AppendEmpty(nil, 0, 12, 0)}, batches[:5])
	if err := r.repairFromOthers(0); err != nil {
		t.Fatal(err)
	}
	if got, want := readLogBytes(r, r.replica(0)), slices.Concat(batches...); !bytes.Equal(got, want) {
		t.Errorf("log: got %d bytes, want %d", len(got), len(want))
	}
}

// The marker at offset 3 is corrupt. A replica that ends at offset 1 also lacks the gap before it.
func TestLostCommitMarkerTakesALostOffset(t *testing.T) {
	b := record.NewBuilder(nil, record.TransactionalBatch, 0)
	b.SetProducer(7, 0, 0)
	b.Append(1, []byte("k"), []byte("v"))
	place := func(p []byte, at record.Offset) []byte {
		h := mustParseHeader(p)
		h.BaseOffset, h.LeaderEpoch = at, 0
		return h.Append(nil, p[record.HeaderBytes:])
	}
	batches := [][]byte{place(b.Finish(0), 0), record.AppendEmpty(nil, 1, 3, 0), place(newMarker(7, true), 3)}
	r := newCorruptReplicas(t, append(batches, numberedBatches(12, 1500, 0)[4:]...), batches[:1])
	if lost, err := r.acceptLosses(r.donors(new(int), 1)); err != nil || !slices.Equal(lost, corrupt.Ranges{{Base: 3, End: 4}}) {
		t.Fatalf("loss: got %v and %v, want offset 3", lost, err)
	}
	if h := mustParseHeader(r.batchAt(r.replica(0), 3)); !h.Attributes.IsMarker() {
		t.Errorf("batch at offset 3: got %+v, want the marker", &h)
	}
}

// compactedBatch returns a batch for the offsets 0 to 2, of which only these values are left.
func compactedBatch(attributes record.Attributes, values ...[]byte) []byte {
	b := record.NewBuilder(nil, attributes, 0)
	b.SetProducer(7, 0, 0)
	for _, v := range values {
		b.Append(1, []byte("k"), v)
	}
	p := b.Finish(0)
	h := mustParseHeader(p)
	h.BaseOffset, h.LastOffsetDelta, h.LeaderEpoch = 0, 2, 0
	return h.Append(nil, p[record.HeaderBytes:])
}

// A donor's batch has more records than the log's own, but must not replace it.
func TestMergeKeepsTheSaferBatch(t *testing.T) {
	v, rest := []byte("v"), numberedBatches(12, 1500, 0)[3:]
	for name, c := range map[string]struct{ own, donated []byte }{
		"the donor has dropped a tombstone": {compactedBatch(record.DeleteHorizon, nil), compactedBatch(record.DeleteHorizon, v, v)},
		"the donor has missed an abort":     {record.AppendEmpty(nil, 0, 3, 0), compactedBatch(record.TransactionalBatch, v, v, v)},
	} {
		r := newCorruptReplicas(t, append([][]byte{c.own}, rest...),
			append([][]byte{c.donated, record.AppendEmpty(nil, 3, 4, 0)}, rest[1:]...))
		r.step(func() { r.replica(0).compaction.storePurgedEnd(3) })
		err := r.repairFromOthers(0)
		if got, want := mustParseHeader(r.batchAt(r.replica(0), 0)).Count, mustParseHeader(c.own).Count; err != nil || got != want {
			t.Errorf("%s: got %d records and %v, want %d", name, got, err, want)
		}
	}
}

// The deletion changes neither the segments nor the corrupt ranges, but nothing is lost after it.
func TestDeletingTheLostOffsetsEndsTheWaitForConsent(t *testing.T) {
	batches := numberedBatches(12, 1500, 0)
	r := newCorruptReplicas(t, batches, batches[:1])
	r.damageOffset(r.replica(0), 1)
	r.step(func() { r.replica(0).AdvanceStart(2) })
	for range 2 { // the second attempt finds the loss of the first
		if err := r.repairFromOthers(0); !errors.Is(err, errNoSource) {
			t.Fatalf("before the deletion: got %v, want %v", err, errNoSource)
		}
	}
	r.step(func() { r.replica(0).AdvanceStart(5) })
	if err := r.repairFromOthers(0); err != nil {
		t.Errorf("after the deletion: %v", err)
	}
}

// The donor has compacted the corrupt batch away, so the logs are merged. A plan that its failure has
// cut short must not be carried out.
func TestMergeFailsWithItsDonor(t *testing.T) {
	batches, errDown := numberedBatches(12, 1500, 0), errors.New("down")
	donated := slices.Concat(batches[:3], [][]byte{record.AppendEmpty(nil, 3, 4, 0)}, batches[4:])
	for failing := 1; ; failing++ {
		r, requests := newCorruptReplicas(t, batches, donated), 0
		l, donor := r.replica(0), r.donors(new(int), 1)[0]
		var err error
		r.runTask(func(t *task.Task) {
			_ = r.directory.scrubSegment(t, l, l.segments[0])
			err = l.Repair(t, []Donor{func(t *task.Task, request []byte) ([]byte, error) {
				requests++
				if requests == failing {
					return nil, errDown
				}
				return donor(t, request)
			}}, nil)
		})
		if requests < failing {
			if err != nil || l.Rewrites() != 1 {
				t.Errorf("without a failure: got %v after %d rewrites, want 1", err, l.Rewrites())
			}
			return
		}
		if !errors.Is(err, errDown) || l.Rewrites() > 0 || len(r.directory.PendingLosses(l)) > 0 {
			t.Fatalf("request %d fails: got %v, %d rewrites and the losses %v", failing, err, l.Rewrites(), r.directory.PendingLosses(l))
		}
	}
}

// Without placement checksums, the scanner resumes at the misdirected copy of later batches, and so
// passes over the intact ones.
func TestAcceptedLossSetsIntactBatchesAside(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	batches := numberedBatches(40, 500, 0)
	r.addReplica(0, defaultConfig(), batches)
	r.crash(simdisk.PowerLoss)
	r.machine.Rewrite(firstFile, func(p []byte) []byte {
		copy(p[:4096], p[3*4096:])
		return p
	})
	r.mustOpen()
	r.step(r.replica(0).segments[0].checksums.Reset)
	if lost, err := r.acceptLosses(nil); err != nil || lost.At(12) == nil {
		t.Fatalf("got the loss %v and the error %v, want a loss of offset 12", lost, err)
	}
	if !slices.ContainsFunc(r.directory.Quarantined(), func(item QuarantineItem) bool {
		file, _ := r.machine.Bytes("data/" + item.Name)
		return bytes.Contains(file, batches[12])
	}) {
		t.Error("the intact batch at offset 12 was not set aside")
	}
}

// A log that release 0.9 has imported may not know the leader epoch of its first records.
func TestLossOmitsIntactBatchesOfAnUnknownEpoch(t *testing.T) {
	batches := numberedBatches(3, 5000, 0)
	r := newReplicaWith(t, batches)
	r.machine.Flip(firstFile, int64(len(batches[0])+100))
	r.reopen()
	r.step(func() { r.replica(0).epochs.TruncateEnd(0) })
	lost, err := r.acceptLosses(nil)
	if len(lost) != 1 || lost[0].Base != 1 || lost[0].End != 2 || err != nil {
		t.Errorf("got the losses %v and %v, want only offset 1 and no error", lost, err)
	}
}
