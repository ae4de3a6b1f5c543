package storage

import (
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Batches that fit into a hole need not have its records: a delete horizon or recompression can give a
// compacted batch its earlier size. Where other records could do harm, a patch must also have the
// checksums that remain in the hole. Otherwise the repair merges the logs.
//
// If that merge fails, the size suffices unless a remaining header contradicts it. The range would
// otherwise stay offline, although an equal copy almost certainly exists.

// needsConfirmation reports whether a donor's batch could bring back a record that compaction has
// removed from this log, or lack a tombstone or marker that this log still needs.
func (r *repair) needsConfirmation(h *record.Header, donor *donorState) bool {
	cleanEnd := max(r.log.compaction.cleanEnd, r.log.progress.copiedCleanEnd.Offset)
	mayHaveMore := max(h.BaseOffset, donor.cleanEnd) < cleanEnd
	mayBePurged := !hasAllRecords(h) && h.BaseOffset < donor.purgedEnd
	return mayHaveMore || mayBePurged && cleanEnd < max(h.EndOffset(), donor.cleanEnd)
}

// confirm returns errOtherLayout if what remains in the file does not support the patch.
func (r *repair) confirm(t *task.Task, file env.File, p *patch) error {
	if !p.needsConfirmation {
		return nil
	}
	remains := make([]byte, len(p.bytes))
	if err := readOrZero(t, file, remains, int64(p.position)); err != nil {
		return err
	}
	for _, h := range p.headers {
		if sum, _ := record.StoredChecksum(remains); sum != h.CRC && (!r.trustsSizes || hadOtherRecords(remains, &h)) {
			r.hasUnconfirmed = true
			return errOtherLayout
		}
		remains = remains[h.Length:]
	}
	return nil
}

// hadOtherRecords reports whether a corrupt batch has the offsets of h, and another plausible record count.
func hadOtherRecords(remains []byte, h *record.Header) bool {
	own, err := record.ParseHeader(remains)
	hasSameOffsets := err == nil && own.BaseOffset == h.BaseOffset && own.LastOffsetDelta == h.LastOffsetDelta
	return hasSameOffsets && own.Count != h.Count && 0 < own.Count && own.Count-1 <= own.LastOffsetDelta
}
