package group

import (
	"cmp"
	"slices"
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

// taskSet is a set of tasks, in order. A set is never changed once it was made: each change makes a new one.
type taskSet []streamTask

func compareTasks(a, b streamTask) int {
	return cmp.Or(cmp.Compare(a.role, b.role), strings.Compare(a.subtopology, b.subtopology), cmp.Compare(a.partition, b.partition))
}

// setOfTasks returns the set of these tasks, which it may reorder.
func setOfTasks(all []streamTask) taskSet {
	slices.SortFunc(all, compareTasks)
	return slices.CompactFunc(all, func(a, b streamTask) bool { return compareTasks(a, b) == 0 })
}

// split returns what of a is in b too, and what is in a alone.
func (a taskSet) split(b taskSet) (both, alone taskSet) {
	for _, t := range a {
		for len(b) > 0 && compareTasks(b[0], t) < 0 {
			b = b[1:]
		}
		if len(b) > 0 && compareTasks(b[0], t) == 0 {
			both = append(both, t)
		} else {
			alone = append(alone, t)
		}
	}
	return both, alone
}

func (a taskSet) with(b taskSet) taskSet {
	if len(b) == 0 {
		return a
	}
	return setOfTasks(slices.Concat(a, b))
}

func (a taskSet) touches(b taskSet) bool {
	both, _ := a.split(b)
	return len(both) > 0
}

func (a taskSet) isSame(b taskSet) bool {
	return slices.EqualFunc(a, b, func(x, y streamTask) bool { return compareTasks(x, y) == 0 })
}

// since returns the set with another member epoch.
func (a taskSet) since(epoch int32) taskSet {
	b := slices.Clone(a)
	for i := range b {
		b[i].since = epoch
	}
	return b
}

// bySubtopology calls f for each subtopology of which the set has tasks in a role.
func (a taskSet) bySubtopology(r role, f func(subtopology string, partitions, since []int32)) {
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
