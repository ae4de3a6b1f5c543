package storage

import (
	"strings"

	"barnabas/core/mutant"
	"barnabas/core/storage/segment"
)

// Files that compaction has replaced stay in their place until a durable checkpoint names what took it: if the commit with the entry
// was damaged before, the log would go on with the old ones. Meanwhile they keep nobody from writing to the folder.

// discardReplaced takes the files of a segment that was replaced to the trash.
func (l *Log) discardReplaced(s *logSegment) {
	l.bytes -= int64(s.size)
	for _, kind := range segmentKinds {
		if mutant.On(mutant.ReplacedGoesEarly) {
			l.discardFile(s, kind, false)
			continue
		}
		l.discardFile(s, kind, true)
	}
}

// releaseReplaced lets the files go whose successors are named by a checkpoint that is durable now, and covers the commits up to the
// sequence. One whose log is gone went with its folder. One that a log still has, since the entry was lost, stays.
func (d *Directory) releaseReplaced(covered uint64) {
	kept := d.trash.items[:0:0]
	for _, w := range d.trash.items {
		if w.replaced && w.sequence <= covered {
			if l := d.logs.At(w.log); l == nil || l.ownsFile(w) {
				continue
			}
			w.replaced = false
			d.trash.pendingRenames.Set(w.partitionDir(), d.trash.pendingRenames.At(w.partitionDir())+1)
			d.trash.wake.Raise()
		}
		kept = append(kept, w)
	}
	d.trash.items = kept
}

// ownsFile says whether the file is one of the log's segments'.
func (l *Log) ownsFile(w *trashItem) bool {
	name := w.from[strings.LastIndexByte(w.from, '/')+1:]
	f, ok := segment.ParseFileName(name)
	if rewritten, is := segment.ParseRewritten(name); is {
		f, ok = rewritten.FileName, true
	}
	if !ok {
		return false
	}
	s := l.segments.withBase(f.Offset)
	return s != nil && s.fileName(f.Kind) == name
}

// contains says whether a file of that name waits to be removed.
func (tr *trash) contains(from string) bool {
	for _, w := range tr.items {
		if w.from == from {
			return true
		}
	}
	return false
}
