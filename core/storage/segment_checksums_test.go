package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

const (
	firstChecksumFile = "data/orders-0/00000000000000000000.checksums"
	foreignFile       = "data/orders-2/00000000000000000000.log"
)

// lookalikes has the replicas 0 and 1, and as partition 2 a log with the same layout and other records.
type lookalikes struct {
	*harness
	t       *testing.T
	batches [][]byte // of the replicas
}

func lookalikeBatches(from, end, size int, value string) (batches [][]byte) {
	for i := from; i < end; i++ {
		batches = append(batches, newBatch(record.Offset(i), 1, 1, strings.Repeat(value, size)))
	}
	return batches
}

// newLookalikes has segments of 100 KB, which get a checksum file when they are closed.
func newLookalikes(t *testing.T, count, size int) *lookalikes {
	return newLookalikesIn(t, 100_000, count, size)
}

func newLookalikesIn(t *testing.T, segmentBytes, count, size int) *lookalikes {
	x := &lookalikes{newHarness(1, simdisk.PosixMin), t, lookalikeBatches(0, count, size, "o")}
	t.Cleanup(x.kernel.End)
	x.mustOpen()
	c := defaultConfig()
	c.SegmentBytes = segmentBytes
	x.addReplica(0, c, x.batches)
	x.addReplica(1, c, x.batches)
	x.addReplica(2, c, lookalikeBatches(0, count, size, "p"))
	return x
}

// misdirect copies a block of the other log to the same position of replica 0, while the machine is off.
func (x *lookalikes) misdirect(block int) {
	x.crash(simdisk.PowerLoss)
	other, _ := x.machine.Bytes(foreignFile)
	x.machine.Rewrite(firstFile, func(p []byte) []byte {
		copy(p[block*env.BlockBytes:][:env.BlockBytes], other[block*env.BlockBytes:])
		return p
	})
	x.mustOpen()
}

// checkServed reads replica 0 as a fetch does. Only the batches that differ in its file may be offline.
func (x *lookalikes) checkServed(toSend bool) {
	x.t.Helper()
	l, position := x.replica(0), 0
	file, _ := x.machine.Bytes(firstFile)
	x.runTask(func(t *task.Task) {
		for i, want := range x.batches {
			s, offset := &Slice{ToSend: toSend}, record.Offset(i)
			for err := error(nil); err == nil && l.Read(s, offset, l.End(), 1, true) == ErrNotInMemory; {
				_, err = l.reads.load(rangeLoad{offset: offset, toSend: toSend, priority: LoadRequired}).Wait(t)
			}
			isIntact := offset >= l.segments[0].end || bytes.HasPrefix(file[position:], want)
			if got := slices.Concat(s.Parts...); isIntact && !bytes.Equal(got, want) || !isIntact && len(got) > 0 {
				x.t.Errorf("offset %d, intact %v: got %d bytes, and the corrupt ranges %v", i, isIntact, len(got), l.CorruptRanges())
				return
			}
			s.Release()
			position += len(want)
		}
	})
}

func TestMisdirectedBlockIsRepairedInsteadOfServed(t *testing.T) {
	for _, c := range [][2]int{{300, 10}, {40, 954}, {150, 954}} { // the last has a file, and the others only a checkpoint
		for _, toSend := range []bool{false, true} {
			t.Run(fmt.Sprint(c, toSend), func(t *testing.T) {
				x := newLookalikes(t, c[0], c[1])
				if _, exists := x.machine.Bytes(firstChecksumFile); exists != (c[0] == 150) {
					t.Fatalf("a checksum file exists: %v", exists)
				}
				for _, block := range []int{1, 0, 1} { // a repaired block is protected again
					x.misdirect(block)
					if x.checkServed(toSend); !x.replica(0).IsCorrupt() {
						t.Fatalf("block %d: no corruption was found", block)
					}
					x.runTask(func(s *task.Task) {
						if err := x.replica(0).Repair(s, x.donors(new(int), 1), nil); err != nil {
							t.Error(err)
						}
					})
					if x.replica(0).segments[0].checksums.HasVoid() {
						t.Fatalf("block %d: the repair has left blocks without a checksum", block)
					}
					x.checkServed(toSend)
					x.checkpoint()
					x.checkpoint()
				}
			})
		}
	}
}

// A repaired batch can end anywhere in a block that has only the headers of later batches.
func TestRepairLeavesNoBlockWithoutItsChecksum(t *testing.T) {
	for _, size := range []int{200, 700, 3000, 9000} {
		x := newLookalikesIn(t, 1<<20, 40, size)
		for i := range 16 {
			x.crash(simdisk.PowerLoss)
			x.machine.Rewrite(firstFile, func(p []byte) []byte {
				p[(i+1)*len(x.batches[0])-1] ^= 1
				return p
			})
			x.mustOpen()
			if x.checkServed(false); !x.replica(0).IsCorrupt() {
				t.Fatalf("size %d, batch %d: no corruption was found", size, i)
			}
			x.runTask(func(s *task.Task) {
				if err := x.replica(0).Repair(s, x.donors(new(int), 1), nil); err != nil {
					t.Error(err)
				}
			})
			if x.replica(0).segments[0].checksums.HasVoid() {
				t.Fatalf("size %d, batch %d: the repair has left blocks without a checksum", size, i)
			}
			x.checkpoint()
		}
	}
}

// The corrupt CRC field takes the first witness of the block, and the corrupt record the way to the last.
func TestBatchBetweenACorruptCRCAndACorruptRecordIsServed(t *testing.T) {
	x := newLookalikes(t, 300, 10)
	x.crash(simdisk.PowerLoss)
	x.machine.Rewrite(firstFile, func(p []byte) []byte {
		const crcAt = 17
		p[crcAt] ^= 1
		p[3*len(x.batches[0])-1] ^= 1
		return p
	})
	x.mustOpen()
	x.checkServed(false)
}

// scrubFor restarts the process with a scrub, and records the result in both checkpoints.
func (r *harness) scrubFor(d time.Duration) {
	r.options.ScrubBytes = 10 << 20
	r.reopen()
	r.advance(d)
	r.checkpoint()
	r.checkpoint()
	r.options.ScrubBytes = 0
}

func TestDamagedChecksumFileCostsNoRecordAndIsRenewed(t *testing.T) {
	for name, damage := range map[string]func(x *lookalikes){
		"removed":    func(x *lookalikes) { x.damageFile(firstChecksumFile, 0, 0) },
		"truncated":  func(x *lookalikes) { x.damageFile(firstChecksumFile, 1, 100) },
		"flipped":    func(x *lookalikes) { x.damageFile(firstChecksumFile, 2, 20) },
		"unreadable": func(x *lookalikes) { x.machine.Unreadable(simdisk.Target{Path: firstChecksumFile}) },
		"foreign": func(x *lookalikes) {
			other, _ := x.machine.Bytes(strings.Replace(firstChecksumFile, "orders-0", "orders-2", 1))
			x.replaceFile(firstChecksumFile, other)
		},
	} {
		t.Run(name, func(t *testing.T) {
			x := newLookalikes(t, 150, 954)
			x.crash(simdisk.PowerLoss)
			damage(x)
			x.mustOpen()
			x.checkServed(true)
			x.scrubFor(time.Second)
			x.misdirect(1)
			x.checkServed(true)
		})
	}
}

// Apache Kafka may replace batches with others of the same size, and leaves the checksum file as it is.
func TestChecksumsAreRenewedAfterKafka(t *testing.T) {
	x := newLookalikes(t, 150, 954)
	x.step(func() {
		x.directory.Vote([]byte("a vote"), nil)
		mustAppendAsLeader(x.directory.Create([16]byte{15: 1}, 0, MetadataDir), newBatch(0, 1, 0, "metadata"), 0)
	})
	closed := int(x.replica(0).segments[0].end)
	if err := x.stop(); err != nil {
		t.Fatal(err)
	}
	x.crash(simdisk.PowerLoss)
	if _, exists := x.machine.Bytes(firstChecksumFile); !exists {
		t.Fatal("the export has removed the checksum file")
	}
	copy(x.batches, lookalikeBatches(0, closed, 954, "k"))
	x.replaceFile(firstFile, slices.Concat(x.batches[:closed]...))
	x.markLeftByKafka(true)
	x.options.RebuildMetadata = func(*task.Task, env.Env, *Directory) error { return nil }
	x.mustOpen()
	x.scrubFor(time.Second)
	x.checkServed(true)
	x.misdirect(1)
	x.checkServed(true)
}

func TestChecksumsFollowTruncationAndReplay(t *testing.T) {
	x := newLookalikes(t, 100, 10)
	for _, id := range []int32{0, 2} {
		x.step(func() {
			l := x.replica(id)
			mustAppendAsFollower(l, slices.Concat(lookalikeBatches(100, 180, 10, "x")...))
			l.Truncate(130)
			mustAppendAsFollower(l, slices.Concat(lookalikeBatches(130, 250, 10, string(rune('a'+id)))...))
		})
		x.advance(time.Second)
	}
	x.batches = slices.Concat(x.batches, lookalikeBatches(100, 130, 10, "x"), lookalikeBatches(130, 250, 10, "a"))
	x.reopen()
	x.step(func() { x.replica(0).AdvanceHighWatermark(250) })
	x.checkpoint()
	x.checkpoint()
	if s := x.replica(0).segments[0]; s.checksums.Covered() != s.size || s.checksums.HasVoid() {
		t.Fatalf("checksums of %d bytes: got %+v", s.size, s.checksums)
	}
	x.misdirect(3)
	x.checkServed(false)
}

func TestFlipInASegmentThatKafkaCompactedCostsOnlyItsBatch(t *testing.T) {
	x := newCompactedImport(t)
	x.imported.mustOpen()
	x.imported.scrubFor(time.Second)
	x.imported.crash(simdisk.PowerLoss)
	open := func(r *harness) { r.mustOpen() }
	all := x.placeAfter(x.imported, nil, open).served
	for batch := range x.batches {
		for bit := range 4 {
			got := x.placeAfter(x.imported, []headerFlip{{batch, 7, bit}}, open).served
			if want := slices.Delete(slices.Clone(all), batch, batch+1); !slices.Equal(got, want) {
				t.Errorf("bit %d of batch %d: got %v, want %v", bit, batch, got, want)
			}
		}
	}
}

func TestChecksumsOfAGrowingSegmentMoveToItsFile(t *testing.T) {
	const blocks, batchBytes = (checksumReadPages + 8) * 63, 10_000
	x := newLookalikesIn(t, 1<<30, blocks*env.BlockBytes/batchBytes, batchBytes)
	s := x.replica(0).segments[0]
	if file, _ := x.machine.Bytes(firstChecksumFile); s.checksums.Saved() < blocks-63 || len(file) > int(s.size)/500 {
		t.Fatalf("a segment of %d bytes has %d saved entries in %d bytes", s.size, s.checksums.Saved(), len(file))
	}
	x.misdirect(blocks - 100)
	x.checkServed(true)

	// A truncation into the saved entries discards them, so they never meet the new batches.
	x.batches = slices.Concat(x.batches[:10], lookalikeBatches(10, 40, batchBytes, "n"))
	x.runTask(func(t *task.Task) {
		l := x.replica(0)
		for copying := l.TryTruncate(10); copying != nil; copying = l.TryTruncate(10) {
			mustWait(t, copying)
		}
		for _, p := range x.batches[10:] {
			for _, err := l.AppendAsFollower(p); err != nil; _, err = l.AppendAsFollower(p) {
				t.Sleep(t.Loop().Now().Add(time.Millisecond))
			}
		}
	})
	x.checkpoint()
	x.checkpoint() // the first may leave the batches unsynced, and checkServed looks for them in the file
	x.reopen()
	x.checkServed(true)
}

// The sample has 150 records of 10,000 bytes. The checksums of its closed segment are in a file, and
// those of the active one in the checkpoints.
func TestSampleOfChecksumsStillMatches(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.unpack(t, "testdata/checksums-1.tar.gz")
	for _, l := range r.mustOpen().Logs().All {
		if l.Name != "orders-0" {
			continue
		}
		isCovered := func(s *logSegment) bool { return s.checksums.Covered() == s.size && !s.checksums.HasVoid() }
		if len(l.segments) != 2 || !isCovered(l.segments[0]) || !isCovered(l.segments[1]) {
			t.Fatalf("the %d segments lack checksums", len(l.segments))
		}
		r.runTask(func(t *task.Task) { scrubLog(t, l) })
		if saved := l.segments[0].checksums.Saved(); l.End() != 150 || l.IsCorrupt() || saved == 0 {
			t.Errorf("got %d records, %d saved entries and the corrupt ranges %v", l.End(), saved, l.CorruptRanges())
		}
		return
	}
	t.Error("the topic is missing")
}
