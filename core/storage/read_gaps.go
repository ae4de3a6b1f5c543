package storage

import (
	"slices"

	"barnabas/core/record"
	"barnabas/core/simhook"
)

// A log that Apache Kafka compacted may have offset gaps anywhere except at its end. A fetch for a
// removed offset returns the next batch. Only the segment files reveal the gaps, so the log
// remembers those that loads have found. Otherwise a reader would reload forever.

// offsetGap is a range of offsets that no batch of the log contains.
type offsetGap struct{ from, end record.Offset }

// offsetGaps holds the gaps that reads have found most recently, at most simhook.KnobHoles of them.
type offsetGaps []offsetGap

// skip returns the end of the gaps that cover the offset, or the offset itself if none does.
func (gaps offsetGaps) skip(at record.Offset) record.Offset {
	for i := 0; i < len(gaps); i++ {
		if h := gaps[i]; h.from <= at && at < h.end {
			at, i = h.end, -1
		}
	}
	return at
}

// GapEnd returns the end of the known offset gap that contains the offset, or the offset itself if
// no read has found a gap there.
func (l *Log) GapEnd(from record.Offset) record.Offset { return min(l.reads.gaps.skip(from), l.End()) }

// addGap records an offset gap. Adjacent gaps are merged, so that a reader needs only one entry
// however many empty segments it crosses.
func (rd *logReader) addGap(from, end record.Offset) {
	if i := slices.IndexFunc(rd.gaps, func(h offsetGap) bool { return h.end == from }); i >= 0 {
		from = rd.gaps[i].from
		rd.gaps = slices.Delete(rd.gaps, i, i+1)
	}
	if len(rd.gaps) == rd.log.directory.env.Knobs.Of(simhook.KnobHoles) {
		rd.gaps = append(rd.gaps[:0], rd.gaps[1:]...)
	}
	rd.gaps = append(rd.gaps, offsetGap{from, end})
}
