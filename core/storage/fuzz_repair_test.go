package storage

import (
	"math"
	"path/filepath"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// corrupt damages a synced segment file while the machine is off.
func (f *fuzzer) corrupt(t *task.Task, l *fuzzedLog) {
	f.flush(t, l)
	f.flush(t, l) // recovery may use either checkpoint
	f.process.exit = func() {
		isSynced := f.directory.Failure() == nil
		f.kill(simdisk.PowerLoss)
		if !isSynced || len(l.segments) == 0 {
			return
		}
		s := oneOf(f.random, l.segments...)
		kind, position := f.random.IntN(7), f.random.IntN(max(int(s.size), 1))
		f.logf("damage of kind %d in %s at position %d of %d", kind, l.dir.segmentPath(s), position, s.size)
		switch path := l.dir.segmentPath(s); kind {
		case 4, 5:
			f.misdirectWrite(path, position)
		case 6:
			f.machine.Inject(simdisk.Rule{
				Kinds: simdisk.Of(simdisk.OpReadAt), Files: path, Onto: "*.log", Effect: simdisk.Misdirect, Times: 1,
			})
		default:
			f.damageFile(path, kind, position)
		}
		if f.random.IntN(4) == 0 && kind < 4 { // a misplaced block without its checksum is a stated limit
			f.damageFile(l.dir.filePath(s, segment.Checksums), f.random.IntN(3), 8)
		}
		// The segment may be the active one, or become that through a truncation.
		f.damaged, l.damaged = true, l.damaged.Union(corrupt.Ranges{{Base: s.base, End: math.MaxInt64}})
	}
}

// misdirectWrite replaces a block of a file with one of any segment, preferably from the same position.
func (f *fuzzer) misdirectWrite(path string, position int) {
	sources := slices.DeleteFunc(f.machine.Files(), func(file string) bool { return !HoldsRecords(filepath.Base(file)) })
	if len(sources) == 0 {
		return
	}
	other, _ := f.machine.Bytes(oneOf(f.random, sources...))
	to := position &^ (env.BlockBytes - 1)
	from := min(to, len(other)&^(env.BlockBytes-1))
	f.machine.Rewrite(path, func(p []byte) []byte {
		block := p[min(to, len(p)):min(to+env.BlockBytes, len(p))]
		clear(block[copy(block, other[from:]):])
		return p
	})
}

// repair finds all corruption of a log, and repairs it from an intact replica.
func (f *fuzzer) repair(t *task.Task, l *fuzzedLog) {
	if len(l.damaged) == 0 {
		return
	}
	f.waitUntil(t, "a repair", func() bool {
		isComplete := scrubLog(t, l.Log) // a file that did not open may be damaged
		if len(l.corrupt) == 0 {
			return isComplete && f.checkClosedFileSizes(t, l.Log)
		}
		f.commit(t, l) // a rewrite waits for the high watermark
		f.logf("repair of %v", l.CorruptRanges())
		if err := l.Repair(t, []Donor{l.model.donate}, nil); err != nil {
			f.logf("repair: %v", err)
		} else {
			f.reached["repair"]++
		}
		return false
	})
}

// checkClosedFileSizes runs the scrub's check of sizes on the short files of closed segments, and reports
// whether there were none.
func (f *fuzzer) checkClosedFileSizes(t *task.Task, l *Log) (areWhole bool) {
	areWhole = true
	for _, s := range slices.Clone(l.segments) {
		content, exists := f.machine.Bytes(l.dir.segmentPath(s))
		if exists && s.end < l.offsets.SyncedEnd() && len(content) < int(s.size) {
			areWhole = false
			_ = l.directory.checkFileSize(t, l, s) // the caller repeats the check
		}
	}
	return areWhole
}

// donate responds like a replica that has all batches and has never compacted them.
func (m *logModel) donate(_ *task.Task, request []byte) ([]byte, error) {
	q, err := decodeRepairRequest(request)
	var response repairResponse
	response.stableEnd = m.lastStableOffset(m.end)
	switch {
	case q.from >= min(m.end, q.end):
		response.next = q.end
	case q.from < m.start:
		response.next = m.start
	default:
		for _, b := range m.batches[m.index(q.from) : m.index(min(m.end, q.end)-1)+1] {
			response.batches = append(response.batches, b.bytes...)
		}
		if q.isWhole {
			response.aborted = m.abortedIn(q.from, q.end)
		}
	}
	return response.encode(), err
}

func (m *logModel) abortedIn(from, end record.Offset) (all []AbortedTransaction) {
	open := map[int64]record.Offset{}
	for _, b := range m.batches {
		first, isOpen := open[b.ProducerID]
		if b.isAbort && isOpen && first < end && b.BaseOffset >= from {
			all = append(all, AbortedTransaction{
				Producer: b.ProducerID, First: first, Marker: b.BaseOffset, Stable: m.lastStableOffset(b.EndOffset()),
			})
		}
		if b.Attributes.IsControl() {
			delete(open, b.ProducerID)
		} else if !isOpen {
			open[b.ProducerID] = b.BaseOffset
		}
	}
	return all
}
