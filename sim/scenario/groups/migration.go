package groups

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model knows when a group changes its protocol, and what its members keep then. It also knows members of the classic protocol in a group of the
// new one: their generation is their member epoch, and the coordinator assigns their partitions.

func (s *stage) policyAllows(direction string) bool {
	return slices.Contains([]string{direction, "bidirectional"}, s.Setting("group.consumer.migration.policy"))
}

// mayUpgrade says whether a classic group takes a member of the new protocol.
func (g *group) mayUpgrade() bool {
	isOpaque := func(m *member) bool {
		_, ok := readSubscription(m.chosenMetadata(g.chosen))
		_, hasUserData := g.readAssignment(m.assignment, 0)
		return !ok || hasUserData
	}
	return len(g.members) == 0 ||
		g.policyAllows("upgrade") && g.protocolType == consumerType && len(g.members) < g.number("group.consumer.max.size") && g.first(isOpaque) == nil
}

// chosenMetadata returns the metadata of the chosen protocol, or of the member's first if it lacks that one.
func (m *member) chosenMetadata(chosen string) []byte {
	if metadata := m.metadata(chosen); metadata != nil {
		return metadata
	}
	return m.protocols[0].Metadata
}

// upgrade has the group speak the new protocol. Members keep what they were assigned, or else what they say they have.
func (g *group) upgrade() {
	taken := places{}
	for _, m := range g.members {
		g.refused(m.join, protocol.ErrRebalanceInProgress)
		g.refused(m.sync, protocol.ErrRebalanceInProgress)
		s, _ := readSubscription(m.chosenMetadata(g.chosen))
		has, _ := g.readAssignment(m.assignment, g.generation)
		if len(m.assignment) == 0 {
			has = g.ownedIn(s, g.generation)
		}
		has = has.without(taken)
		taken = taken.with(has)
		m.inClassic = inClassic{}
		m.inConsumer = inConsumer{names: sortedNames(s.Topics), rack: s.RackId, epoch: g.generation, previous: g.generation, assigned: has, target: has}
		g.watch(m)
	}
	g.consumer, g.classic = &consumer{epoch: g.generation, topicsRead: "not known"}, classic{}
}

// downgradesWithout says whether these are the last members of the new protocol, and the others go on as a classic group.
func (g *group) downgradesWithout(gone ...*member) bool {
	left := g.those(func(m *member) bool { return !slices.Contains(gone, m) })
	return slices.ContainsFunc(gone, speaksNew) && !slices.ContainsFunc(left, speaksNew) &&
		len(left) > 0 && len(left) <= g.number("group.max.size") && g.policyAllows("downgrade")
}

// downgrade has the group speak the classic protocol. Its record gives each member its target, and the first member the lead. A rebalance follows.
func (g *group) downgrade() {
	g.isUnsure = g.consumer.unseen > 0 // the model has not seen the target
	g.agreement = agreement{generation: g.consumer.epoch, protocolType: consumerType, chosen: g.vote(), leader: g.members[0].id}
	for _, m := range g.members {
		m.inClassic = inClassic{assignment: g.embeddedFor(m, m.target)}
	}
	for _, m := range g.members {
		m.inConsumer = inConsumer{}
		m.begin(g.at)
		g.watch(m)
	}
	g.consumer, g.state = nil, stable
	g.noteSubscriptions()
	g.record()
	g.prepare()
}

// visible returns the partitions of topics that exist, and that members read.
func (g *group) visible(all places) places {
	var read []protocol.UUID
	for _, t := range g.topics {
		if t.exists() && g.reads(t.name) {
			read = append(read, t.id)
		}
	}
	return all.where(func(p place) bool { return slices.Contains(read, p.topic) })
}

// embeddedFor returns partitions as an assignment in the version of the member's subscription.
func (g *group) embeddedFor(m *member, all places) []byte {
	s, _ := readSubscription(m.protocols[0].Metadata)
	return g.assignmentOf(g.visible(all), s.version, false)
}

// joinConsumer follows a JoinGroup in a group of the new protocol that has members.
func (g *group) joinConsumer(j joining) (required string) {
	m, holder := g.member(j.id), g.holder(j.instance)
	_, code := g.find(j.who)
	switch {
	case g.Setting("group.consumer.migration.policy") == "disabled" || !g.fits(j) || !j.isOfConsumer():
		g.refused(j.call, protocol.ErrInconsistentGroupProtocol)
	case m == nil && holder == nil && len(g.members) >= g.number("group.consumer.max.size"):
		g.refused(j.call, protocol.ErrGroupMaxSizeReached)
	case j.needsID():
		return g.requiredID(j)
	case j.id != "" && j.instance.Valid && code != protocol.ErrNone:
		g.refused(j.call, code)
	case j.id == "" && holder != nil && g.downgradesWithout(holder):
		g.removeConsumers(holder)
		return g.joinClassic(j)
	default:
		g.admitToConsumer(j)
	}
	return ""
}

func (j joining) isOfConsumer() bool {
	_, ok := readSubscription(j.request.Protocols[0].Metadata)
	return ok && j.request.ProtocolType == consumerType
}

func (g *group) admitToConsumer(j joining) {
	if g.refused(j.call, protocol.ErrNone); j.id == "" {
		j.id = g.fresh(answerOf[*protocol.JoinGroupResponse](g.stage, j.call).MemberId)
	}
	m, isNew := g.seat(j.who)
	before := m.subscription()
	j.update(m)
	s, _ := readSubscription(m.protocols[0].Metadata)
	m.client, m.names, m.rack, m.expression, m.assignor = j.client, sortedNames(s.Topics), s.RackId, protocol.NullString{}, protocol.NullString{}
	g.update(isNew || m.subscription() != before)
	g.learnTarget()
	g.reconcile(m, g.ownedIn(s, 0))
	g.watch(m)
	g.awaitMember(m)
	protocolType, name := g.protocolOf(m)
	g.judgeJoin(j.call, protocol.JoinGroupResponse{GenerationId: m.epoch, ProtocolType: since(j.version, 7, protocolType), ProtocolName: name, MemberId: m.id})
}

func (g *group) syncConsumer(m *member, c *call, r *protocol.SyncGroupRequest) {
	if m.epoch < g.consumer.targetEpoch && len(m.revoking) == 0 {
		g.refused(c, protocol.ErrRebalanceInProgress)
		g.awaitJoin(m)
		return
	}
	m.limit = nil
	g.watch(m)
	scenario.Same(g.Run, "the answer to SyncGroup", *answerOf[*protocol.SyncGroupResponse](g.stage, c),
		protocol.SyncGroupResponse{ProtocolType: r.ProtocolType, ProtocolName: r.ProtocolName, Assignment: g.embeddedFor(m, m.assigned)})
}

// hasNews says whether a member of the classic protocol has to join again: for another epoch, to give up partitions, or to get all that it lacks.
func (g *group) hasNews(m *member) bool {
	return m.epoch < g.consumer.targetEpoch || len(m.revoking) > 0 || m.isShort && len(g.free(m)) == len(m.target.without(m.assigned))
}

// awaitJoin begins a member's rebalance timeout, unless it runs.
func (g *group) awaitJoin(m *member) {
	if m.limit == nil {
		g.awaitMember(m)
	}
}
