package group

import (
	"slices"

	"barnabas/core/mutant"
)

// ownedTasks is what a member says of its tasks. Heartbeats that bring nothing new leave it out.
type ownedTasks struct {
	isReported bool
	tasks      taskSet
	isRetry    bool // the heartbeat has the previous member epoch
}

func (r ownedTasks) hasRevoked(revoking taskSet) bool {
	return r.isReported && !r.tasks.intersects(revoking)
}

// reconcile brings a member as far towards the target as its tasks allow. It first gives up what the target takes from it, and stays in its
// epoch until it has. Then it comes to the target's epoch, and gets what is free.
func (c *streamsGroup) reconcile(m *streamsMember, r ownedTasks) {
	epoch, previous, state := m.epoch, m.epoch, memberStable
	if r.isRetry { // the response may be lost again
		previous = m.previousEpoch
	}
	assigned, toRevoke := m.assigned.split(m.target)
	var revoking taskSet
	awaitsRevocation := m.state == memberUnrevoked && !r.hasRevoked(m.revoking)
	switch {
	case awaitsRevocation:
		state, revoking = memberUnrevoked, m.revoking.union(toRevoke)
	case len(toRevoke) > 0 && !r.hasRevoked(toRevoke):
		state, revoking = memberUnrevoked, toRevoke
	default:
		_, toAssign := m.target.split(assigned)
		free := slices.DeleteFunc(slices.Clone(toAssign), func(t assignedTask) bool { return !c.isReleased(m, t) })
		if len(free) < len(toAssign) {
			state = memberUnreleased
		}
		if target := max(c.assignmentEpoch, 1); epoch != target {
			epoch, previous = target, epoch
		}
		assigned = assigned.union(free.withEpoch(epoch))
	}
	if m.hasAssignmentRecord && epoch == m.epoch && state == m.state && assigned.equal(m.assigned) && revoking.equal(m.revoking) {
		return
	}
	if m.metadata != nil && m.metadata.UserEndpoint != nil && !assigned.equal(m.assigned) {
		c.endpointChanges++
	}
	c.putCurrentAssignment(m, epoch, previous, state, assigned, revoking)
	switch {
	case state != memberUnrevoked:
		m.rebalanceTimer.stop()
	case !awaitsRevocation:
		c.startRevocationTimer(m)
	}
}

// isReleased says whether the member may get a task: nobody works on it, if it is to, and nobody of its process has it at all. Threads of a process
// share one folder for a task's state, and who has the task locks it.
func (c *streamsGroup) isReleased(m *streamsMember, t assignedTask) bool {
	for _, h := range c.owners[t.taskID] {
		if h.member == m.id { // it has given up what it should
			continue
		}
		bothActive := t.role == roleActive && h.role == roleActive
		sameProcess := c.members.At(h.member).processID() == m.processID()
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
