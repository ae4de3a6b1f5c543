package precondition

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// This file checks the elections in which a voter takes part while its directory is a copy (rule S65).

// candidate is what a process has learned from the vote requests of another node.
type candidate struct {
	firstAt task.Instant
	oldest  logPosition // a grant may be sent after later requests have arrived
}

func (p *Process) recordCandidate(m *protocol.VoteRequest) {
	if len(m.Topics) == 0 || len(m.Topics[0].Partitions) == 0 {
		return
	}
	row := &m.Topics[0].Partitions[0]
	c, isKnown := p.quorum.candidates[row.ReplicaId]
	if !isKnown {
		c.firstAt = p.now()
	}
	if !isKnown || positionOf(row).compare(c.oldest) < 0 {
		c.oldest = positionOf(row)
	}
	p.quorum.candidates[row.ReplicaId] = c
}

// votersAwaitedByCopy returns the other voters, or nil if this node's directory is no copy.
func (p *Process) votersAwaitedByCopy() (ids []int32) {
	q := p.broker.Quorum()
	if q == nil || !p.broker.Process.Directory().IsCopy() || len(q.VoterSet()) < 2 {
		return nil
	}
	for _, v := range q.VoterSet() {
		if v.ID != p.broker.ID {
			ids = append(ids, v.ID)
		}
	}
	return ids
}

// objectionOfCopy returns why this node must not support a candidate with the log, or "".
func (p *Process) objectionOfCopy(log logPosition) string {
	for _, id := range p.votersAwaitedByCopy() {
		switch c, isKnown := p.quorum.candidates[id]; {
		case !isKnown:
			return fmt.Sprintf("its directory is a copy, and it does not know the log of voter %d (rule S65)", id)
		case log.compare(c.oldest) < 0:
			return fmt.Sprintf("its directory is a copy, and voter %d has a newer log than the candidate (rule S65)", id)
		}
	}
	return ""
}

// checkCandidacyOfCopy checks an election that this node starts. A copy that leads begins a new
// history, so it must first leave the originals time for an election of their own.
func (p *Process) checkCandidacyOfCopy(row *protocol.VoteRequestPartitionData) {
	reason := p.objectionOfCopy(positionOf(row))
	minDelay := 2 * p.broker.RunningConfig.Duration("controller.quorum.election.timeout.ms")
	for _, id := range p.votersAwaitedByCopy() {
		if waited := p.now().Sub(p.quorum.candidates[id].firstAt); reason == "" && waited < minDelay {
			reason = fmt.Sprintf("its directory is a copy, and it has left voter %d only %v to win (rule S65)", id, waited)
		}
	}
	if !p.require(unjustifiedQuorumStep, reason == "") {
		p.reportf(unjustifiedQuorumStep, "starts an election in epoch %d, although %s", row.ReplicaEpoch, reason)
	}
}
