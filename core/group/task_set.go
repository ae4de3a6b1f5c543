package group

import (
	"cmp"
	"strings"
)

// taskRole is what a member does with a task.
type taskRole int8

const (
	roleActive  taskRole = iota // it works on the task
	roleStandby                 // it keeps a copy of the task's state
	roleWarmup                  // it is about to have one; only Kafka's records hold such
	numRoles
)

// taskID names a task: a subtopology, and a partition of its source topics.
type taskID struct {
	subtopology string
	partition   int32
}

// assignedTask is a task that a member has, or is to have. Since is the member epoch in which it got the task. Two tasks are the same when all but that
// is.
type assignedTask struct {
	role taskRole
	taskID
	assignmentEpoch int32
}

// taskSet is a set of tasks, sorted by role, subtopology and partition.
type taskSet = sortedSet[assignedTask]

func (t assignedTask) compare(u assignedTask) int {
	return cmp.Or(
		cmp.Compare(t.role, u.role), strings.Compare(t.subtopology, u.subtopology), cmp.Compare(t.partition, u.partition),
	)
}

func (t assignedTask) withEpoch(epoch int32) assignedTask {
	t.assignmentEpoch = epoch
	return t
}

// forEachSubtopology calls f for each subtopology of which the set has tasks in a role.
func forEachSubtopology(a taskSet, r taskRole, f func(subtopology string, partitions, since []int32)) {
	for len(a) > 0 {
		n := 1
		for n < len(a) && a[n].role == a[0].role && a[n].subtopology == a[0].subtopology {
			n++
		}
		if a[0].role == r {
			partitions, since := make([]int32, n), make([]int32, n)
			for i := range n {
				partitions[i], since[i] = a[i].partition, a[i].assignmentEpoch
			}
			f(a[0].subtopology, partitions, since)
		}
		a = a[n:]
	}
}
