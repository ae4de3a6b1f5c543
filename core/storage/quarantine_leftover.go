package storage

import (
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// clearLeftover removes a segment file from a directory that has this log's name, but that no
// checkpoint records. Usually a crash left it, and the journal has all its batches. If the log lacks
// any, the file moves to the quarantine.
func (pd *partitionDir) clearLeftover(t *task.Task, path string) error {
	l, d := pd.log, pd.log.directory
	item := l.newQuarantineItem(QuarantineTail, -1, -1)
	if pd.isNew { // not left by this log, so nothing is known about the records
		item.Kind = QuarantineCommitted
	}
	file, err := d.files.acquire(t, path, env.OpenExisting)
	if err != nil {
		return err
	}
	if err = pd.findUnknownBatches(t, file, &item); err == nil && item.Name != "" {
		err = d.files.sync(t, file)
	}
	d.files.release(file)
	if err == nil && item.Name != "" {
		event.StorageLeftoverSetAside.With(l.Name).Logf(d.env.Talk,
			"%s has records that the log lacks, and is set aside as %s", path, item.Name)
		err = l.publishQuarantined(t, path, item)
	}
	if err != nil {
		return err
	}
	return d.unlink(t, removal.SetAside, path)
}

// findUnknownBatches sets the item's size, and its name and range if the file has intact batches
// that the log neither has nor has deleted.
func (pd *partitionDir) findUnknownBatches(t *task.Task, file env.File, item *QuarantineItem) (err error) {
	if item.Bytes, err = file.Size().Wait(t); err != nil {
		return err
	}
	crc := uint32(0)
	return eachIntactBatchIn(t, file, 0, item.Bytes, func(h *record.Header, p []byte, _ int64) {
		if h.BaseOffset >= 0 && h.EndOffset() > pd.log.LocalStart() && !pd.hasInTail(h) {
			if item.Base < 0 {
				item.Base = h.BaseOffset
			}
			item.End, crc = max(item.End, h.EndOffset()), record.UpdateChecksum(crc, p[:record.HeaderBytes])
			item.Name = item.fileName(crc)
		}
	})
}

func (pd *partitionDir) hasInTail(h *record.Header) bool {
	l, i := pd.log, pd.log.tail.search(h.BaseOffset)
	if i == len(l.tail) {
		return false
	}
	b := &l.tail[i]
	return !b.lost && b.base == h.BaseOffset && b.epoch == h.LeaderEpoch && int(b.bytes) == h.Length &&
		b.maxTimestamp == h.MaxTimestamp
}
