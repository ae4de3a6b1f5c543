package backup

import (
	"fmt"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// partition is a partition of a cut, and its copy. This file decides whether a copy is valid.
type partition struct {
	*metadata.Partition
	leadership string                  // see archive.Source.Leader
	start      int64                   // the log start offset before the cut
	atCut      protocol.BackupLogState // its high watermark is the end of the cut
	log        archive.Log
}

// partitionError invalidates a cut, but does not keep other partitions from being copied.
type partitionError struct {
	partition *partition
	cause     error
}

func (e partitionError) Error() string {
	return fmt.Sprintf("partition %s-%d: %v", e.partition.Topic, e.partition.ID, e.cause)
}

func (e partitionError) Unwrap() error { return e.cause }

// supersededSlackBytes keeps small compacted logs from being copied again and again.
const supersededSlackBytes = 1 << 20

// reconcile reduces the earlier copy to what is valid for this cut. If mayShrink is set, it also
// discards a copy that consists mostly of records which compaction has removed since.
func (p *partition) reconcile(mayShrink bool) {
	if p.Topic == protocol.TransactionState.String() {
		// No commit is in progress at a cut, and a restore aborts all open transactions.
		p.log = p.emptyLog(p.atCut.HighWatermark)
		return
	}
	l := &p.log
	l.Start = p.start
	for len(l.Chunks) > 0 && l.Chunks[0].End <= l.Start {
		l.Chunks = l.Chunks[1:]
	}
	wasTruncated := p.atCut.EpochBefore != l.Source.LastEpoch || p.atCut.HighWatermark < l.Source.HighWatermark
	// Removed records return with a disk snapshot, or with a leader that had not learned of their removal.
	lacksStart := len(l.Chunks) == 0 || l.Chunks[0].Base > l.Start
	isBloated := mayShrink && p.isCompacted() && l.Bytes() > 2*p.atCut.LocalBytes+supersededSlackBytes
	if lacksStart || wasTruncated || isBloated || p.hasMissedPurge(p.atCut) {
		p.log = p.emptyLog(p.start)
	}
}

func (p *partition) emptyLog(start int64) archive.Log {
	return archive.Log{
		LogID: archive.IDOf(p.Partition), Start: start, End: start,
		Source: archive.Source{Leader: p.leadership, Purges: p.atCut.Purges, CleanEnd: p.atCut.CleanEnd},
	}
}

func (p *partition) isCompacted() bool { return p.atCut.CleanEnd > p.start }

// needsComparison reports whether the copy's last batch came from another leader.
func (p *partition) needsComparison() bool { return p.log.Source.Leader != p.leadership }

func (p *partition) isCopied() bool {
	return p.log.End >= p.atCut.HighWatermark && !p.needsComparison()
}

// hasMissedPurge reports whether the leader may have removed a tombstone or a marker that the copy
// lacks and that applies to one of its records. It is rule S33 for a backup.
func (p *partition) hasMissedPurge(now protocol.BackupLogState) bool {
	source := &p.log.Source
	isUnchanged := source.Leader == p.leadership && source.Purges == now.Purges
	return !isUnchanged && min(now.PurgedEnd, now.HighWatermark) > max(p.log.End, source.CleanEnd)
}

// isCompactedBeyondCut reports whether the leader may have removed a value in favor of one that the
// cut excludes, or whose transaction is open at the cut.
func (p *partition) isCompactedBeyondCut(now protocol.BackupLogState) bool {
	return now.CompactedEnd > max(p.atCut.LastStableOffset, p.atCut.CompactedEnd)
}

// isOtherBatch reports whether the leader's batch at the copy's last offset differs from the copied
// one by more than compaction. A cluster that returned from a disk snapshot repeats leader epochs.
func (p *partition) isOtherBatch(h record.Header) bool {
	old := p.log.Source.LastBatch
	if old.Count == 0 || h.Count == 0 {
		return false
	}
	current := archive.BatchOf(h)
	mayBeRewritten := current.Count != old.Count || current.DeleteHorizon != old.DeleteHorizon
	if mayBeRewritten {
		return current.Base != old.Base || current.Producer != old.Producer || int64(h.EndOffset()) != p.log.End
	}
	return current != old
}
