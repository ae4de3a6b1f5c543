package storage

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
)

// Apache Kafka compacts: batches may be missing anywhere in a log that it left, but at its end. Whoever asks for an offset that
// is gone gets the next batch. Only the files tell where offsets are missing, so what a load found of it is remembered: a reader
// would ask for ever otherwise.

// offsetGap is a range of offsets that no batch of the log holds.
type offsetGap struct{ from, end record.Offset }

// offsetGaps holds the gaps that reads have found most recently, at most env.LimitHoles of them.
type offsetGaps []offsetGap

// skip returns the offset, or where the holes that it lies in end.
func (gaps offsetGaps) skip(at record.Offset) record.Offset {
	for i := 0; i < len(gaps); i++ {
		if h := gaps[i]; h.from <= at && at < h.end {
			at, i = h.end, -1
		}
	}
	return at
}

// GapEnd returns where the offsets end that no batch holds, from this one on, as far as reads have found: the offset itself if
// there may be one for it.
func (l *Log) GapEnd(from record.Offset) record.Offset { return min(l.gaps.skip(from), l.end) }

// addGap remembers that no batch holds the offsets. A hole that continues another is merged with
// it, so that a reader never needs more than one entry, however many empty segments it crosses.
func (l *Log) addGap(from, end record.Offset) {
	if i := slices.IndexFunc(l.gaps, func(h offsetGap) bool { return h.end == from }); i >= 0 {
		from = l.gaps[i].from
		l.gaps = slices.Delete(l.gaps, i, i+1)
	}
	if len(l.gaps) == l.directory.env.Limits.Of(env.LimitHoles) {
		l.gaps = append(l.gaps[:0], l.gaps[1:]...)
	}
	l.gaps = append(l.gaps, offsetGap{from, end})
}
