package storage

import (
	"encoding/binary"
	"fmt"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
)

// Under durability=replicated a batch is acknowledged once it would survive a process crash, for
// which the page cache suffices. A large append therefore goes through the page cache, and does not
// wait for the device, unless that is faster (page_cache_bypass.go):
//
//	write     one buffered write puts the batches in the file
//	journal   a Written entry lists them with their CRCs; they are acknowledged when it is written
//	sync      soon afterwards the files are synced, and a Synced entry records up to which offset
//	          (large_append_sync.go)
//
// A power loss may destroy any part of what neither a Synced entry nor a checkpoint covers.
// Recovery verifies those batches and truncates the log at the first torn one
// (large_append_recovery.go).

// acksFromPageCache reports whether large appends are acknowledged once they are in the page cache.
func (d *Directory) acksFromPageCache() bool { return d.options.Durability == Replicated }

// largeAppendKind returns the kind of journal entry that records large appends.
func (d *Directory) largeAppendKind() journal.Kind {
	if d.acksFromPageCache() {
		return journal.Written
	}
	return journal.Filed
}

// bypassesJournal reports whether the batch is a large append, whose bytes are not in the journal.
func (b *batchInfo) bypassesJournal() bool { return b.location.Segment == 0 || b.location.IsExternal() }

// isOnlyInFile reports whether the segment file holds the only copy of a batch that is not known to
// be corrupt.
func (b *batchInfo) isOnlyInFile() bool { return b.bypassesJournal() && !b.lost }

// replayWritten replays a Written entry. Recovery verifies the batches after the replay.
func (rp logReplayer) replayWritten(e *journal.Entry) error {
	_, err := rp.replayBatches(e)
	if mutant.On(mutant.WrittenTrusted) && err == nil {
		rp.log.syncer.trustFilesUpTo(rp.log.End(), nil)
	}
	return err
}

// syncedEntryBytes is the size of a Synced entry's body: the synced size of the last file (uint32)
// and the payload's CRC (uint32). The entry's Base is the base offset of that file. As in a Filed
// entry, the payload is the file's partly filled last block.
const syncedEntryBytes = 8

// journalSynced appends a Synced entry with the log's synced end.
func (la *largeAppender) journalSynced() {
	l, d := la.log, la.log.directory
	s, at := l.positionOf(l.offsets.SyncedEnd())
	// recovery had no space for its checkpoint; the next checkpoint records the synced position
	if s == nil || !d.journal.Allows(journal.Synced) {
		return
	}
	l.markChanged()
	body := binary.BigEndian.AppendUint32(make([]byte, 0, syncedEntryBytes), at)
	d.journal.Append(journal.Entry{
		Kind: journal.Synced, Flags: journal.FlagRequired, Log: uint64(l.Number), Base: int64(s.base),
		End:  int64(l.offsets.SyncedEnd()),
		Body: binary.BigEndian.AppendUint32(body, record.Checksum(l.lastBlock.Synced())),
	}, l.lastBlock.Synced(), false)
}

// replaySynced replays a Synced entry.
func (rp logReplayer) replaySynced(e *journal.Entry, payload []byte) error {
	l := rp.log
	if len(e.Body) != syncedEntryBytes || record.Offset(e.End) > l.End() {
		return fmt.Errorf("%w: log %d (%s) ends at %d, but its files are durable up to %d", errInconsistentJournal,
			l.Number, l.Name, l.End(), e.End)
	}
	if record.Offset(e.End) <= l.offsets.SyncedEnd() {
		return nil
	}
	if record.Checksum(payload) != binary.BigEndian.Uint32(e.Body[4:]) {
		payload = nil
	}
	// The files exist, even if an older checkpoint does not list them because they were not yet
	// durable. A file that is wrongly taken to be missing would be recreated empty.
	for _, s := range l.segments {
		s.fileExists = s.fileExists || s.base < record.Offset(e.End)
	}
	l.dir.durable = true
	l.syncer.trustFilesUpTo(record.Offset(e.End), payload)
	return nil
}
