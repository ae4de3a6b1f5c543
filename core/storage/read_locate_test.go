package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// importedLog is a directory whose log has a closed segment that no import has read.
type importedLog struct {
	batches [][]byte // of the closed segment
	last    []byte   // the batch of the active segment
	hasGaps bool

	kafkas, imported *harness // both stopped
}

// newImportedLog has a batch for each pair of a base offset and a number of records.
func newImportedLog(t *testing.T, end record.Offset, batches ...[2]int) *importedLog {
	x, next := &importedLog{last: newBatch(end, 1, 1, strings.Repeat("last", 2000))}, 0
	for _, b := range batches {
		x.batches = append(x.batches, newBatch(record.Offset(b[0]), b[1], 1, fmt.Sprint("batch ", b[0])))
		x.hasGaps, next = x.hasGaps || b[0] > next, b[0]+b[1]
	}
	r := newHarness(1, simdisk.PosixMin)
	t.Cleanup(r.kernel.End)
	d := r.mustOpen()
	r.step(func() {
		d.Vote([]byte("a vote"), nil)
		mustAppendAsLeader(d.Create([16]byte{15: 1}, 0, MetadataDir), newBatch(0, 1, 0, "metadata"), 0)
		mustAppendAsLeader(d.Create(topic, 0, "orders-0"), newBatch(0, 1, 1, "replaced"), 1)
	})
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	for _, path := range r.machine.Files() {
		if strings.HasPrefix(path, "data/orders-0/0") {
			r.machine.Remove(path)
		}
	}
	name := func(kind segment.Kind) string {
		return "data/orders-0/" + segment.FileName{Offset: end, Kind: kind}.String()
	}
	for path, content := range map[string][]byte{
		firstFile: slices.Concat(x.batches...), name(segment.Log): x.last, name(segment.ProducerSnapshot): segment.EncodeProducers(nil),
	} {
		_ = r.machine.Create(path, content) // the name is free
	}
	if x.hasGaps {
		r.replaceFile("data/"+segment.CleanerFile, segment.EncodeOffsets([]segment.PartitionOffset{{Topic: "orders", Offset: end}}))
	}
	r.markLeftByKafka(true)
	r.options.RebuildMetadata = func(*task.Task, env.Env, *Directory) error { return nil }
	x.kafkas, x.imported = r, copyOf(r)
	t.Cleanup(x.imported.kernel.End)
	x.imported.mustOpen()
	x.imported.checkpoint()
	x.imported.checkpoint()
	x.imported.crash(simdisk.PowerLoss)
	return x
}

func newDenseImport(t *testing.T) *importedLog {
	return newImportedLog(t, 14, [2]int{0, 1}, [2]int{1, 1}, [2]int{2, 1}, [2]int{3, 4}, [2]int{7, 1}, [2]int{8, 3}, [2]int{11, 3})
}

func newCompactedImport(t *testing.T) *importedLog {
	return newImportedLog(t, 40, [2]int{1, 1}, [2]int{2, 1}, [2]int{6, 1}, [2]int{7, 4}, [2]int{17, 1}, [2]int{18, 3}, [2]int{30, 3})
}

func copyOf(r *harness) *harness {
	disk := r.machine.Clone()
	disk.ProcessDied()
	return newModelHarnessOn(disk, r.seed, r.options).harness
}

// headerFlip is one bit of a batch in the closed segment.
type headerFlip struct{ batch, at, bit int }

// placeOutcome is what a caller of package locate makes of a damaged segment.
type placeOutcome struct {
	served  []string // the batches with records, as NUMBER@OFFSET
	dropped []int    // the batches whose CRCs are valid, but that are in no file any more
}

// placeAfter flips bits in a copy of a stopped directory, and lets a caller open it.
func (x *importedLog) placeAfter(from *harness, flips []headerFlip, open func(*harness)) (got placeOutcome) {
	r := copyOf(from)
	defer r.kernel.End()
	var damaged [][]byte
	for _, p := range x.batches {
		damaged = append(damaged, bytes.Clone(p))
	}
	for _, f := range flips {
		damaged[f.batch][f.at] ^= 1 << f.bit
	}
	r.replaceFile(firstFile, slices.Concat(damaged...))
	open(r)
	l := r.replica(0)
	r.runTask(func(t *task.Task) { scrubLog(t, l) })
	for at := l.Start(); at < l.End(); at++ {
		if p := r.batchAt(l, at); p != nil {
			h := mustParseHeader(p)
			if i := slices.IndexFunc(x.batches, func(b []byte) bool { return bytes.Equal(b[17:], p[17:]) }); i >= 0 {
				got.served = append(got.served, fmt.Sprint(i, "@", h.BaseOffset))
			}
			at = h.LastOffset()
		}
	}
	var stored []byte
	for _, path := range r.machine.Files() {
		isSegment := slices.ContainsFunc(l.segments, func(s *logSegment) bool { return l.dir.segmentPath(s) == path })
		if isSegment || strings.HasPrefix(path, "data/quarantine-") {
			p, _ := r.machine.Bytes(path)
			stored = append(stored, p...)
		}
	}
	// A repair or a rebuild also keeps a batch with an invalid magic byte or sign, where it expects one.
	restores := len(flips) == 1 && l.End() > mustParseHeader(x.last).BaseOffset
	for i, p := range damaged {
		if restores {
			p[16], p[0] = 2, p[0]&0x7f
		}
		if _, err := record.Check(p); err == nil && !bytes.Contains(stored, p[17:]) {
			got.dropped = append(got.dropped, i)
		}
	}
	return got
}

func openToRead(r *harness) { r.mustOpen() }

func openAndAcceptLoss(r *harness) {
	r.mustOpen()
	l := r.replica(0)
	r.step(func() { l.AdvanceHighWatermark(l.End()) })
	for range 2 {
		_ = r.scrubAndRepair(0, nil) // there is no donor
		r.step(func() {
			for _, loss := range r.directory.PendingLosses(l) {
				r.directory.AcceptLoss(l, loss)
			}
		})
	}
	mustHold(!l.IsCorrupt(), "corrupt ranges after the loss was accepted: %v", l.CorruptRanges())
}

func openAndRebuild(r *harness) {
	r.replaceFile("data/"+rebuildFile, []byte{})
	mustHold(r.mustOpen().IsRebuilt, "the journal was not rebuilt")
}

func openAfterKafkasCrash(r *harness) {
	r.machine.Remove("data/" + segment.CleanShutdownFile)
	r.mustOpen()
}

// checkCallers checks that all callers serve the same batches and drop none, and returns those batches.
func (x *importedLog) checkCallers(t *testing.T, flips ...headerFlip) []string {
	t.Helper()
	want := x.placeAfter(x.imported, flips, openToRead)
	// A rebuild and an import after a crash learn the leader epochs from the batches, so a corrupt one
	// shows only against an intact next batch.
	hidesEpoch := len(flips) > 1 && slices.ContainsFunc(flips, func(f headerFlip) bool { return f.at/4 == leaderEpochAt/4 })
	for name, got := range map[string]placeOutcome{
		"import":  x.placeAfter(x.kafkas, flips, openToRead),
		"repair":  x.placeAfter(x.imported, flips, openAndAcceptLoss),
		"rebuild": x.placeAfter(x.imported, flips, openAndRebuild),
	} {
		if !slices.Equal(got.served, want.served) && !(hidesEpoch && name == "rebuild") || got.dropped != nil {
			t.Errorf("gaps %t, flips %v: %s: got %+v, want %v as for a read", x.hasGaps, flips, name, got, want.served)
		}
	}
	// Like Kafka, this import ends the log at the first bad batch.
	got := x.placeAfter(x.kafkas, flips, openAfterKafkasCrash)
	isPrefix := slices.Equal(got.served, want.served[:min(len(got.served), len(want.served))])
	if !isPrefix && !hidesEpoch || got.dropped != nil {
		t.Errorf("gaps %t, flips %v: import after a crash: got %+v, want a prefix of %v", x.hasGaps, flips, got, want.served)
	}
	return want.served
}

// without returns the batches that a log serves if it loses the given ones.
func (x *importedLog) without(lost ...int) (served []string) {
	for i, p := range x.batches {
		if !slices.Contains(lost, i) {
			served = append(served, fmt.Sprint(i, "@", mustParseHeader(p).BaseOffset))
		}
	}
	return served
}

// The import has not read the segment, so offset 2 could be followed by a gap up to offset 10.
func TestCorruptBaseOffsetInAnImportedSegmentCostsOneBatch(t *testing.T) {
	x := newDenseImport(t)
	if got := x.checkCallers(t, headerFlip{2, 7, 3}); !slices.Equal(got, x.without(2)) {
		t.Errorf("served batches: got %v, want %v", got, x.without(2))
	}
}

func TestAllCallersAgreeOnEachHeaderBit(t *testing.T) {
	sample.Skip(t)
	for _, x := range []*importedLog{newDenseImport(t), newCompactedImport(t)} {
		for bit := range 8 * record.HeaderBytes {
			for i := range x.batches {
				if bit >= 8*17 && i != bit%len(x.batches) { // the CRC covers the rest, so one batch suffices
					continue
				}
				got := x.checkCallers(t, headerFlip{i, bit / 8, bit % 8})
				if !x.hasGaps && !slices.Equal(got, x.without(i)) {
					t.Errorf("byte %d, bit %d of batch %d: got %v, want %v", bit/8, bit%8, i, got, x.without(i))
				}
			}
		}
	}
}

func TestAllCallersAgreeOnEachPairOfFields(t *testing.T) {
	sample.Skip(t)
	const baseOffset, length, epoch, magic, crc, lastOffsetDelta, count = 7, 11, 15, 16, 17, 26, 60
	var flips []headerFlip
	for batch := 2; batch <= 4; batch++ {
		for _, at := range []int{baseOffset, length, epoch, magic, crc, lastOffsetDelta, count} {
			flips = append(flips, headerFlip{batch, at, 3})
		}
	}
	for _, x := range []*importedLog{newDenseImport(t), newCompactedImport(t)} {
		for i, a := range flips {
			for _, b := range flips[i+1:] {
				got := x.checkCallers(t, a, b)
				isMoved := func(batch string) bool { return !slices.Contains(x.without(), batch) }
				if !x.hasGaps && slices.ContainsFunc(got, isMoved) {
					t.Errorf("flips %v and %v: a batch is served at a wrong offset: %v", a, b, got)
				}
			}
		}
	}
}

func TestScrubLearnsWhetherAnImportedSegmentHasGaps(t *testing.T) {
	for _, x := range []*importedLog{newDenseImport(t), newCompactedImport(t)} {
		r := x.imported
		r.options.ScrubBytes = 1 << 20
		r.mustOpen()
		l := r.replica(0)
		if !l.segments[0].mayHaveGaps {
			t.Fatal("the import has read the closed segment")
		}
		r.runTask(func(t *task.Task) { _ = r.directory.scrubSegment(t, l, l.segments[0]) })
		r.checkpoint()
		r.reopen()
		if got := r.replica(0).segments[0].mayHaveGaps; got != x.hasGaps {
			t.Errorf("the segment may have gaps: got %t, want %t", got, x.hasGaps)
		}
	}
}

// One entry of Kafka's index can have the first position and the last offset of several batches.
func TestCorruptBaseOffsetThatMatchesAnIndexEntry(t *testing.T) {
	x := newDenseImport(t)
	r, position := x.imported, len(slices.Concat(x.batches[:2]...))
	r.machine.Rewrite(firstFile, func(p []byte) []byte {
		p[position+7] ^= 8
		return p
	})
	r.mustOpen()
	l := r.replica(0)
	l.segments[0].index = newIndex(0, &LogConfig{IndexIntervalBytes: 1})
	l.segments[0].index.Append(0, 0, 0)
	l.segments[0].index.Append(10, uint32(position), 0)
	if got := r.batchAt(l, 10); !bytes.Equal(got, x.batches[5]) {
		t.Errorf("offset 10: got %q, want %q", got, x.batches[5])
	}
}

// A base offset that has become lower must not make the copy expire with the deleted records.
func TestUnconfirmedBatchIsSetAsideUnderItsRealOffsets(t *testing.T) {
	x := newDenseImport(t)
	x.placeAfter(x.imported, []headerFlip{{5, 7, 3}}, func(r *harness) {
		r.mustOpen()
		r.step(func() { r.replica(0).AdvanceStart(7) })
		r.checkpoint()
		r.crash(simdisk.PowerLoss)
		openAndAcceptLoss(r)
		if items := r.directory.quarantine.items; len(items) != 1 || items[0].Base != 8 || items[0].End != 11 {
			t.Errorf("set aside: got %+v, want offsets 8 to 10", items)
		}
	})
}

// A clean shutdown has recorded the log's end, its epochs and its producers, so the start needs no
// batch of the active segment.
func TestFlipInTheActiveSegmentDoesNotStopAnImport(t *testing.T) {
	x := newDenseImport(t)
	path := "data/orders-0/" + segment.FileName{Offset: 14, Kind: segment.Log}.String()
	active := [][]byte{newBatch(14, 1, 1, "a"), newBatch(15, 1, 1, "b"), newBatch(16, 1, 1, "c")}
	snapshot := "data/orders-0/" + segment.FileName{Offset: 17, Kind: segment.ProducerSnapshot}.String()
	_ = x.kafkas.machine.Create(snapshot, segment.EncodeProducers(nil)) // the name is free
	for flipped := range active {
		for field, at := range map[string]int{"base offset": 4, "leader epoch": 13, "magic": 16, "records": 65} {
			r := copyOf(x.kafkas)
			defer r.kernel.End()
			content := slices.Concat(active...)
			content[flipped*len(active[0])+at] ^= 2
			r.replaceFile(path, content)
			l := r.mustOpen().Find(topic, 0)
			r.runTask(func(t *task.Task) { scrubLog(t, l) })
			offset := record.Offset(14 + flipped)
			if got := l.CorruptRanges(); l.End() != 17 || !slices.Equal(got, [][2]record.Offset{{offset, offset + 1}}) {
				t.Errorf("%s of offset %d: got log end %d and corrupt ranges %v", field, offset, l.End(), got)
			}
		}
	}
}

// After a crash, nothing but its own header says where the last batch belongs.
func TestImportAfterACrashTakesNoShiftedLastBatch(t *testing.T) {
	r := newDenseImport(t).kafkas
	path := "data/orders-0/" + segment.FileName{Offset: 14, Kind: segment.Log}.String()
	r.replaceFile(path, slices.Concat(newBatch(14, 1, 1, "a"), newBatch(15+1<<30, 1, 1, "b")))
	openAfterKafkasCrash(r)
	if got := r.replica(0).End(); got != 15 || len(r.directory.quarantine.items) != 1 {
		t.Errorf("got log end %d and the copies %+v, want 15 and one", got, r.directory.quarantine.items)
	}
}

// A follower that forgot this would truncate below records that compaction has relied on.
func TestImportRemembersHowFarALogIsCompacted(t *testing.T) {
	r := newCompactedImport(t).imported
	r.mustOpen()
	if got := r.replica(0).compaction.offsetMapEnd; got != 40 {
		t.Errorf("compacted end after a restart: got %d, want 40", got)
	}
}

// No offset is left for these bytes, so the next append would follow them, and pass for corrupt.
func TestImportRejectsBytesAfterTheLastOffset(t *testing.T) {
	x := newDenseImport(t)
	name := func(offset record.Offset, kind segment.Kind) string {
		return "data/orders-0/" + segment.FileName{Offset: offset, Kind: kind}.String()
	}
	_ = x.kafkas.machine.Create(name(15, segment.ProducerSnapshot), segment.EncodeProducers(nil)) // the name is free
	x.kafkas.replaceFile(name(14, segment.Log), slices.Concat(x.last, make([]byte, 200)))
	if _, err := openWithLog(x.kafkas); err == nil || !strings.Contains(err.Error(), fmt.Sprint("position ", len(x.last))) {
		t.Errorf("got error %v, want one that names the position", err)
	}
}
