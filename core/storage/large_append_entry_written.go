package storage

import (
	"encoding/binary"
	"fmt"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// Under durability=replicated a batch counts when it survives the process, and the system's memory does. So a large append is written to its
// file through that memory, and nobody waits for the device:
//
//	write     the file gets the batches in one write, which returns when the system has them
//	tell      an entry of the kind Written names them with their checksums; they count when its commit is written
//	prove     soon after, files are synced, and then an entry of the kind Synced says how far (large_append_sync.go)
//
// What the last such entry, or the state of a checkpoint, does not vouch for may be gone after a power loss, in any part. So the next start
// looks at those batches, and cuts the log at the first that is not whole (large_append_recovery.go).

// acksFromPageCache says whether large appends count when the system's memory has them.
func (d *Directory) acksFromPageCache() bool { return d.options.Durability == Replicated }

// largeAppendKind returns the kind of the entry that names large appends.
func (d *Directory) largeAppendKind() journal.Kind {
	if d.acksFromPageCache() {
		return journal.Written
	}
	return journal.Filed
}

// bypassesJournal says whether the batch stands in its file and not in the journal.
func (b *batchInfo) bypassesJournal() bool { return b.location.Segment == 0 || b.location.IsExternal() }

// isOnlyInFile says whether the segment file holds the only copy of a batch that is not known to be
// corrupt.
func (b *batchInfo) isOnlyInFile() bool { return b.bypassesJournal() && !b.lost }

// replayWritten adds the batches of such an entry to the log. Whether its file has them, a start finds out when everything is redone.
func (l *Log) replayWritten(e *journal.Entry) error {
	_, err := l.replayBatches(e)
	if mutant.On(mutant.WrittenTrusted) && err == nil {
		l.trustFilesUpTo(l.end, nil)
	}
	return err
}

// syncedEntryBytes is the size of the body of an entry of the kind Synced: the size of the last of those files uint32, and the checksum of the
// payload uint32. Base is the offset that the file begins with. The payload is what the file has after its last whole block, as in the kind
// Filed.
const syncedEntryBytes = 8

// journalSynced has the journal say up to where the log's files are durable.
func (l *Log) journalSynced() {
	d := l.directory
	s, at := l.positionOf(l.writeback.syncedEnd)
	if s == nil || !d.journal.Allows(journal.Synced) { // a start had no room for a checkpoint of its own; the next one says the same
		return
	}
	body := binary.BigEndian.AppendUint32(make([]byte, 0, syncedEntryBytes), at)
	d.journal.Append(journal.Entry{
		Kind: journal.Synced, Flags: journal.FlagRequired, Log: uint64(l.Number), Base: int64(s.base),
		End:  int64(l.writeback.syncedEnd),
		Body: binary.BigEndian.AppendUint32(body, record.Checksum(l.lastBlock.synced)),
	}, l.lastBlock.synced, false)
}

// replaySynced has the log's files count as durable as far as such an entry says.
func (l *Log) replaySynced(e *journal.Entry, payload []byte) error {
	if len(e.Body) != syncedEntryBytes || record.Offset(e.End) > l.end {
		return fmt.Errorf("%w: log %d (%s) ends at %d, and its files are durable up to %d", errInconsistentJournal,
			l.Number, l.Name, l.end, e.End)
	}
	if record.Offset(e.End) <= l.writeback.syncedEnd {
		return nil
	}
	if record.Checksum(payload) != binary.BigEndian.Uint32(e.Body[4:]) {
		payload = nil
	}
	// The files are there, whatever an older checkpoint says: it names only those that were durable when it was written. One that is taken for
	// missing would be made anew, without its records.
	for _, s := range l.segments {
		s.fileExists = s.fileExists || s.base < record.Offset(e.End)
	}
	l.dir.durable = true
	l.trustFilesUpTo(record.Offset(e.End), payload)
	return nil
}
