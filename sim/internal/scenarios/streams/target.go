package streams

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// adoptTarget checks a new target assignment against the previous one, and stores it in the model.
func (g *group) adoptTarget(row protocol.StreamsGroupDescribeDescribedGroup) {
	all := configureTopology(g.Run, g.topology).tasks
	var before []taskSet
	var given taskSet
	for _, m := range g.members {
		before = append(before, m.target.filter(func(d assignedTask) bool { return all.has(d.active()) }))
		target := g.describedMember(row, m).TargetAssignment
		m.target = taskSetOf(target.ActiveTasks, target.StandbyTasks)
		given = given.with(m.target.actives()...)
	}
	scenario.Same(g.Run, "active tasks of the target assignment", given, all)
	g.checkBalance(len(all), before)
	for _, d := range all {
		g.checkStandbys(d, before)
		g.checkTaskMove(d, before)
	}
}

// checkBalance requires that the members' numbers of active tasks differ by at most one, and that
// no more tasks move than necessary.
func (g *group) checkBalance(count int, before []taskSet) {
	lowest, more := count/len(g.members), count%len(g.members)
	var kept, keepable int
	for i, m := range g.members {
		has, had := m.target.actives(), before[i].actives()
		if len(has) < lowest || len(has) > lowest+1 {
			g.Wrong("unbalanced target: %s has %d of %d active tasks, with %d members", m.id, len(has), count, len(g.members))
		}
		if kept, keepable = kept+len(has.filter(had.has)), keepable+min(len(had), lowest); len(had) > lowest && more > 0 {
			keepable, more = keepable+1, more-1
		}
	}
	scenario.Same(g.Run, "number of active tasks that stay with their members", kept, keepable)
}

// checkStandbys requires as many standbys as configured and as the processes allow, each in a
// separate process. A standby must not move to a new member while its process remains available.
func (g *group) checkStandbys(d assignedTask, before []taskSet) {
	var processes, holding []string
	var isNew bool
	for i, m := range g.members {
		processes = append(processes, m.process)
		for range m.target.filter(func(other assignedTask) bool { return other.active() == d }) {
			holding = append(holding, m.process)
		}
		isNew = isNew || m.target.has(d.standby()) && !before[i].has(d.standby())
	}
	slices.Sort(processes)
	slices.Sort(holding)
	standbys := 0 // for a stateless task
	if slices.ContainsFunc(g.topology.Subtopologies, func(s subtopology) bool {
		return s.SubtopologyId == d.subtopology && len(s.StateChangelogTopics) > 0
	}) {
		standbys = g.standbyReplicas
	}
	if want := min(1+standbys, len(slices.Compact(processes))); len(holding) != want || len(slices.Compact(slices.Clone(holding))) != want {
		g.Wrong("task %v is in processes %v, want %d distinct ones", d, holding, want)
	}
	for i, m := range g.members {
		if isNew && before[i].has(d.standby()) && !slices.Contains(holding, m.process) {
			g.Wrong("%s loses its standby of %v to a member that has none", m.id, d)
		}
	}
}

// checkTaskMove requires that a task that moves goes to a member with its standby, unless that
// member is full.
func (g *group) checkTaskMove(d assignedTask, before []taskSet) {
	isCold := func(i int, d assignedTask) bool { return !before[i].has(d) && !before[i].has(d.standby()) }
	owner := slices.IndexFunc(g.members, func(m *member) bool { return m.target.has(d) })
	for i, m := range g.members {
		if isCold(owner, d) && before[i].has(d.standby()) && slices.ContainsFunc(m.target.actives(), func(other assignedTask) bool { return isCold(i, other) }) {
			g.Wrong("%s has a standby of %v, but gets a task without a standby instead", m.id, d)
		}
	}
}
