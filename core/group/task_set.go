package group

import (
	"cmp"
	"strings"
)

// taskRole is the role in which a member owns a task.
type taskRole int8

const (
	roleActive  taskRole = iota // processes the task
	roleStandby                 // keeps a replica of the task's state
	roleWarmup                  // is restoring the task's state; occurs only in records written by Kafka
	numRoles
)

// taskID identifies a task by its subtopology and input partition.
type taskID struct {
	subtopology string
	partition   int32
}

// assignedTask is a task in a current or target assignment. assignmentEpoch is the member epoch in
// which it was assigned. Comparisons ignore that epoch.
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

// forEachSubtopology calls f for each subtopology that has tasks with role r in the set.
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
