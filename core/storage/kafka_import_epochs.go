package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// importEpochs reads the log's leader-epoch-checkpoint.
func (li logImporter) importEpochs(t *task.Task) error {
	l := li.log
	p, err := readFile(t, l.directory.env.Disk, l.dir.path()+"/"+segment.LeaderEpochFile, maxWholeFileBytes)
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	lines, err := segment.DecodeEpochs(p)
	for _, e := range lines {
		l.epochs.Restore(EpochStart(e))
	}
	return err
}

// fitEpochs makes the leader epochs cover exactly the log's offsets, from start to end. Kafka stores
// the epochs and the log start offset at different times, so after a crash either can be ahead.
func (im *importer) fitEpochs(t *task.Task, l *Log, start, end record.Offset) error {
	l.epochs.TruncateEnd(end + 1) // a crash can lose the records before an epoch whose start is synced
	known, knownFrom := slices.Clone(l.epochs.All()), end
	if len(known) > 0 {
		knownFrom = known[0].Start
	}
	if start < knownFrom {
		// Epochs can only be appended, so the known ones are added again after the earlier ones.
		l.epochs.TruncateEnd(0)
		im.hasAllEpochs, im.rise = false, epochRise{}
		for _, s := range l.segments {
			if s.end <= start || s.base >= knownFrom {
				continue
			}
			if err := im.scanEpochs(t, l, s, knownFrom); err != nil {
				return err
			}
		}
		for _, e := range known {
			l.epochs.Begin(e.Epoch, e.Start)
		}
	}
	l.epochs.TruncateStart(start) // a checkpoint cannot hold an earlier start
	return nil
}

// scanEpochs adds the leader epochs of the segment's batches below end. Corruption is left for
// readers to detect.
func (im *importer) scanEpochs(t *task.Task, l *Log, s *logSegment, end record.Offset) error {
	file, err := im.d.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	f := fileWithZeros(t, file, int64(s.size))
	f.End, f.GapsEnd = s.end, s.end
	return f.Walk(locate.Cursor{Offset: s.base}, func(span *locate.Span) bool {
		if span.Kind != locate.Confirmed {
			return true
		}
		if span.Header.BaseOffset >= end {
			return false
		}
		im.screenEpoch(l, &span.Header)
		l.importer().importEpoch(&span.Header)
		return true
	})
}

// importEpoch begins the batch's leader epoch, if it is a new one.
func (li logImporter) importEpoch(h *record.Header) {
	if h.LeaderEpoch > li.log.epochs.Latest() {
		li.log.epochs.Begin(h.LeaderEpoch, h.BaseOffset)
	}
}

// epochRise is a batch that has begun a leader epoch, and that no batch has followed yet.
type epochRise struct {
	log      *Log
	base     record.Offset
	previous record.LeaderEpoch
}

// screenEpoch keeps a corrupt leader epoch, which no CRC covers, out of the log's epochs. Reads then
// reject that batch, instead of all later ones.
func (im *importer) screenEpoch(l *Log, h *record.Header) {
	rise, latest := im.rise, l.epochs.Latest()
	im.rise = epochRise{}
	if rise.log == l && rise.previous <= h.LeaderEpoch && h.LeaderEpoch < latest { // epochs never fall
		l.epochs.TruncateEnd(rise.base)
		latest = rise.previous
		if latest < 0 { // the corrupt batch is the log's first
			latest = h.LeaderEpoch
		}
		l.epochs.Begin(latest, rise.base) // the corrupt epoch may have replaced an entry at that offset
	}
	switch {
	case h.LeaderEpoch <= latest:
	case im.hasAllEpochs:
		h.LeaderEpoch = latest
	default:
		im.rise = epochRise{l, h.BaseOffset, latest}
	}
}
