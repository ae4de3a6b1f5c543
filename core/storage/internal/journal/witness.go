package journal

import (
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// witnessState schedules the empty commit that follows the last commit of a burst. Without it,
// corruption of that commit could not be told from a torn write (rule J4).
type witnessState struct {
	timer      task.Timer
	sequence   uint64       // the commit that gets a witness when the timer fires
	onDue      func()       // writeWitness, bound once
	progressAt task.Instant // when the marks last advanced
}

// scheduleWitness appends an empty witness commit after the last commit if no other follows soon
// (rule J4).
func (j *Journal) scheduleWitness() {
	if mutant.On(mutant.LastCommitUnwitnessed) {
		return
	}
	busy := j.marks.Written < j.sequence || j.commits.open != nil
	if j.witness.timer.IsSet() || !j.needsWitness() || busy || j.failure != nil || j.closed {
		return
	}
	j.witness.sequence = j.sequence
	j.env.Loop.Arm(&j.witness.timer, j.witness.progressAt.Add(witnessDelay), j.witness.onDue)
}

// needsWitness reports whether a witness commit would add information: that the last commit was
// written or, under durability=replicated, where the sync comes later, that it is durable. Without
// a witness, corruption of that commit would be mistaken for a torn write, and everything after it
// would be dropped.
func (j *Journal) needsWitness() bool {
	return j.sealed.hasEntries ||
		!j.options.Synced && j.sealed.knownDurable < j.sealed.lastNonEmpty && j.declarableDurable() >= j.sealed.lastNonEmpty
}

func (j *Journal) writeWitness() {
	if j.sequence == j.witness.sequence && j.failure == nil && !j.closed {
		j.openFor(0, 0)
		j.seal()
		j.submit()
	} else {
		j.scheduleWitness()
	}
}
