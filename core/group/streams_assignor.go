package group

import (
	"cmp"
	"slices"
)

// division is what has to be divided among the members of a streams group. It is a copy.
type division struct {
	epoch    int32
	tasks    []spot
	stateful []spot // the tasks that get standbys
	standbys int
	members  []worker // by id
}

type worker struct {
	id      string
	process int // the place of the first member of its process
	before  taskSet
	gets    []streamTask
	load    int // active tasks
}

// job returns the job that runs the assignor on the input.
func (d *division) job() assignmentJob[streamTask] {
	job := assignmentJob[streamTask]{epoch: d.epoch, compute: d.solve}
	for i := range d.members {
		job.members = append(job.members, d.members[i].id)
	}
	return job
}

// solve returns the tasks that each member is to have. All members work on as many tasks as the others, or one more. They keep what they have
// as far as that allows, and what moves goes to who has a copy of its state, if possible.
func (d *division) solve() []taskSet {
	if len(d.members) == 0 { // all have left meanwhile
		return nil
	}
	owner := make(map[spot]int, len(d.tasks))
	exists := make(map[spot]bool, len(d.tasks))
	copies := make(map[spot][]int)
	for _, at := range d.tasks {
		exists[at] = true
	}
	least, more := len(d.tasks)/len(d.members), len(d.tasks)%len(d.members)
	give := func(at spot, to int) bool {
		w := &d.members[to]
		if w.load > least || w.load == least && more == 0 {
			return false
		}
		if w.load == least {
			more--
		}
		w.load++
		owner[at] = to
		return true
	}
	for i := range d.members {
		for _, t := range d.members[i].before {
			if !exists[t.spot] {
				continue
			}
			if _, taken := owner[t.spot]; t.role != roleActive {
				copies[t.spot] = append(copies[t.spot], i)
			} else if !taken {
				give(t.spot, i)
			}
		}
	}
	var left []spot
	for _, at := range d.tasks {
		if _, taken := owner[at]; !taken && !slices.ContainsFunc(copies[at], func(i int) bool { return give(at, i) }) {
			left = append(left, at)
		}
	}
	next := d.byLoad()
	for i, at := range left { // in turns, so that nobody gets the heavy subtopology alone
		for !give(at, next[i%len(next)]) {
			next = slices.Delete(next, i%len(next), i%len(next)+1)
		}
	}
	for _, at := range d.tasks {
		w := &d.members[owner[at]]
		w.gets = append(w.gets, streamTask{role: roleActive, spot: at})
	}
	d.copy(owner, copies)
	all := make([]taskSet, len(d.members))
	for i := range all {
		all[i] = newSortedSet(d.members[i].gets)
	}
	return all
}

// byLoad returns the places of the members, those with the fewest tasks first.
func (d *division) byLoad() []int {
	all := make([]int, len(d.members))
	for i := range all {
		all[i] = i
	}
	slices.SortStableFunc(all, func(a, b int) int { return cmp.Compare(d.members[a].load, d.members[b].load) })
	return all
}

// copy has other processes than that of the owner keep copies of a task's state: those that have one, and then those with the fewest.
func (d *division) copy(owner map[spot]int, copies map[spot][]int) {
	if d.standbys == 0 {
		return
	}
	kept := make([]int, len(d.members)) // copies that each member keeps
	for _, at := range d.stateful {
		taken := map[int]bool{d.members[owner[at]].process: true}
		for range d.standbys {
			best := nobody
			for i := range d.members {
				if taken[d.members[i].process] {
					continue
				}
				has, other := slices.Contains(copies[at], i), best != nobody && slices.Contains(copies[at], best)
				if best == nobody || has && !other || has == other && kept[i] < kept[best] {
					best = i
				}
			}
			if best == nobody {
				break
			}
			taken[d.members[best].process] = true
			kept[best]++
			d.members[best].gets = append(d.members[best].gets, streamTask{role: roleStandby, spot: at})
		}
	}
}
