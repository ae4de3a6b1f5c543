package quorum

import (
	"time"

	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/task"
)

// A full disk keeps a node from applying metadata if it cannot store its leader's snapshot, or if
// the journal has used up its spare segment (rule J14). Its broker then asks to be fenced (rule S20).

// metadataStall records when a stall began, and what the node had applied by then.
type metadataStall struct {
	since   task.Instant
	applied record.Offset
}

// stalledFor returns the duration of the stall, or 0 if the node has applied metadata since it began.
func (q *Quorum) stalledFor(s metadataStall) time.Duration {
	if s.since != 0 && s.applied == q.applied {
		return q.env.Loop.Now().Sub(s.since)
	}
	return 0
}

// beginStall begins the stall unless it is under way.
func (q *Quorum) beginStall(s *metadataStall) {
	if q.stalledFor(*s) == 0 {
		*s = metadataStall{q.env.Loop.Now(), q.applied}
	}
}

// trackJournalStall is called on each tick. A follower fetches only when its log and its election
// state are durable. A leader is exempt: it applies what the others have committed.
func (q *Quorum) trackJournalStall() {
	awaitsJournal := !q.election.isDurable() || q.log.DurableEnd() < q.log.End()
	if awaitsJournal && q.directory.IsFull() && q.node.Role() != raft.Leader {
		q.beginStall(&q.journalStall)
	} else {
		q.journalStall = metadataStall{}
	}
}

// StalledFor returns how long a full disk has kept this node from applying metadata, or 0.
func (q *Quorum) StalledFor() time.Duration {
	return max(q.stalledFor(q.snapshots.stall), q.stalledFor(q.journalStall))
}
