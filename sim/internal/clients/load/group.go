package load

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// group reads all partitions. It outlives the processes of its members, and measures their work.
type group struct {
	run         *Run
	name        string
	isProcessed []bool // by row
	onFirstRead func(row int)

	reader *consumer // nil if the group has members
	slots  []*slot
	// A partition is paused while it has no owner. It can have two, if one has not noticed its eviction.
	owners      []int           // by partition
	pausedSince []time.Duration // by partition
}

// slot is the machine of one member.
type slot struct {
	*host
	group     *group
	member    *member // nil while no process runs
	starts    int
	busy      time.Duration // processing records
	downUntil task.Instant
}

func (r *Run) startGroup(index int, onFirstRead func(row int)) *group {
	g := &group{run: r, name: fmt.Sprint("group-", index+1), isProcessed: make([]bool, len(r.Rows)), onFirstRead: onFirstRead}
	spec := r.spec.Members
	if spec == nil {
		g.reader = startReader(r.newClient(r.newHost(index)), 0, g.onProcessed)
		return g
	}
	g.owners, g.pausedSince = make([]int, r.partitions), make([]time.Duration, r.partitions)
	for i := range spec.Count {
		s := &slot{host: r.newHost(index*spec.Count + i), group: g}
		g.slots = append(g.slots, s)
		startAt := spec.JoinAt + time.Duration(i)*spec.JoinEvery
		for _, f := range r.spec.Faults {
			switch {
			case f.Target != i+1 || f.Action == "destroy":
			case f.Action == "join":
				startAt = f.At
			default:
				r.cluster.Kernel.At(task.Instant(f.At), func() { s.inject(f) })
			}
		}
		s.startAfter(startAt)
	}
	return g
}

// startAfter starts a process after the delay. The end of the load does not shorten the delay, because
// the start would cause a rebalance that the plan does not have. Only a group without any running member
// gets one back then, so that its records are processed.
func (s *slot) startAfter(delay time.Duration) {
	r := s.group.run
	startIf := func(at task.Instant, isDue func() bool) {
		r.cluster.Kernel.At(at, func() {
			if s.member == nil && isDue() && r.finalReader == nil {
				s.starts++
				s.member = startMember(s)
			}
		})
	}
	s.downUntil = max(s.downUntil, r.cluster.Now().Add(delay))
	startIf(s.downUntil, func() bool { return r.cluster.Now() >= s.downUntil })
	if end := max(r.cluster.Now(), task.Instant(r.cluster.Plan.Virtual)); s.downUntil > end {
		startIf(end, s.group.isEmpty)
	}
}

func (g *group) isEmpty() bool {
	return !slices.ContainsFunc(g.slots, func(s *slot) bool { return s.member != nil })
}

func (s *slot) inject(f plan.LoadFault) {
	m, c := s.member, s.group.run.cluster
	switch {
	case m == nil:
		s.startAfter(f.Down)
	case f.Action == "kill":
		c.TraceFault(s.name(), "is killed")
		s.exit(m, f.Down)
	case m.onStopped == nil:
		c.TraceFault(s.name(), "stops and leaves its group")
		m.onStopped = func() { c.After(0, func() { s.exit(m, f.Down) }) }
		s.Node.Deliver(c.Now(), kernel.KindControl, false, 0, kernel.Call(m.needsAttention.Raise))
	}
}

// exit ends the member's process, unless it has already ended.
func (s *slot) exit(m *member, down time.Duration) {
	if s.member != m || !s.Node.Alive() {
		return
	}
	for _, partition := range m.owned {
		s.group.onRevoked(partition)
	}
	s.member = nil
	s.Crash(false)
	s.startAfter(down)
}

func (g *group) onProcessed(row int) {
	if g.isProcessed[row] {
		g.run.meter.result.ReprocessedRecords += g.run.spec.Records
		return
	}
	g.isProcessed[row] = true
	g.onFirstRead(row)
}

func (g *group) onAssigned(partition int32) {
	if g.owners[partition] == 0 {
		g.endPause(partition)
	}
	g.owners[partition]++
}

func (g *group) onRevoked(partition int32) {
	g.owners[partition]--
	g.pausedSince[partition] = g.run.now()
}

func (g *group) endPause(partition int32) {
	r := g.run
	if pause := r.now() - max(g.pausedSince[partition], r.spec.From); pause > 0 {
		r.meter.result.LongestPause = max(r.meter.result.LongestPause, pause)
		r.meter.result.PausedTime += pause / time.Duration(r.partitions*r.spec.Groups)
	}
}

// isBalanced reports whether the running members have shared all partitions evenly.
func (g *group) isBalanced() bool {
	var counts []int
	for _, s := range g.slots {
		if s.member != nil && !s.member.isStable {
			return false
		}
		if s.member != nil {
			counts = append(counts, len(s.member.owned))
		}
	}
	if len(counts) == 0 {
		return true
	}
	mayBeUneven := g.run.cluster.Plan.Variant != "" // a variant's assignor can have other goals
	return !slices.Contains(g.owners, 0) && (mayBeUneven || slices.Max(counts)-slices.Min(counts) <= 1)
}

func (g *group) isAtEnd(endOf EndFunc) bool {
	if g.reader != nil {
		return g.reader.isAtEnd(endOf)
	}
	for partition := range int32(g.run.partitions) {
		hasRead := func(s *slot) bool {
			return s.member != nil && !s.member.isProcessing && s.member.hasRead(partition, endOf)
		}
		if !g.run.IsDestroyed(partition) && !slices.ContainsFunc(g.slots, hasRead) {
			return false
		}
	}
	return true
}
