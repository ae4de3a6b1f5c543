package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// In these tests, the partitions of one directory stand for the replicas of one partition.

func (r *harness) replica(id int32) *Log { return r.directory.Find(topic, id) }

func (r *harness) replicas() (all []*Log) {
	for id := int32(0); r.replica(id) != nil; id++ {
		all = append(all, r.replica(id))
	}
	return all
}

// donors returns the given replicas as donors, which add the size of their responses to traffic.
func (r *harness) donors(traffic *int, ids ...int32) (donors []Donor) {
	for _, id := range ids {
		donors = append(donors, func(t *task.Task, request []byte) ([]byte, error) {
			q, err := decodeRepairRequest(request)
			q.partition = id
			response := r.directory.ServeRepair(t, q.encode())
			*traffic += len(response)
			return response, err
		})
	}
	return donors
}

// scrubLog reads all segment files of a log, which marks their corrupt ranges.
func scrubLog(t *task.Task, l *Log) (isComplete bool) {
	isComplete = true
	for i := 0; i < len(l.segments); i++ {
		s := l.segments[i]
		sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), nextOffset: s.base}
		err := sc.scan(t, func(*record.Header, []byte) bool { return true }, nil)
		isComplete = isComplete && err == nil
	}
	return isComplete
}

// scrubAndRepair finds a replica's corruption, and returns the result of the last of a few attempts.
func (r *harness) scrubAndRepair(id int32, donors []Donor) (err error) {
	r.runTask(func(t *task.Task) {
		l := r.replica(id)
		for range 4 {
			scrubLog(t, l)
			err = l.Repair(t, donors, nil)
		}
	})
	return err
}

// addReplica creates a replica with these committed batches in its files.
func (r *harness) addReplica(id int32, c LogConfig, batches [][]byte) {
	r.step(func() { r.directory.Create(topic, id, fmt.Sprint("orders-", id)).Configure(c) })
	for _, p := range batches {
		for err := ErrBusy; errors.Is(err, ErrBusy); r.advance(time.Millisecond) {
			r.step(func() { _, err = r.replica(id).AppendAsFollower(p) })
		}
	}
	r.advance(time.Second)
	r.step(func() { r.replica(id).AdvanceHighWatermark(r.replica(id).End()) })
	r.checkpoint()
	r.checkpoint()
}

func (r *harness) reopen() {
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
}

// batchAt returns the batch that contains the offset, or nil if it is offline.
func (r *harness) batchAt(l *Log, offset record.Offset) (p []byte) {
	r.runTask(func(t *task.Task) {
		s := &Slice{}
		for errors.Is(l.Read(s, offset, l.End(), 1, true), ErrNotInMemory) {
			if _, err := l.Load(offset).Wait(t); err != nil {
				return
			}
		}
		p = slices.Concat(s.Parts...)
		s.Release()
	})
	return p
}

// numberedBatches returns batches of one record each.
func numberedBatches(count, size int, epoch record.LeaderEpoch) (batches [][]byte) {
	for i := range count {
		batches = append(batches, newBatch(record.Offset(i), 1, epoch, strings.Repeat(string(rune('a'+i%26)), size)))
	}
	return batches
}

const firstFile = "data/orders-0/00000000000000000000.log"

// damage flips a bit in one of the log's files, or truncates or removes it.
func (r *harness) damage(t *rapid.T, l *Log) {
	s := l.segments[rapid.IntRange(0, len(l.segments)-1).Draw(t, "segment")]
	at := rapid.IntRange(0, max(int(s.size)-1, 0)).Draw(t, "position")
	r.damageFile(l.dir.segmentPath(s), rapid.IntRange(0, 3).Draw(t, "damage"), at)
}

// damageFile removes a file (kind 0), truncates it (1), or flips a bit in it.
func (r *harness) damageFile(path string, kind, at int) {
	switch kind {
	case 0:
		r.machine.Remove(path)
	case 1:
		r.machine.Rewrite(path, func(p []byte) []byte { return p[:min(at, len(p))] })
	default:
		r.machine.Flip(path, int64(at))
	}
}

func TestRepairRestoresEveryBatchThatHasACopy(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newHarness(rapid.Uint64().Draw(t, "seed"), simdisk.Adversarial)
		defer r.kernel.End()
		r.mustOpen()
		c, batches := defaultConfig(), numberedBatches(12, rapid.IntRange(1, 5000).Draw(t, "size"), 0)
		c.SegmentBytes = rapid.IntRange(5000, 50000).Draw(t, "segment bytes")
		for id := range int32(3) {
			r.addReplica(id, c, batches)
		}
		r.crash(simdisk.PowerLoss)
		for range rapid.IntRange(1, 8).Draw(t, "faults") {
			r.damage(t, r.replica(rapid.Int32Range(0, 2).Draw(t, "replica")))
		}
		r.mustOpen()
		var wantErr error
		for i := range batches {
			if !slices.ContainsFunc([]int32{0, 1, 2}, func(id int32) bool { return r.batchAt(r.replica(id), record.Offset(i)) != nil }) {
				batches[i], wantErr = nil, ErrNoCopy
			}
		}
		for round := range int32(9) {
			err := r.scrubAndRepair(round%3, r.donors(new(int), (round+1)%3, (round+2)%3))
			if round >= 6 && !errors.Is(err, wantErr) {
				t.Fatalf("replica %d: got %v, want %v", round%3, err, wantErr)
			}
		}
		r.advance(time.Second)
		r.reopen()
		for id := range int32(3) {
			for i, want := range batches {
				if got := r.batchAt(r.replica(id), record.Offset(i)); !bytes.Equal(got, want) {
					t.Fatalf("replica %d, offset %d: got %d bytes, want %d", id, i, len(got), len(want))
				}
			}
		}
	})
}

// newReplicaPair returns two replicas, of which the first has a flipped bit in the batch at offset 3.
func newReplicaPair(t *testing.T, donorEpoch record.LeaderEpoch) (*harness, [][]byte) {
	r, batches := newHarness(1, simdisk.Adversarial), numberedBatches(12, 1500, 0)
	t.Cleanup(r.kernel.End)
	r.mustOpen()
	r.addReplica(0, defaultConfig(), batches)
	r.addReplica(1, defaultConfig(), numberedBatches(12, 1500, donorEpoch))
	r.machine.Flip(firstFile, int64(3*len(batches[0])+100))
	r.reopen()
	return r, batches
}

func TestRepairFetchesOnlyTheCorruptBatch(t *testing.T) {
	// The second start offset is inside the corrupt range, so the segment is rewritten.
	for _, start := range []record.Offset{0, 3} {
		r, batches := newReplicaPair(t, 0)
		if start > 0 {
			r.machine.Flip(firstFile, int64(2*len(batches[0])+100))
			r.step(func() { r.replica(0).AdvanceStart(start) })
		}
		traffic := 0
		if err := r.scrubAndRepair(0, r.donors(&traffic, 1)); err != nil || traffic == 0 || traffic > 3*len(batches[3]) {
			t.Fatalf("start %d: got %v after %d bytes", start, err, traffic)
		}
		for range 2 { // the log continues, also after a restart
			next := newBatch(r.replica(0).End(), 1, 0, "next")
			r.reopen()
			r.step(func() { mustAppendAsFollower(r.replica(0), next) })
			r.checkpoint()
			err := r.scrubAndRepair(0, r.donors(&traffic, 1))
			if batches = append(batches, next); err != nil || !bytes.Equal(readLogBytes(r, r.replica(0)), slices.Concat(batches[start:]...)) {
				t.Fatalf("start %d: the log differs, repair: %v", start, err)
			}
		}
	}
}

func TestRepairRejectsAnotherHistoryAndWaitsForAnUnreachableDonor(t *testing.T) {
	r, _ := newReplicaPair(t, 1)
	donors := r.donors(new(int), 1)
	if err := r.scrubAndRepair(0, donors); !errors.Is(err, ErrNoCopy) {
		t.Errorf("with a divergent donor: got %v, want %v", err, ErrNoCopy)
	}
	down := errors.New("down")
	donors = append(donors, func(*task.Task, []byte) ([]byte, error) { return nil, down })
	if err := r.scrubAndRepair(0, donors); !errors.Is(err, down) {
		t.Errorf("with an unreachable donor: got %v, want %v", err, down)
	}
}

func TestCrashDuringRepairKeepsTheIntactBatches(t *testing.T) {
	r, batches := newReplicaPair(t, 0)
	torn := 0
	check := func(left *simdisk.Machine, _ simdisk.Crash) error {
		// Simulated disks leave no garbage in a block that is written through the page cache.
		cached, _ := left.Bytes(firstFile)
		if durable, _ := left.DurableBytes(firstFile); !bytes.Equal(cached, durable) {
			torn++
			left.PowerLost()
			left.Flip(firstFile, int64(3*len(batches[0])-1))
		}
		next := newModelHarnessOn(left, 1, r.options).harness
		defer next.kernel.End()
		if err := next.open(); err != nil {
			return err
		}
		for i, want := range batches {
			if i != 3 && !bytes.Equal(next.batchAt(next.replica(0), record.Offset(i)), want) {
				return fmt.Errorf("offset %d was intact, and is lost", i)
			}
		}
		return next.scrubAndRepair(0, next.donors(new(int), 1))
	}
	result := r.machine.Explore(simdisk.Exploration{CombinationsMax: 12, Check: check}, func() {
		if err := r.scrubAndRepair(0, r.donors(new(int), 1)); err != nil {
			t.Error(err)
		}
	})
	if len(result.Wrong) > 0 || torn == 0 {
		t.Errorf("%d crash states, %d torn: %v", result.States, torn, result.Wrong)
	}
}

// Whichever replica has compacted further, no deleted key or aborted record returns.
func TestRepairOfDifferentlyCompactedLogs(t *testing.T) {
	sample.Checks(t, 15)
	rewrites := 0
	rapid.Check(t, func(t *rapid.T) {
		m := newCompactedPair(t)
		r, ahead := m.harness, rapid.Int32Range(0, 1).Draw(t, "replica that compacts")
		for range 5 {
			m.growAndCompact(ahead)
		}
		r.crash(simdisk.PowerLoss)
		r.damage(t, m.log())
		r.mustOpen()
		r.step(func() { m.log().Configure(m.config) })
		if err := r.scrubAndRepair(0, r.donors(new(int), 1)); err != nil {
			t.Fatal(err)
		}
		rewrites += m.log().Rewrites()
		r.step(func() { m.log().AdvanceHighWatermark(m.log().End()) })
		m.check("after the repair")
		if l := m.log(); l.Rewrites() > 0 && l.compaction.cleanEnd > 0 {
			t.Fatalf("the donor's records count as compacted up to offset %d", l.compaction.cleanEnd)
		}
		m.growAndCompact(0)
		m.growAndCompact(0)
		m.check("after further passes")
		m.restart(t)
	})
	if rewrites < 10 && !sample.IsOn() {
		t.Errorf("rewrites: got %d, want at least 10", rewrites)
	}
}

// With both replicas corrupt, the log is spliced from them, or stays offline if a tombstone
// may have no copy. No deleted key or aborted record returns.
func TestRepairSplicesCompactedLogs(t *testing.T) {
	sample.Skip(t)
	spliced := 0
	rapid.Check(t, func(t *rapid.T) {
		m := newCompactedPair(t)
		for range 6 {
			m.growAndCompact(rapid.Int32Range(0, 1).Draw(t, "replica that compacts"))
		}
		m.crash(simdisk.PowerLoss)
		m.damage(t, m.log())
		m.damage(t, m.replica(1))
		m.mustOpen()
		m.step(func() { m.log().Configure(m.config) })
		_ = m.scrubAndRepair(1, nil)
		traffic, donor := 0, m.replica(1)
		if err := m.scrubAndRepair(0, m.donors(&traffic, 1)); err != nil {
			before := traffic
			if m.scrubAndRepair(0, m.donors(&traffic, 1)); errors.Is(err, errNoSource) && traffic-before >= before {
				t.Fatalf("a rewrite that cannot succeed was repeated: %d bytes after %d", traffic-before, before)
			}
			return
		}
		if len(donor.corrupt) > 0 {
			spliced += m.log().Rewrites()
		}
		m.step(func() { m.log().AdvanceHighWatermark(m.log().End()) })
		m.check("after the repair")
		m.restart(t)
	})
	if spliced < 10 {
		t.Errorf("spliced logs: got %d, want at least 10", spliced)
	}
}

// Replica 1 has dropped a committed record and its marker. Replica 0 has the record, and a corrupt
// marker. Unless the repair writes the marker again, the transaction never ends.
func TestRepairLeavesNoTransactionWithoutItsMarker(t *testing.T) {
	r, c := newHarness(1, simdisk.PosixMin), defaultConfig()
	defer r.kernel.End()
	r.mustOpen()
	r.step(func() { _ = r.directory.Create(topic, 2, "orders-2").CheckTransactionFormat() })
	r.advance(time.Second)
	data, other, marker := newTransactionalBatch(7, 0), newBatch(1, 1, 0, "other"), newMarker(7, true)
	binary.BigEndian.PutUint64(marker, 2)
	for _, p := range [][]byte{data, marker} {
		binary.BigEndian.PutUint32(p[12:], 0) // the leader epoch
	}
	last := newBatch(3, 1, 0, strings.Repeat("v", 9000)) // checkpoints have a copy of the last block
	r.addReplica(0, c, [][]byte{data, other, marker, last})
	r.addReplica(1, c, [][]byte{record.AppendEmpty(nil, 0, 1, 0), other, record.AppendEmpty(nil, 2, 3, 0), last})
	r.machine.Flip(firstFile, int64(len(data)+len(other)+len(marker)-1))
	r.machine.Flip("data/orders-1/00000000000000000000.log", record.HeaderBytes-1)
	r.reopen()
	r.step(func() { r.replica(0).compaction.cleanEnd, r.replica(1).compaction.cleanEnd = 3, 4 })
	_ = r.scrubAndRepair(1, nil)
	if err := r.scrubAndRepair(0, r.donors(new(int), 1)); err != nil {
		t.Fatal(err)
	}
	r.runTask(func(s *task.Task) {
		if got, ok := readOutcomes(s, r.replica(0))[0]; !ok || got != outcomeCommitted {
			t.Errorf("outcome of offset 0: got %v (present: %t), want %v", got, ok, outcomeCommitted)
		}
	})
}

func TestLargeHoleOfCompactedLogIsRewritten(t *testing.T) {
	r, c := newHarness(1, simdisk.PosixMin), defaultConfig()
	defer r.kernel.End()
	r.useDefaultSizes()
	r.mustOpen()
	c.Compact = true
	batches := numberedBatches(18, simhook.KnobCompactedPatchBytes.Default()/16, 0)
	r.addReplica(0, c, batches)
	r.addReplica(1, c, batches)
	r.crash(simdisk.PowerLoss)
	r.machine.Rewrite(firstFile, func(p []byte) []byte { return p[:len(batches[0])] })
	r.machine.Flip("data/orders-1/00000000000000000000.log", 100) // so that neither log is intact
	r.reopen()
	l := r.replica(0)
	r.step(func() { l.Configure(c) })
	if err := r.scrubAndRepair(1, nil); !errors.Is(err, ErrNoCopy) {
		t.Fatalf("the donor alone: got %v, want %v", err, ErrNoCopy)
	}
	if err := r.scrubAndRepair(0, r.donors(new(int), 1)); err != nil || l.Rewrites() != 1 {
		t.Fatalf("got %v after %d rewrites, want 1", err, l.Rewrites())
	}
	if !bytes.Equal(readLogBytes(r, l), slices.Concat(batches...)) {
		t.Error("the log differs")
	}
}

func TestRepairSkipsIntactAndReplacedSegments(t *testing.T) {
	r, c := newHarness(1, simdisk.PosixMin), defaultConfig()
	defer r.kernel.End()
	r.mustOpen()
	c.SegmentBytes = 5000 // three batches
	for id := range int32(2) {
		r.addReplica(id, c, numberedBatches(15, 1500, 0))
	}
	for _, offset := range []record.Offset{0, 3, 9} {
		r.damageOffset(r.replica(0), offset)
	}
	r.reopen()
	l, donor := r.replica(0), r.donors(new(int), 1)[0]
	r.runTask(func(t *task.Task) {
		for _, s := range l.segments {
			_ = r.directory.scrubSegment(t, l, s)
		}
	})
	intact := r.machine.Inject(simdisk.Rule{Files: l.dir.segmentPath(l.segments[2]), Kinds: simdisk.Of(simdisk.OpReadAt)})
	replacement := *l.segments[1]
	r.runTask(func(t *task.Task) {
		_ = l.Repair(t, []Donor{func(t *task.Task, request []byte) ([]byte, error) {
			l.segments[1] = &replacement
			return donor(t, request)
		}}, nil)
	})
	if len(l.corrupt) != 1 || l.corrupt.At(3) == nil || intact.Met > 0 {
		t.Errorf("got the corrupt ranges %v and %d reads of an intact segment, want offset 3 and none", l.corrupt, intact.Met)
	}
}

// The saved blocks may be the only intact copy, and a later start would write them over newer data.
func TestOpenFailsUntilSavedBlocksAreRestored(t *testing.T) {
	r, _, all := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	name, blocks := strings.TrimPrefix(firstFile, "data/"), []blockWrite{{0, all[:env.BlockBytes]}}
	r.replaceFile("data/"+repairBlocksFile, encodeSavedBlocks(name, int64(len(all)), blocks))
	r.machine.Flip(firstFile, 100)
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpOpen), Files: firstFile, Times: 1})
	if err := r.open(); !errors.Is(err, env.ErrIO) {
		t.Fatalf("Open: got %v, want an I/O error", err)
	}
	if !bytes.Equal(readLogBytes(r, r.reopenLog()), all) {
		t.Error("the log's records have changed")
	}
}

func TestSavedBlocksAreDiscardedOnAFullDisk(t *testing.T) {
	const path = "data/" + repairBlocksFile
	for name, rule := range map[string]simdisk.Rule{
		"the truncation": {Kinds: simdisk.Of(simdisk.OpTruncate)},
		"its sync":       {Kinds: simdisk.Of(simdisk.OpSync), First: 2},
	} {
		r, batches := newReplicaPair(t, 0)
		rule.Files, rule.Effect, rule.Error = path, simdisk.FailBefore, env.ErrNoSpace
		injected := r.machine.Inject(rule)
		if err := r.scrubAndRepair(0, r.donors(new(int), 1)); err != nil || injected.Fired == 0 {
			t.Fatalf("%s has no space: got %v after %d faults, want success after a fault", name, err, injected.Fired)
		}
		if !bytes.Equal(readLogBytes(r, r.replica(0)), slices.Concat(batches...)) {
			t.Errorf("%s has no space: the log differs", name)
		}
		r.crash(simdisk.PowerLoss)
		if slices.Contains(r.machine.Files(), path) {
			t.Errorf("%s has no space: %s exists after a power loss", name, path)
		}
	}
}

// A patch in a file whose name is not durable could vanish after the range is marked as repaired.
func TestRepairStopsIfTheNameOfANewFileCannotBeSynced(t *testing.T) {
	r, _ := newReplicaPair(t, 0)
	r.batchAt(r.replica(0), 3) // finds the corruption
	r.advance(time.Second)
	r.runTask(func(s *task.Task) {
		mustWait(s, r.directory.env.Disk.Remove(firstFile))
		r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpSyncDir), Files: "data/orders-0", Times: 1})
		if err := r.replica(0).Repair(s, r.donors(new(int), 1), nil); !errors.Is(err, errSync) {
			t.Errorf("Repair: got %v, want a failed sync", err)
		}
	})
}

func TestRepairRejectsABatchThatExtendsIntoTheNextEpoch(t *testing.T) {
	r, l, _ := newQuarantineHarness(1, 40)
	defer r.kernel.End()
	r.step(func() { mustAppendAsLeader(l, newBatch(0, 2, 1, "next"), 1) })
	attempt := &repair{guard: l.guard()}
	for count, want := range map[int]int{2: 1, 3: 0} {
		headers, err := attempt.verify(&donor{}, newBatch(38, count, 0, "v"), repairRequest{from: 38, end: 42})
		if len(headers) != want || err != nil {
			t.Errorf("%d records: got %d accepted batches and error %v, want %d", count, len(headers), err, want)
		}
	}
}

// A comparison asks for many offsets of a corrupt range, and a scan of its hole can take seconds.
func TestComparisonSkipsAHoleWithoutReadingIt(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), numberedBatches(20, 5000, 1))
	r.runTask(func(s *task.Task) {
		l, began := r.replica(0), s.Loop().Now()
		l.markCorrupt(2, 15, "test")
		_, next, err := MatcherOf(l).ReaderOf(s, r.donors(new(int), 0)[0])(5, 20)
		if took := s.Loop().Now().Sub(began); next != 15 || err != nil || took > 0 {
			t.Errorf("got next offset %d, %v after %v, want 15 at once", next, err, took)
		}
	})
}
