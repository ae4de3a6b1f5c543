package quorum

import (
	"errors"
	"time"

	"barnabas/core/internal/adaptive"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// This file extends the Raft node's timeouts on slow disks (rule T12). While the node waits for a disk,
// it gets no ticks for as long as the election timeout has grown. A pre-vote and a follower's wait for
// its leader involve no disk, so a partition does not delay the next election.

// diskWait identifies a wait for a disk. Any progress begins another wait.
type diskWait struct {
	kind     diskWaitKind
	offset   record.Offset
	sequence uint64 // of the durable election state
}

type diskWaitKind uint8

const (
	awaitsNoDisk     diskWaitKind = iota
	awaitsOwnDisk                 // for the election state or the log
	awaitsFollowers               // as the leader
	awaitsLeaderDisk              // as the leader, after the followers
	awaitsElection                // for the votes, and then for the winner's announcement
)

// diskWaits tracks the current wait, and learns from those that have ended.
type diskWaits struct {
	timeout      adaptive.Timeout // its base is the election timeout
	current      diskWait
	since        task.Instant
	decidedEpoch int32 // the latest epoch whose election has ended or timed out
}

// pausesTicks reports whether the current wait is within the extension.
func (w *diskWaits) pausesTicks(now task.Instant) bool {
	return w.current.kind != awaitsNoDisk && now.Sub(w.since) < w.timeout.Duration()-w.timeout.Base
}

// trackDiskWait follows each call to the Raft node.
func (q *Quorum) trackDiskWait() {
	w, now := &q.diskWaits, q.env.Loop.Now()
	if role := q.node.Role(); role != raft.Candidate && role != raft.Unattached {
		w.decidedEpoch = q.Epoch()
	}
	next := q.currentDiskWait()
	if next == w.current {
		return
	}
	switch waited := now.Sub(w.since); w.current.kind {
	case awaitsOwnDisk:
		w.timeout.Observe(now, 2*waited) // an election waits for two such writes in turn
	case awaitsFollowers:
		// Silent followers may as well be partitioned, so this wait only keeps a grown timeout from
		// shrinking. If their disks are slow, the votes of the next election show that.
		w.timeout.Observe(now, min(waited, w.timeout.Duration()/2))
	case awaitsLeaderDisk: // a leader that is slower than its followers is meant to time out
	case awaitsNoDisk, awaitsElection: // a split vote is no sign of a slow disk; see observeVote
	}
	w.current, w.since = next, now
}

func (q *Quorum) currentDiskWait() diskWait {
	switch {
	case q.node.Role() == raft.Leader && q.lacksFollowersForCommit():
		return diskWait{kind: awaitsFollowers, offset: q.node.Committed()}
	case q.node.Role() == raft.Leader && q.log.DurableEnd() < q.log.End():
		return diskWait{kind: awaitsLeaderDisk, offset: q.log.DurableEnd()}
	case !q.election.isDurable() || q.log.DurableEnd() < q.log.End():
		return diskWait{awaitsOwnDisk, q.log.DurableEnd(), q.election.durableSequence}
	case q.Epoch() != q.diskWaits.decidedEpoch:
		return diskWait{kind: awaitsElection}
	}
	return diskWait{}
}

// lacksFollowersForCommit reports whether too few followers have the first uncommitted record.
func (q *Quorum) lacksFollowersForCommit() bool {
	first, copies := max(q.node.Committed(), q.node.EpochStart()), 0
	for _, v := range q.node.Voters() {
		if v.ID == q.options.Self || q.node.VoterEnd(v.ID) > first {
			copies++
		}
	}
	return first < q.log.End() && copies <= len(q.node.Voters())/2
}

// requestTimeout returns the timeout of a Raft request. Only a vote is lost if its response is late.
func (q *Quorum) requestTimeout(r raft.Request) time.Duration {
	if r.Vote != nil && !r.Vote.PreVote {
		return q.diskWaits.timeout.Duration()
	}
	return q.options.ElectionTimeout
}

// observeVote records how long an undecided election has waited for a voter. That is a wait for the
// voter's disk only if the voter has just responded to the pre-vote.
func (q *Quorum) observeVote(p *peer, v *raft.Vote, sentAt task.Instant, err error) {
	now, isUndecided := q.env.Loop.Now(), q.Epoch() == v.Epoch && q.Leader() == raft.NoVoter
	switch {
	case v.PreVote:
		p.hasPreVoted = err == nil
	case p.hasPreVoted && isUndecided && !errors.Is(err, wire.ErrUnsent):
		q.diskWaits.timeout.Observe(now, now.Sub(sentAt))
	}
}
