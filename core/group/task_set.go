package group

import (
	"cmp"
	"strings"
)

// role is what a member does with a task.
type role int8

const (
	roleActive  role = iota // it works on the task
	roleStandby             // it keeps a copy of the task's state
	roleWarmup              // it is about to have one; only Kafka's records hold such
	roles
)

// spot names a task: a subtopology, and a partition of its source topics.
type spot struct {
	subtopology string
	partition   int32
}

// streamTask is a task that a member has, or is to have. Since is the member epoch in which it got the task. Two tasks are the same when all but that
// is.
type streamTask struct {
	role role
	spot
	since int32
}

// taskSet is a set of tasks, sorted by role, subtopology and partition.
type taskSet = sortedSet[streamTask]

func (t streamTask) compare(u streamTask) int {
	return cmp.Or(
		cmp.Compare(t.role, u.role), strings.Compare(t.subtopology, u.subtopology), cmp.Compare(t.partition, u.partition),
	)
}

func (t streamTask) withEpoch(epoch int32) streamTask {
	t.since = epoch
	return t
}

// forEachSubtopology calls f for each subtopology of which the set has tasks in a role.
func forEachSubtopology(a taskSet, r role, f func(subtopology string, partitions, since []int32)) {
	for len(a) > 0 {
		n := 1
		for n < len(a) && a[n].role == a[0].role && a[n].subtopology == a[0].subtopology {
			n++
		}
		if a[0].role == r {
			partitions, since := make([]int32, n), make([]int32, n)
			for i := range n {
				partitions[i], since[i] = a[i].partition, a[i].since
			}
			f(a[0].subtopology, partitions, since)
		}
		a = a[n:]
	}
}
