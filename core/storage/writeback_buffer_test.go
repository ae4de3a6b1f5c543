package storage

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Large batches are written back directly from the arena, between small ones that are copied. The
// file matches the appended bytes exactly, and so does the log after a power loss at any point.
func TestLargeBatchesAreWrittenBackInPlace(t *testing.T) {
	sizes := []int{100, 70_000, 300, 5000, 66_000, 130_000, 4096, 100, 200_000, 65_536, 65_600}
	moments := 12
	if testing.Short() {
		moments = 3
	}
	for moment := range moments {
		r := newHarness(uint64(60+moment), simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Journal.SegmentBytes, r.options.Journal.BytesMax, r.options.Journal.ArenaBytesMax = 1<<20, 32<<20, 16<<20
		r.options.CheckpointBytes = 4 << 20
		d := r.mustOpen()
		var l *Log
		r.step(func() { l = d.Create(topic, 0, "orders-0") })
		for i := range 4 * len(sizes) {
			text := strings.Repeat(string(rune('a'+i%26)), sizes[(i*7+moment)%len(sizes)])
			r.step(func() { mustAppendAsLeader(l, newBatch(l.End(), 1, 1, text), 1) })
			if i%5 == 0 {
				r.advance(20 * time.Millisecond)
			}
		}
		r.advance(time.Duration(moment) * 3 * time.Millisecond)
		placed := 0
		for _, b := range l.tail {
			if b.bytes < minAlignedBatchBytes {
				continue
			}
			placed++
			if b.location.Position%env.BlockBytes != b.position%env.BlockBytes {
				t.Errorf("a batch of %d bytes is at position %d in the journal and %d in its file", b.bytes, b.location.Position, b.position)
			}
		}
		var want, file []byte
		r.runTask(func(tk *task.Task) {
			want = readAllBatches(tk, l)
			if file = fileBytes(tk, d, l); len(file) < len(want)/2 || !bytes.HasPrefix(want, file) {
				t.Errorf("moment %d: the file's %d bytes are not those that were appended", moment, len(file))
			}
		})
		r.crash(simdisk.PowerLoss)
		l = r.mustOpen().Find(topic, 0)
		r.runTask(func(tk *task.Task) {
			if got := readAllBatches(tk, l); !bytes.HasPrefix(want, got) || len(got) < len(want)/2 || len(l.CorruptRanges()) > 0 {
				t.Errorf("moment %d: after the power loss, %d of %d bytes remain, or they differ", moment, len(got), len(want))
			}
		})
		if placed == 0 {
			t.Error("no large batch was checked")
		}
	}
}

// fileBytes returns the log's data in its only segment file.
func fileBytes(t *task.Task, d *Directory, l *Log) []byte {
	file, err := d.env.Disk.Open(l.dir.segmentPath(l.segments[0]), env.OpenExisting).Wait(t)
	if err != nil {
		return nil
	}
	defer file.Close()
	p := make([]byte, l.writeback.fileBytes(l.segments[0]))
	n, err := file.ReadAt(p, 0).Wait(t)
	if err != nil {
		return nil
	}
	return p[:n]
}

// A write buffer consists of whole blocks that together equal the bytes added. Blocks added in
// place are not copied.
func TestAPieceCopiesNoWholeBlockOfALargeBatch(t *testing.T) {
	const block = env.BlockBytes
	source := make([]byte, 20*block)
	for i := range source {
		source[i] = byte(i/7) + 1
	}
	for _, lead := range []int{0, 1, 100, block - 1} {
		for _, length := range []int{2 * block, 2*block + 1, 3*block - lead, 9*block + 17} {
			var w writeBuffer
			var held countingPin
			w.begin(make([]byte, 30*block), source[:lead])
			w.addInPlace(source[lead:lead+length], &held)
			w.add(source[lead+length : lead+length+300])
			var got []byte
			w.pad()
			parts := w.parts
			shared := 0
			for _, p := range parts {
				if got = append(got, p...); &p[0] == &source[roundUp(lead)] {
					shared += len(p)
				}
			}
			used := lead + length + 300
			if !bytes.Equal(got[:used], source[:used]) || len(got) != roundUp(used) || len(bytes.Trim(got[used:], "\x00")) > 0 {
				t.Errorf("%d bytes after %d: the parts differ from what was added", length, lead)
			}
			if want := (lead+length)&^(block-1) - roundUp(lead); shared != want || len(w.pins) != 1 {
				t.Errorf("%d bytes behind %d: %d were not copied, want %d", length, lead, shared, want)
			}
			if !bytes.Equal(w.lastBlock(), source[used&^(block-1):used]) {
				t.Errorf("%d bytes after %d: wrong last block", length, lead)
			}
		}
	}
}

// countingPin is a pin that counts its releases.
type countingPin int

func (c *countingPin) Release() { *c++ }
