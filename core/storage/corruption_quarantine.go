package storage

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// A batch that fails verification is marked as lost, and writeback puts zeros in its place, because
// stale bytes there could pass for batches of the log. But the segment file may hold the only copy
// of most of the batch's records, so those bytes are first copied to a quarantine file (rule J10).

// QuarantinedBatchPrefix is the name prefix of quarantined batches, which are stored in the root of
// the log directory. Earlier releases wrote such files with names that ParseQuarantineName rejects.
const QuarantinedBatchPrefix = "quarantine-batch-"

// quarantineLost quarantines every lost batch that has not been written back yet. Requires: the
// caller holds the files lock. Errors: errStale, I/O errors.
func (wb *logWriteback) quarantineLost(t *task.Task, g guard) error {
	l := wb.log
	if len(l.corrupt) == 0 {
		return nil
	}
	for i := l.tail.search(wb.log.offsets.FileEnd()); i < len(l.tail); i++ {
		b := l.tail[i]
		if !b.lost || b.quarantined {
			continue
		}
		if err := g.waitForWrite(t, func(t *task.Task) error { return wb.quarantine(t, &b) }); err != nil {
			return err
		}
		i = l.tail.search(b.base) // the tail may have been trimmed meanwhile
		l.tail[i].quarantined = true
	}
	return nil
}

// quarantine makes a durable copy of the bytes that the segment file holds at a batch's position,
// unless they are all zeros or the disk is full.
func (wb *logWriteback) quarantine(t *task.Task, b *batchInfo) error {
	l := wb.log
	d, s := l.directory, l.segments.containing(b.base)
	blockOffset := int(b.position % env.BlockBytes)
	blocks := d.env.Disk.Buffer(blockOffset + int(b.bytes))
	defer d.env.Disk.FreeBuffer(blocks)
	clear(blocks)
	sc := &scanner{guard: l.guard(), segment: s, isFinal: true}
	if _, err := sc.readFile(t, b.position-uint32(blockOffset), blocks[:roundUp(blockOffset+int(b.bytes))]); err != nil {
		return err
	}
	p := blocks[blockOffset:][:b.bytes]
	if !slices.ContainsFunc(p, func(c byte) bool { return c != 0 }) {
		return nil
	}
	// With the checksum in the name, a recovery that finds the batch partly zeroed after another
	// crash does not replace the first copy.
	item := l.newQuarantineItem(QuarantineBatch, b.base, b.end)
	item.Name, item.Bytes = item.fileName(record.Checksum(p)), int64(len(p))
	path := d.options.Dir + "/" + item.Name
	d.quarantine.names.lock(t)
	err := d.overwriteFile(t, removal.Recopied, path, p)
	d.files.invalidate(path)
	if err == nil {
		d.addQuarantined(item, l.isDropped())
	}
	d.quarantine.names.unlock()
	if err == nil {
		err = d.syncDir(t, d.options.Dir)
	}
	switch {
	case err == nil:
		event.StorageBatchQuarantined.With(l.Name).Logf(d.env.Log, "the %d corrupt bytes at position %d of %s were copied to %s",
			b.bytes, b.position, l.dir.segmentPath(s), path)
	case lacksSpace(err):
		event.StorageBatchNotQuarantined.With(l.Name).Logf(d.env.Log, "the %d corrupt bytes at position %d of %s could not be copied: %v",
			b.bytes, b.position, l.dir.segmentPath(s), err)
		return nil
	}
	return err
}
