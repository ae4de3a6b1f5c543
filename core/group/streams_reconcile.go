package group

import (
	"slices"

	"barnabas/core/mutant"
)

// taskReport is what a member says of its tasks. Heartbeats that bring nothing new leave it out.
type taskReport struct {
	told    bool
	has     taskSet
	isRetry bool // the heartbeat has the previous member epoch
}

func (r taskReport) gaveUp(revoking taskSet) bool { return r.told && !r.has.touches(revoking) }

// reconcile brings a member as far towards the target as its tasks allow. It first gives up what the target takes from it, and stays in its
// epoch until it has. Then it comes to the target's epoch, and gets what is free.
func (c *streams) reconcile(m *streamsMember, r taskReport) {
	epoch, previous, state := m.epoch, m.epoch, memberStable
	if r.isRetry { // the response may be lost again
		previous = m.previous
	}
	assigned, loses := m.assigned.split(m.target)
	var revoking taskSet
	waits := m.state == memberUnrevoked && !r.gaveUp(m.revoking)
	switch {
	case waits:
		state, revoking = memberUnrevoked, m.revoking.with(loses)
	case len(loses) > 0 && !r.gaveUp(loses):
		state, revoking = memberUnrevoked, loses
	default:
		_, gets := m.target.split(assigned)
		free := slices.DeleteFunc(slices.Clone(gets), func(t streamTask) bool { return !c.isFree(m, t) })
		if len(free) < len(gets) {
			state = memberUnreleased
		}
		if target := max(c.targetEpoch, 1); epoch != target {
			epoch, previous = target, epoch
		}
		assigned = assigned.with(free.since(epoch))
	}
	if m.progressWritten && epoch == m.epoch && state == m.state && assigned.isSame(m.assigned) && revoking.isSame(m.revoking) {
		return
	}
	if m.metadata != nil && m.metadata.UserEndpoint != nil && !assigned.isSame(m.assigned) {
		c.endpoints++
	}
	c.putProgress(m, epoch, previous, state, assigned, revoking)
	switch {
	case state != memberUnrevoked:
		m.rebalance.stop()
	case !waits:
		c.awaitRevocation(m)
	}
}

// isFree says whether the member may get a task: nobody works on it, if it is to, and nobody of its process has it at all. Threads of a process
// share one folder for a task's state, and who has the task locks it.
func (c *streams) isFree(m *streamsMember, t streamTask) bool {
	for _, h := range c.holders[t.spot] {
		if h.member == m.id { // it has given up what it should
			continue
		}
		bothActive := t.role == roleActive && h.role == roleActive
		sameProcess := c.members.At(h.member).process() == m.process()
		if mutant.On(mutant.TaskGivenTwice) {
			bothActive = false
		}
		if mutant.On(mutant.TaskMovesWithinProcess) {
			sameProcess = false
		}
		if bothActive || sameProcess {
			return false
		}
	}
	return true
}
