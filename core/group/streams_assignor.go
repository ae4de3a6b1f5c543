package group

import (
	"cmp"
	"slices"
)

// taskInput is the input of the task assignor. It shares no mutable state with the group.
type taskInput struct {
	epoch    int32
	tasks    []taskID
	stateful []taskID // the tasks that get standbys
	standbys int
	members  []taskMemberInput // sorted by ID
}

type taskMemberInput struct {
	id       string
	process  int // index of the first member of the same process
	previous taskSet
	assigned []assignedTask
	load     int // number of active tasks
}

// job returns the job that runs the assignor on the input.
func (d *taskInput) job() assignmentJob[assignedTask] {
	job := assignmentJob[assignedTask]{epoch: d.epoch, compute: d.assign}
	for i := range d.members {
		job.members = append(job.members, d.members[i].id)
	}
	return job
}

// assign returns the target assignment of each member. The numbers of active tasks differ by at
// most one. Members keep their tasks as far as that allows, and a task that moves goes to a member
// with a standby of it, if possible.
func (d *taskInput) assign() []taskSet {
	if len(d.members) == 0 { // all members have left in the meantime
		return nil
	}
	owner := make(map[taskID]int, len(d.tasks))
	exists := make(map[taskID]bool, len(d.tasks))
	standbyOwners := make(map[taskID][]int)
	for _, at := range d.tasks {
		exists[at] = true
	}
	quota, extra := len(d.tasks)/len(d.members), len(d.tasks)%len(d.members)
	tryAssign := func(at taskID, to int) bool {
		w := &d.members[to]
		if w.load > quota || w.load == quota && extra == 0 {
			return false
		}
		if w.load == quota {
			extra--
		}
		w.load++
		owner[at] = to
		return true
	}
	for i := range d.members {
		for _, t := range d.members[i].previous {
			if !exists[t.taskID] {
				continue
			}
			if _, taken := owner[t.taskID]; t.role != roleActive {
				standbyOwners[t.taskID] = append(standbyOwners[t.taskID], i)
			} else if !taken {
				tryAssign(t.taskID, i)
			}
		}
	}
	var unassigned []taskID
	for _, at := range d.tasks {
		if _, taken := owner[at]; !taken && !slices.ContainsFunc(standbyOwners[at], func(i int) bool { return tryAssign(at, i) }) {
			unassigned = append(unassigned, at)
		}
	}
	next := d.membersByLoad()
	for i, at := range unassigned { // round robin, so that no member gets all tasks of an expensive subtopology
		for !tryAssign(at, next[i%len(next)]) {
			next = slices.Delete(next, i%len(next), i%len(next)+1)
		}
	}
	for _, at := range d.tasks {
		w := &d.members[owner[at]]
		w.assigned = append(w.assigned, assignedTask{role: roleActive, taskID: at})
	}
	d.assignStandbys(owner, standbyOwners)
	all := make([]taskSet, len(d.members))
	for i := range all {
		all[i] = newSortedSet(d.members[i].assigned)
	}
	return all
}

// membersByLoad returns the member indexes, least loaded first.
func (d *taskInput) membersByLoad() []int {
	all := make([]int, len(d.members))
	for i := range all {
		all[i] = i
	}
	slices.SortStableFunc(all, func(a, b int) int { return cmp.Compare(d.members[a].load, d.members[b].load) })
	return all
}

// assignStandbys places standby tasks in processes other than the active task's. It prefers members
// that already have the standby, and then those with the fewest standbys.
func (d *taskInput) assignStandbys(owner map[taskID]int, standbyOwners map[taskID][]int) {
	if d.standbys == 0 {
		return
	}
	standbyCount := make([]int, len(d.members)) // standby tasks per member
	for _, at := range d.stateful {
		taken := map[int]bool{d.members[owner[at]].process: true}
		for range d.standbys {
			best := noMember
			for i := range d.members {
				if taken[d.members[i].process] {
					continue
				}
				has, other := slices.Contains(standbyOwners[at], i), best != noMember && slices.Contains(standbyOwners[at], best)
				if best == noMember || has && !other || has == other && standbyCount[i] < standbyCount[best] {
					best = i
				}
			}
			if best == noMember {
				break
			}
			taken[d.members[best].process] = true
			standbyCount[best]++
			d.members[best].assigned = append(d.members[best].assigned, assignedTask{role: roleStandby, taskID: at})
		}
	}
}
