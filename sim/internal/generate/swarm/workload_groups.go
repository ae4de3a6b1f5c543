package swarm

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// hasConsumerGroup reports whether the seed has a consumer group.
func (g *generator) hasConsumerGroup() bool {
	isRequired := g.profile.groups || g.compound.hasConsumerGroup || g.emphasis.consumerGroup
	return !g.profile.fast && (isRequired || g.random.OneIn(3, rng.StreamGroups, 0))
}

// genConsumerGroup generates a consumer group whose members join and leave.
func (g *generator) genConsumerGroup() {
	if !g.hasConsumerGroup() {
		return
	}
	g.setShortSessionTimeouts()
	rnd := g.sequenceAt(rng.StreamGroups, 1)
	topic, members := g.Topics[rnd.below(uint64(len(g.Topics)))], 1+rnd.below(4)
	interval, expires := rnd.between(time.Second, 16*time.Second), time.Duration(0)
	if rnd.oneIn(5) {
		expires = rnd.between(250*time.Millisecond, 4*time.Second)
		g.Set("offsets.retention.check.interval.ms", "500")
	}
	protocols := plan.GroupProtocols()
	classic, consumer := protocols[:len(protocols)-1], protocols[len(protocols)-1]
	// in the consumer protocol, only session expiry removes a dead member
	if rnd.oneIn(3) && expires == 0 || g.profile.strictMinISR {
		classic, expires = []string{consumer}, 0
	}
	c := plan.Client{}
	for i := range members {
		rnd := g.sequenceAt(rng.StreamMembers, i<<32)
		m := genMember(rnd, classic)
		m.ID, m.Group, m.Topic = i, "group", topic
		static := rnd.oneIn(3)
		switch {
		case expires > 0: // only old OffsetCommit versions have a retention time
			m.Protocol, m.Expires = protocols[0], expires
		case static && m.Protocol != protocols[0]:
			m.Instance = fmt.Sprint("instance-", i)
		}
		g.genMemberActions(rnd, &m, interval)
		c.Members = append(c.Members, m)
	}
	switch {
	case g.profile.strictMinISR:
		g.genFinalPause(rnd, c.Members)
	case g.profile.coordinatorFailovers:
		g.genCoordinatorFailovers(rnd)
	}
	g.addClient(c)
}

// genCoordinatorFailovers generates frequent leader changes, and slow disks so that the new
// coordinator may have records that the old one lacks.
func (g *generator) genCoordinatorFailovers(rnd *sequence) {
	interval := rnd.between(500*time.Millisecond, 2*time.Second)
	for at := range g.randomTimes(rnd, interval) {
		g.addFault(&nemesis.LeaderTransfer{Header: on(0, at)})
		if rnd.oneIn(2) {
			g.addFault(&nemesis.SlowDisk{Header: on(g.anyNode(rnd), at), For: rnd.upTo(2 * interval), Factor: 100 << rnd.below(7)})
		}
	}
	g.sortAndNumberFaults()
}

// genStalledRebalances keeps a coordinator from committing when a rebalance begins, in a third of the
// runs that have groups and faults. Faults at random times rarely hold back the responses that the
// members' timeouts depend on.
func (g *generator) genStalledRebalances(noFaults bool) {
	rnd := g.sequenceAt(rng.StreamHungDisks, 1<<32)
	hasGroup := slices.ContainsFunc(g.Clients, func(c plan.Client) bool { return len(c.Members) > 0 })
	if noFaults || !hasGroup || !rnd.oneIn(3) {
		return
	}
	// A fault may wait for ten seconds, and healing cannot recall what a hung disk has delayed.
	for at := time.Duration(0); at+15*time.Second <= g.Virtual; at += rnd.between(5*time.Second, 20*time.Second) {
		h, duration := nemesis.Header{At: at, When: "rebalance-timer-set"}, rnd.between(time.Second, 3*time.Second)
		if g.Brokers() > 1 && rnd.oneIn(2) {
			g.insertFault(&nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: duration})
		} else {
			g.insertFault(&nemesis.HungDisk{Header: h, For: duration})
		}
	}
}

// finalPauseDuration is how long a broker is paused at the end of a run.
const finalPauseDuration = 8 * time.Second

// genFinalPause pauses a broker until the end of the run, and kills every member meanwhile. Their
// sessions then expire while the coordinator cannot write, and no later failover resets them.
func (g *generator) genFinalPause(rnd *sequence, members []plan.Member) {
	begins := g.Virtual - finalPauseDuration
	if begins < finalPauseDuration {
		return
	}
	g.Faults = slices.DeleteFunc(g.Faults, func(f plan.Fault) bool { return f.At+planinfo.MaxDowntime > begins })
	g.addFault(&nemesis.Pause{Header: on(g.anyNode(rnd), begins), For: finalPauseDuration})
	g.sortAndNumberFaults()
	for i := range members {
		m := &members[i]
		m.Faults = slices.DeleteFunc(m.Faults, func(action plan.MemberFault) bool { return action.At > begins })
		m.Faults = append(m.Faults, plan.MemberFault{ID: uint64(len(m.Faults)), At: begins + 2*time.Second + rnd.upTo(2*time.Second), Kind: plan.Die, For: rnd.upTo(m.Session)})
	}
}

// setShortSessionTimeouts lets coordinators detect dead members quickly.
func (g *generator) setShortSessionTimeouts() {
	for _, setting := range []plan.Setting{
		{Name: "group.min.session.timeout.ms", Value: "1000"},
		{Name: "group.consumer.session.timeout.ms", Value: "3000"},
		{Name: "group.consumer.min.session.timeout.ms", Value: "1000"},
		{Name: "group.consumer.heartbeat.interval.ms", Value: "500"},
		{Name: "group.consumer.min.heartbeat.interval.ms", Value: "100"},
	} {
		g.Set(setting.Name, setting.Value)
	}
}

// genMember generates a member that uses one of the protocols.
func genMember(rnd *sequence, protocols []string) plan.Member {
	return plan.Member{
		Protocol: protocols[rnd.below(uint64(len(protocols)))],
		Session:  rnd.between(time.Second, 4*time.Second).Truncate(time.Millisecond), Rebalance: rnd.between(2*time.Second, 5*time.Second).Truncate(time.Millisecond),
	}
}

// genRecreatedTopicGroup adds a group that consumes a repeatedly recreated topic, if there is one.
// Its members use topic IDs, because older clients confuse the topic's incarnations, in Kafka too.
func (g *generator) genRecreatedTopicGroup() {
	rnd := g.sequence(rng.StreamRecreatedTopicGroup)
	if !rnd.oneIn(3) && !g.profile.groups {
		return
	}
	for i := range g.Clients {
		c := &g.Clients[i]
		if len(c.Churns) == 0 {
			continue
		}
		g.setShortSessionTimeouts()
		byID := plan.GroupProtocols()[2:]
		protocol, interval := byID[rnd.below(uint64(len(byID)))], rnd.between(time.Second, 16*time.Second)
		for id := range 1 + rnd.below(3) {
			m := genMember(rnd, []string{protocol})
			m.ID, m.Group, m.Topic = id, "renewed", c.Churns[0].Topic
			g.genMemberActions(rnd, &m, interval)
			c.Members = append(c.Members, m)
		}
	}
}

// genMemberActions generates what a member does besides consuming, until the end of the run.
func (g *generator) genMemberActions(rnd *sequence, m *plan.Member, interval time.Duration) {
	kinds := plan.MemberFaults()
	for at := range g.randomTimes(rnd, interval) {
		action := plan.MemberFault{ID: uint64(len(m.Faults)), At: at, Kind: kinds[rnd.below(uint64(len(kinds)))], For: rnd.upTo(2 * m.Session), Syncing: rnd.oneIn(3)}
		if action.Kind == plan.Idle {
			action.For, action.Syncing = time.Minute, true
		}
		m.Faults = append(m.Faults, action)
	}
}
