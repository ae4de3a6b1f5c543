package storage

import (
	"encoding/binary"
	"errors"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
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
	return d.unlink(t, path)
}

// findUnknownBatches sets the item's size, and its name and range if the file has intact batches
// that the log neither has nor has deleted.
func (pd *partitionDir) findUnknownBatches(t *task.Task, file env.File, item *QuarantineItem) (err error) {
	if item.Bytes, err = file.Size().Wait(t); err != nil {
		return err
	}
	crc := uint32(0)
	//core:task EachIntactBatch calls it before it returns
	read := func(p []byte, at int64) error { return readOrZero(t, file, p, at) }
	return EachIntactBatch(item.Bytes, read, func(h *record.Header, p []byte) error {
		if h.BaseOffset >= 0 && h.EndOffset() > pd.log.start && !pd.hasInTail(h) {
			if item.Base < 0 {
				item.Base = h.BaseOffset
			}
			item.End, crc = max(item.End, h.EndOffset()), record.UpdateChecksum(crc, p[:record.HeaderBytes])
			item.Name = item.fileName(crc)
		}
		return nil
	})
}

// readOrZero fills p from the file, with zeros for unreadable blocks.
func readOrZero(t *task.Task, file env.File, p []byte, at int64) error {
	if _, err := file.ReadAt(p, at).Wait(t); !errors.Is(err, env.ErrIO) {
		return err
	}
	for len(p) > 0 {
		n := min(len(p), env.BlockBytes-int(at%env.BlockBytes))
		if _, err := file.ReadAt(p[:n], at).Wait(t); err != nil {
			clear(p[:n])
		}
		p, at = p[n:], at+int64(n)
	}
	return nil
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

// EachIntactBatch calls visit for each batch with a valid CRC in a file of the given size, and skips
// all other bytes. read must fill its buffer from the position. The first error ends the iteration.
func EachIntactBatch(size int64, read func(p []byte, at int64) error, visit func(*record.Header, []byte) error) error {
	var p []byte // the file from position at on
	for at, need := int64(0), int64(record.HeaderBytes); size-at >= record.HeaderBytes; {
		if int64(len(p)) < need {
			p = make([]byte, min(max(need, scanBytes), size-at))
			if err := read(p, at); err != nil {
				return err
			}
		}
		step, length := int64(1), int64(binary.BigEndian.Uint32(p[8:]))+12
		if p[16] == 2 && length >= record.HeaderBytes && length <= size-at { // the magic byte
			if need = length; int64(len(p)) < need {
				continue
			}
			if h, err := record.Check(p[:length]); err == nil {
				if err := visit(&h, p[:length]); err != nil {
					return err
				}
				step = length
			}
		}
		p, at, need = p[step:], at+step, record.HeaderBytes
	}
	return nil
}
