package swarm

import (
	"time"

	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// drawStreams has the threads of an application share its tasks, and come and go.
func (s *swarm) drawStreams() {
	d := &drawer{random: s.random, stream: rng.StreamStreamsGroups}
	if s.profile.fast || !d.oneIn(6) && !(s.profile.groups && d.oneIn(2)) {
		return
	}
	for _, setting := range []plan.Setting{
		{Name: "group.streams.session.timeout.ms", Value: "3000"},
		{Name: "group.streams.min.session.timeout.ms", Value: "1000"},
		{Name: "group.streams.heartbeat.interval.ms", Value: "500"},
		{Name: "group.streams.min.heartbeat.interval.ms", Value: "100"},
		{Name: "group.streams.num.standby.replicas", Value: []string{"0", "1"}[d.below(2)]},
		{Name: "group.streams.initial.rebalance.delay.ms", Value: []string{"0", "500", "3000"}[d.below(3)]},
	} {
		s.Set(setting.Name, setting.Value)
	}
	s.drawStreamsSettings()
	topic, every, c := s.Topics[d.below(uint64(len(s.Topics)))], d.between(time.Second, 16*time.Second), plan.Client{}
	for id := range 1 + d.below(5) {
		m := drawMember(d, []string{plan.StreamsProtocol})
		m.ID, m.Group, m.Topic = id, "words", topic
		s.drawDeeds(d, &m, every)
		c.Members = append(c.Members, m)
	}
	s.addClient(c)
}

// drawStreamsSettings draws the other settings of streams groups, each in some worlds.
func (s *swarm) drawStreamsSettings() {
	d := &drawer{random: s.random, stream: rng.StreamStreamsConfigs}
	for _, one := range []plan.Setting{
		{Name: "group.streams.max.session.timeout.ms", Value: "20000"},
		{Name: "group.streams.max.heartbeat.interval.ms", Value: "6000"},
		{Name: "group.streams.min.assignment.interval.ms", Value: "100"},
		{Name: "group.streams.assignment.interval.ms", Value: "2000"},
		{Name: "group.streams.max.assignment.interval.ms", Value: "20000"},
		{Name: "group.streams.max.size", Value: "100"},
		{Name: "group.streams.max.standby.replicas", Value: "1"},
	} {
		if d.oneIn(4) {
			s.Set(one.Name, one.Value)
		}
	}
}
