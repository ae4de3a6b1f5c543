package group

import (
	"cmp"
	"slices"
)

// taskInput is what has to be divided among the members of a streams group. It is a copy.
type taskInput struct {
	epoch    int32
	tasks    []taskID
	stateful []taskID // the tasks that get standbys
	standbys int
	members  []taskMemberInput // by id
}

type taskMemberInput struct {
	id       string
	process  int // the place of the first member of its process
	previous taskSet
	assigned []assignedTask
	load     int // active tasks
}

// job returns the job that runs the assignor on the input.
func (d *taskInput) job() assignmentJob[assignedTask] {
	job := assignmentJob[assignedTask]{epoch: d.epoch, compute: d.assign}
	for i := range d.members {
		job.members = append(job.members, d.members[i].id)
	}
	return job
}

// assign returns the tasks that each member is to have. All members work on as many tasks as the others, or one more. They keep what they have
// as far as that allows, and what moves goes to who has a copy of its state, if possible.
func (d *taskInput) assign() []taskSet {
	if len(d.members) == 0 { // all have left meanwhile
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
	for i, at := range unassigned { // in turns, so that nobody gets the heavy subtopology alone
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

// membersByLoad returns the places of the members, those with the fewest tasks first.
func (d *taskInput) membersByLoad() []int {
	all := make([]int, len(d.members))
	for i := range all {
		all[i] = i
	}
	slices.SortStableFunc(all, func(a, b int) int { return cmp.Compare(d.members[a].load, d.members[b].load) })
	return all
}

// assignStandbys has other processes than that of the owner keep copies of a task's state: those that have one, and then those with the fewest.
func (d *taskInput) assignStandbys(owner map[taskID]int, standbyOwners map[taskID][]int) {
	if d.standbys == 0 {
		return
	}
	standbyCount := make([]int, len(d.members)) // copies that each member keeps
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
