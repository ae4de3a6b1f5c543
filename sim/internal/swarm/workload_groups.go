package swarm

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// isGrouped says whether the seed has a consumer group.
func (s *swarm) isGrouped() bool {
	return !s.profile.fast && (s.profile.groups || s.random.OneIn(3, rng.StreamGroups, 0))
}

// drawGroups has some members read a topic together, and come and go.
func (s *swarm) drawGroups() {
	if !s.isGrouped() {
		return
	}
	s.setSessions()
	d := &drawer{random: s.random, stream: rng.StreamGroups, key: 1}
	topic, members := s.Topics[d.below(uint64(len(s.Topics)))], 1+d.below(4)
	every, expires := d.between(time.Second, 16*time.Second), time.Duration(0)
	if d.oneIn(5) {
		expires = d.between(250*time.Millisecond, 4*time.Second)
		s.Set("offsets.retention.check.interval.ms", "500")
	}
	protocols := plan.GroupProtocols()
	classic, consumer := protocols[:len(protocols)-1], protocols[len(protocols)-1]
	if d.oneIn(3) && expires == 0 || s.profile.strict { // where nobody but the end of a session takes out who is gone
		classic, expires = []string{consumer}, 0
	}
	c := plan.Client{}
	for i := range members {
		d := &drawer{random: s.random, stream: rng.StreamMembers, key: i << 32}
		m := drawMember(d, classic)
		m.ID, m.Group, m.Topic = i, "group", topic
		static := d.oneIn(3)
		switch {
		case expires > 0: // only old clients say how long an offset is kept
			m.Protocol, m.Expires = protocols[0], expires
		case static && m.Protocol != protocols[0]:
			m.Instance = fmt.Sprint("instance-", i)
		}
		s.drawDeeds(d, &m, every)
		c.Members = append(c.Members, m)
	}
	switch {
	case s.profile.strict:
		s.drawAbsence(d, c.Members)
	case s.profile.reigns:
		s.drawReigns(d)
	}
	s.addClient(c)
}

// drawReigns has the leader change again and again, and disks be so slow at times that the next one has what the last one lacks.
func (s *swarm) drawReigns(d *drawer) {
	every := d.between(500*time.Millisecond, 2*time.Second)
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		s.add(plan.Fault{At: at, Kind: plan.Lead})
		if d.oneIn(2) {
			s.add(plan.Fault{At: at, Kind: plan.Limp, Broker: 1 + int32(d.below(uint64(s.Brokers()))), For: d.upTo(2 * every), Number: 100 << d.below(7)})
		}
	}
	s.number()
}

// absence is how long a broker stands still at the end of a run.
const absence = 8 * time.Second

// drawAbsence has a broker stand still until the end, and every member die meanwhile. So their sessions end while nothing can be written, and
// no later leader looks at them anew.
func (s *swarm) drawAbsence(d *drawer, members []plan.Member) {
	begins := s.Virtual - absence
	if begins < absence {
		return
	}
	s.Faults = slices.DeleteFunc(s.Faults, func(f plan.Fault) bool { return f.At+planinfo.MaxDowntime > begins })
	s.add(plan.Fault{At: begins, Kind: plan.Pause, Broker: 1 + int32(d.below(uint64(s.Brokers()))), For: absence})
	s.number()
	for i := range members {
		m := &members[i]
		m.Deeds = slices.DeleteFunc(m.Deeds, func(deed plan.Deed) bool { return deed.At > begins })
		m.Deeds = append(m.Deeds, plan.Deed{ID: uint64(len(m.Deeds)), At: begins + 2*time.Second + d.upTo(2*time.Second), Kind: plan.Die, For: d.upTo(m.Session)})
	}
}

// setSessions has members be missed soon.
func (s *swarm) setSessions() {
	for _, setting := range []plan.Setting{
		{Name: "group.min.session.timeout.ms", Value: "1000"},
		{Name: "group.consumer.session.timeout.ms", Value: "3000"},
		{Name: "group.consumer.min.session.timeout.ms", Value: "1000"},
		{Name: "group.consumer.heartbeat.interval.ms", Value: "500"},
		{Name: "group.consumer.min.heartbeat.interval.ms", Value: "100"},
	} {
		s.Set(setting.Name, setting.Value)
	}
}

// drawMember draws a member that speaks one of the protocols.
func drawMember(d *drawer, protocols []string) plan.Member {
	return plan.Member{
		Protocol: protocols[d.below(uint64(len(protocols)))],
		Session:  d.between(time.Second, 4*time.Second).Truncate(time.Millisecond), Rebalance: d.between(2*time.Second, 5*time.Second).Truncate(time.Millisecond),
	}
}

// drawRenewed has a group read a topic that comes and goes, where there is one. Its members name topics by their ids: an old client would
// take one for the next, in Kafka too.
func (s *swarm) drawRenewed() {
	d := &drawer{random: s.random, stream: rng.StreamRecreatedTopicGroup}
	if !d.oneIn(3) && !s.profile.groups {
		return
	}
	for i := range s.Clients {
		c := &s.Clients[i]
		if len(c.Churns) == 0 {
			continue
		}
		s.setSessions()
		byID := plan.GroupProtocols()[2:]
		protocol, every := byID[d.below(uint64(len(byID)))], d.between(time.Second, 16*time.Second)
		for id := range 1 + d.below(3) {
			m := drawMember(d, []string{protocol})
			m.ID, m.Group, m.Topic = id, "renewed", c.Churns[0].Topic
			s.drawDeeds(d, &m, every)
			c.Members = append(c.Members, m)
		}
	}
}

// drawDeeds draws what a member does besides reading, until the end.
func (s *swarm) drawDeeds(d *drawer, m *plan.Member, every time.Duration) {
	kinds := plan.Deeds()
	for at := d.upTo(2 * every); at < s.Virtual; at += time.Microsecond + d.upTo(2*every) {
		deed := plan.Deed{ID: uint64(len(m.Deeds)), At: at, Kind: kinds[d.below(uint64(len(kinds)))], For: d.upTo(2 * m.Session), Syncing: d.oneIn(3)}
		if deed.Kind == plan.Idle {
			deed.For, deed.Syncing = time.Minute, true
		}
		m.Deeds = append(m.Deeds, deed)
	}
}
