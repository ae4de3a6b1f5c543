package precondition

import (
	"fmt"
	"maps"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/replica"
)

// This file checks the two statements on which a backup's cut rests (rule T20): that no commit is in
// progress, and that none has been decided since.

// backupState is what has followed the process's last statement that no commit is in progress.
type backupState struct {
	isStated  bool
	commits   int64  // its count in that response
	decidedAt uint64 // the sequence number of the first commit decision after it, or 0
}

func (s *backupState) recordCommit(b *batch) {
	if s.decidedAt == 0 {
		s.decidedAt = b.sequence
	}
}

// OnCoordinatorLoaded implements the observer of package coordinator.
func (p *Process) OnCoordinatorLoaded(r *replica.Partition) {
	s := p.stateOf(r)
	s.hasLoaded, s.loadedIn = true, epochOf(r)
}

// checkBackupState checks the response to a backup's query. state may be nil.
func (p *Process) checkBackupState(q *protocol.BackupQuery, state *protocol.BackupState, since uint64) {
	if state == nil {
		return
	}
	s := &p.backup
	hasDecided := s.isStated && s.decidedAt != 0 && s.decidedAt < since
	if !p.require(unjustifiedResponse, !hasDecided || state.Commits > s.commits) {
		p.reportf(unjustifiedResponse,
			"tells a backup again that it has counted %d commits, but has decided one meanwhile (rule T20)", state.Commits)
	}
	// Any other query may let commits be decided between the reading of the state and the response.
	isImmediate := len(q.Logs) == 0 && !q.EndsHold && !q.ExportsMetadata && q.CompletedTo == ""
	if state.IsCommitting || !isImmediate {
		return
	}
	*s = backupState{isStated: true, commits: state.Commits}
	if reason := p.possibleCommit(); !p.require(unjustifiedResponse, reason == "") {
		p.reportf(unjustifiedResponse, "tells a backup that no commit is in progress, although %s (rule T20)", reason)
	}
}

// possibleCommit describes why a commit that the broker coordinates may have only some of its markers,
// or returns "".
func (p *Process) possibleCommit() string {
	topic := p.image().Topics.At(protocol.TransactionState.String())
	if topic == nil {
		return ""
	}
	for index, known := range topic.Partitions.All {
		if known.Leader != p.broker.ID {
			continue
		}
		r := p.replicaOf("", topic.ID, index)
		if r == nil || !p.stateOf(r).hasLoaded || p.stateOf(r).loadedIn != epochOf(r) {
			return fmt.Sprintf("it has not loaded %s-%d", topic.Name, index)
		}
		t := p.termOf(r, r.Log.End())
		if t == nil {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(t.transactions)) {
			latest := t.transactions[id].latest()
			if !latest.is(prepareCommit) {
				continue
			}
			if missing := p.missingMarker(latest); missing != "" {
				return fmt.Sprintf("transactional ID %.100q has %v, and %s", id, latest, missing)
			}
		}
	}
	return ""
}
