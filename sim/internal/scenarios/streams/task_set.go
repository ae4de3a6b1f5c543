package streams

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// assignedTask is an active or standby task.
type assignedTask struct {
	subtopology string
	partition   int32
	isStandby   bool
}

func (d assignedTask) String() string {
	if d.isStandby {
		return fmt.Sprintf("(%s_%d)", d.subtopology, d.partition)
	}
	return fmt.Sprintf("%s_%d", d.subtopology, d.partition)
}

func (d assignedTask) active() assignedTask { return assignedTask{d.subtopology, d.partition, false} }

func (d assignedTask) standby() assignedTask { return assignedTask{d.subtopology, d.partition, true} }

// taskSet is a sorted, immutable list of tasks.
type taskSet []assignedTask

func compareTasks(a, b assignedTask) int {
	if a.isStandby != b.isStandby {
		return cmp.Compare(a.String(), b.String())
	}
	return cmp.Or(cmp.Compare(a.subtopology, b.subtopology), cmp.Compare(a.partition, b.partition))
}

func (s taskSet) with(more ...assignedTask) taskSet {
	return slices.SortedFunc(slices.Values(slices.Concat(s, more)), compareTasks)
}

func (s taskSet) has(d assignedTask) bool {
	_, found := slices.BinarySearchFunc(s, d, compareTasks)
	return found
}

func (s taskSet) filter(is func(assignedTask) bool) taskSet {
	return slices.DeleteFunc(slices.Clone(s), func(d assignedTask) bool { return !is(d) })
}

func (s taskSet) difference(other taskSet) taskSet {
	return s.filter(func(d assignedTask) bool { return !other.has(d) })
}

func (s taskSet) actives() taskSet {
	return s.filter(func(d assignedTask) bool { return !d.isStandby })
}

type taskIDs = protocol.StreamsGroupHeartbeatRequestTaskIds

// taskSetOf converts the task lists of a response.
func taskSetOf[T protocol.StreamsGroupHeartbeatResponseTaskIds | protocol.StreamsGroupDescribeTaskIds](active, standby []T) (s taskSet) {
	for role, rows := range [][]T{active, standby} {
		for _, row := range rows {
			for _, partition := range taskIDs(row).Partitions {
				s = append(s, assignedTask{taskIDs(row).SubtopologyId, partition, role == 1})
			}
		}
	}
	return s.with()
}

// setOwnedTasks reports these tasks as owned in a heartbeat.
func (s taskSet) setOwnedTasks(request *protocol.StreamsGroupHeartbeatRequest) {
	request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = []taskIDs{}, []taskIDs{}, []taskIDs{}
	for _, d := range s {
		rows := &request.ActiveTasks
		if d.isStandby {
			rows = &request.StandbyTasks
		}
		if n := len(*rows); n == 0 || (*rows)[n-1].SubtopologyId != d.subtopology {
			*rows = append(*rows, taskIDs{SubtopologyId: d.subtopology})
		}
		row := &(*rows)[len(*rows)-1]
		row.Partitions = append(row.Partitions, d.partition)
	}
}
