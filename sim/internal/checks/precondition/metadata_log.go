package precondition

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/view"
)

// This file checks that the metadata logs match where a fetch is accepted (rule S29), and what a node
// keeps when it deletes the start of its own (rule S17).

// metadataLogState is a process's metadata log after its last step.
type metadataLogState struct {
	log            *storage.Log  // nil until it is opened
	start, applied record.Offset // applied is at most the log end offset
	lastEpoch      record.LeaderEpoch
	wasCorrupt     bool // at any step
}

// checkMetadataFetch checks that a leader accepts only a fetch whose last record it has in the same
// epoch. The follower appends after that record, and counts toward commits with all records up to it.
// A node that looks for the leader may name the epoch of a later record, which is not durable yet. If the
// leader has that epoch too, their logs match up to its start.
func (p *Process) checkMetadataFetch(m *protocol.FetchRequest, response *protocol.FetchResponse) {
	isOfMetadata := len(m.Topics) == 1 && m.Topics[0].TopicId == protocol.MetadataTopicID()
	if !isOfMetadata || len(response.Responses) != 1 || len(response.Responses[0].Partitions) != 1 || len(m.Repair) > 0 {
		return
	}
	log, fetch, row := p.metadataLog.log, &m.Topics[0].Partitions[0], &response.Responses[0].Partitions[0]
	isAccepted := row.ErrorCode == protocol.ErrNone && row.DivergingEpoch.EndOffset < 0 && row.SnapshotId.EndOffset < 0
	last := record.Offset(fetch.FetchOffset) - 1
	if !isAccepted || log == nil || last < log.Start() || fetch.LastFetchedEpoch < 0 {
		return
	}
	epoch := log.Epochs().At(last)
	named, _ := log.Epochs().EndOf(record.LeaderEpoch(fetch.LastFetchedEpoch), log.End())
	sharesLaterEpoch := named > epoch && int32(named) == fetch.LastFetchedEpoch
	if !p.require(unjustifiedQuorumStep, last < log.End() && (int32(epoch) == fetch.LastFetchedEpoch || sharesLaterEpoch)) {
		p.reportf(unjustifiedQuorumStep,
			"accepts a fetch of node %d, whose metadata has epoch %d at offset %d; its own has epoch %d there, and ends at %d",
			m.ReplicaState.ReplicaId, fetch.LastFetchedEpoch, last, epoch, log.End())
	}
}

// checkMetadataStart checks that a node which deletes applied metadata keeps two snapshots from which the
// log continues. A leader's snapshot may replace a log that is corrupt, or behind it by offset or epoch.
func (p *Process) checkMetadataStart() {
	s := &p.metadataLog
	if s.log == nil {
		s.log = p.broker.Log(view.MetadataKey)
	}
	if s.log == nil {
		return
	}
	start := s.log.Start()
	deletesApplied := s.start < start && start <= s.applied && !p.hasSnapshotAfterEpoch(start, s.lastEpoch)
	s.start, s.applied, s.wasCorrupt = start, min(p.image().End, s.log.End()), s.wasCorrupt || s.log.IsCorrupt()
	s.lastEpoch = s.log.Epochs().At(s.log.End() - 1)
	if !deletesApplied || s.wasCorrupt || p.broker.MayHaveLostBytes() {
		return
	}
	if count := p.countSnapshotsFrom(start); !p.require(unjustifiedQuorumStep, count >= 2) {
		p.reportf(unjustifiedQuorumStep,
			"deletes its metadata log below offset %d; snapshots that reach that offset: got %d, want 2 (rule S17)", start, count)
	}
}

// snapshots returns the names of the snapshot files on the disk.
func (p *Process) snapshots() (found []storage.MetadataSnapshot) {
	for _, name := range p.broker.Disk.Names(view.DataDir + "/" + view.MetadataLogName) {
		var s storage.MetadataSnapshot
		if _, err := fmt.Sscanf(name, "%d-%d", &s.End, &s.Epoch); err == nil && view.IsCheckpoint(name) {
			found = append(found, s)
		}
	}
	return found
}

// hasSnapshotAfterEpoch reports whether a snapshot ends at the offset with a record of a later epoch. A log
// that ends in that epoch has diverged, so the image came from the snapshot and not from the log.
func (p *Process) hasSnapshotAfterEpoch(end record.Offset, epoch record.LeaderEpoch) bool {
	return slices.ContainsFunc(p.snapshots(), func(s storage.MetadataSnapshot) bool { return s.End == end && s.Epoch > epoch })
}

// countSnapshotsFrom counts the snapshots that end at the offset or later.
func (p *Process) countSnapshotsFrom(offset record.Offset) (count int) {
	for _, s := range p.snapshots() {
		if s.End >= offset {
			count++
		}
	}
	return count
}
