package swarm

import (
	"time"

	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// genStreamsGroup generates a streams group whose threads share tasks, and join and leave.
func (g *generator) genStreamsGroup() {
	rnd := g.sequence(rng.StreamStreamsGroups)
	if g.profile.fast || !rnd.oneIn(6) && !(g.profile.groups && rnd.oneIn(2)) && !g.emphasis.streamsGroup {
		return
	}
	for _, setting := range []plan.Setting{
		{Name: "group.streams.session.timeout.ms", Value: "3000"},
		{Name: "group.streams.min.session.timeout.ms", Value: "1000"},
		{Name: "group.streams.heartbeat.interval.ms", Value: "500"},
		{Name: "group.streams.min.heartbeat.interval.ms", Value: "100"},
		{Name: "group.streams.num.standby.replicas", Value: []string{"0", "1"}[rnd.below(2)]},
		{Name: "group.streams.initial.rebalance.delay.ms", Value: []string{"0", "500", "3000"}[rnd.below(3)]},
	} {
		g.Set(setting.Name, setting.Value)
	}
	g.genStreamsConfigs()
	topic, interval, c := g.Topics[rnd.below(uint64(len(g.Topics)))], rnd.between(time.Second, 16*time.Second), plan.Client{}
	for id := range 1 + rnd.below(5) {
		m := genMember(rnd, []string{plan.StreamsProtocol})
		m.ID, m.Group, m.Topic = id, "words", topic
		g.genMemberActions(rnd, &m, interval)
		c.Members = append(c.Members, m)
	}
	g.addClient(c)
}

// genStreamsConfigs sets each remaining streams group config in some runs.
func (g *generator) genStreamsConfigs() {
	rnd := g.sequence(rng.StreamStreamsConfigs)
	for _, one := range []plan.Setting{
		{Name: "group.streams.max.session.timeout.ms", Value: "20000"},
		{Name: "group.streams.max.heartbeat.interval.ms", Value: "6000"},
		{Name: "group.streams.min.assignment.interval.ms", Value: "100"},
		{Name: "group.streams.assignment.interval.ms", Value: "2000"},
		{Name: "group.streams.max.assignment.interval.ms", Value: "20000"},
		{Name: "group.streams.max.size", Value: "100"},
		{Name: "group.streams.max.standby.replicas", Value: "1"},
	} {
		if rnd.oneIn(4) {
			g.Set(one.Name, one.Value)
		}
	}
}
