package storage

import (
	"strings"

	"barnabas/core/mutant"
	"barnabas/core/storage/internal/segment"
)

// Files that compaction replaced stay in place until a durable checkpoint lists their successor. If
// the commit that records the replacement were corrupted before then, recovery would continue with
// the old files. Meanwhile they do not block writes to the partition directory.

// discardReplaced moves the files of a replaced segment to the trash.
func (l *Log) discardReplaced(s *logSegment) {
	l.bytes -= int64(s.size)
	awaitsCheckpoint := true
	if mutant.On(mutant.ReplacedGoesEarly) {
		awaitsCheckpoint = false
	}
	for _, kind := range segmentKinds {
		l.dir.discardFile(s, kind, awaitsCheckpoint)
	}
}

// releaseReplaced allows deletion of the replaced files covered by a newly durable checkpoint,
// which includes the commits up to the sequence. A file of a dropped log is deleted with its
// directory. A file that a log still uses, because the replacement entry was lost, is kept.
func (d *Directory) releaseReplaced(covered uint64) {
	kept := d.trash.items[:0:0]
	for _, w := range d.trash.items {
		if w.replaced && w.sequence <= covered {
			if l := d.logs.At(w.log); l == nil || l.dir.ownsFile(w) {
				continue
			}
			w.replaced = false
			d.trash.addPendingRename(w)
			d.trash.wake.Raise()
		}
		kept = append(kept, w)
	}
	d.trash.items = kept
}

// ownsFile reports whether the file belongs to one of the log's segments.
func (pd *partitionDir) ownsFile(w *trashItem) bool {
	name := w.from[strings.LastIndexByte(w.from, '/')+1:]
	f, ok := segment.ParseFileName(name)
	if rewritten, is := segment.ParseRewritten(name); is {
		f, ok = rewritten.FileName, true
	}
	if !ok {
		return false
	}
	s := pd.log.segments.withBase(f.Offset)
	return s != nil && s.fileName(f.Kind) == name
}

// contains reports whether a file with that name awaits deletion.
func (tr *trash) contains(from string) bool {
	for _, w := range tr.items {
		if w.from == from {
			return true
		}
	}
	return false
}
