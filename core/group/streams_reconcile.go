package group

import (
	"slices"

	"barnabas/core/mutant"
)

// ownedTasks holds the tasks that a member reports as owned. Heartbeats omit them when they are
// unchanged.
type ownedTasks struct {
	isReported bool
	tasks      taskSet
	isRetry    bool // the heartbeat has the previous member epoch
}

func (r ownedTasks) hasRevoked(revoking taskSet) bool {
	return r.isReported && !r.tasks.intersects(revoking)
}

// reconcile moves a member as far toward its target assignment as possible. The member first
// revokes the tasks that are not in its target, and stays in its epoch until it has done so. It
// then advances to the assignment epoch and receives the target tasks that are released.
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

// isReleased reports whether the member may take a task. An active task must have no other active
// owner, and no thread of the same process may own the task in any role: the threads share the
// task's state directory, which its owner locks.
func (c *streamsGroup) isReleased(m *streamsMember, t assignedTask) bool {
	for _, h := range c.owners[t.taskID] {
		if h.member == m.id { // the member has completed its own revocations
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
