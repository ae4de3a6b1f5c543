package group

import (
	"cmp"
	"slices"
)

// assign makes a target for the present group epoch. See planner for that of a large group. An application whose topics are not all there has
// no tasks.
func (c *streams) assign() {
	p := c.division()
	if c.targetEpoch == 0 || len(p.members)+len(p.tasks) <= c.settings().AtOnceMax {
		c.settle(p, p.solve())
		return
	}
	var solution []taskSet
	c.planner.plan(c.groups, c.times().AssignmentInterval, func() func() {
		p = c.division()
		return func() { solution = p.solve() }
	}, func() {
		switch {
		case !c.isCurrent():
		case p.epoch > c.targetEpoch && p.epoch == c.epoch:
			c.settle(p, solution)
		default:
			c.update(false) // members or topics have changed meanwhile
		}
	})
}

// settle writes down a target: of each member for whom it differs from the one before, and then its epoch.
func (c *streams) settle(p *division, solution []taskSet) {
	c.planner.last = c.groups.host.Now()
	for i := range p.members {
		if m := c.members.At(p.members[i].id); !m.targetWritten || !m.target.isSame(solution[i]) {
			c.putTarget(m.id, solution[i])
		}
	}
	c.putTargetEpoch(p.epoch)
}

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

func (c *streams) division() *division {
	d := &division{epoch: c.epoch, standbys: c.standbys}
	if l := c.arrange(); l.isReady() {
		for i := range l.subtopologies {
			for p := range l.subtopologies[i].tasks {
				d.tasks = append(d.tasks, spot{l.subtopologies[i].id, p})
				if l.subtopologies[i].isStateful {
					d.stateful = append(d.stateful, spot{l.subtopologies[i].id, p})
				}
			}
		}
	}
	first := make(map[string]int)
	for _, m := range c.members.All {
		at, known := first[m.process()]
		if !known {
			at = len(d.members)
			first[m.process()] = at
		}
		d.members = append(d.members, worker{id: m.id, process: at, before: m.target})
	}
	return d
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
