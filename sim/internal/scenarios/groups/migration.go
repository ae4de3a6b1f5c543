package groups

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model predicts when a group is converted between the protocols, and what its members keep. It
// also covers classic members of a consumer group, whose generation is their member epoch and whose
// partitions the coordinator assigns.

func (s *harness) policyAllows(direction string) bool {
	return slices.Contains([]string{direction, "bidirectional"}, s.Setting("group.consumer.migration.policy"))
}

// canUpgrade reports whether a classic group accepts a member that uses the consumer protocol.
func (g *group) canUpgrade() bool {
	isOpaque := func(m *member) bool {
		_, ok := decodeSubscription(m.chosenMetadata(g.protocolName))
		_, hasUserData := g.decodeAssignment(m.assignment, 0)
		return !ok || hasUserData
	}
	return len(g.members) == 0 ||
		g.policyAllows("upgrade") && g.protocolType == consumerProtocolType && len(g.members) < g.intConfig("group.consumer.max.size") && g.findMember(isOpaque) == nil
}

// chosenMetadata returns the member's metadata for the selected protocol, or for its first protocol
// if it lacks that one.
func (m *member) chosenMetadata(chosen string) []byte {
	if metadata := m.metadata(chosen); metadata != nil {
		return metadata
	}
	return m.protocols[0].Metadata
}

// upgrade converts the group to a consumer group. Members keep their assignments or, lacking one,
// the partitions that they report as owned.
func (g *group) upgrade() {
	taken := partitionSet{}
	for _, m := range g.members {
		g.expectError(m.awaitingJoin, protocol.ErrRebalanceInProgress)
		g.expectError(m.awaitingSync, protocol.ErrRebalanceInProgress)
		s, _ := decodeSubscription(m.chosenMetadata(g.protocolName))
		has, _ := g.decodeAssignment(m.assignment, g.generation)
		if len(m.assignment) == 0 {
			has = g.ownedPartitions(s, g.generation)
		}
		has = has.difference(taken)
		taken = taken.union(has)
		m.classicMemberState = classicMemberState{}
		m.consumerMemberState = consumerMemberState{topicNames: sortedNames(s.Topics), rack: s.RackId, epoch: g.generation, previousEpoch: g.generation, assigned: has, target: has}
		g.resetSessionTimer(m)
	}
	g.consumer, g.classicState = &consumerGroupState{epoch: g.generation, topicsSignature: "not known"}, classicState{}
}

// shouldDowngrade reports whether removing these members leaves only classic members, which
// continue as a classic group.
func (g *group) shouldDowngrade(removed ...*member) bool {
	left := g.filterMembers(func(m *member) bool { return !slices.Contains(removed, m) })
	return slices.ContainsFunc(removed, usesConsumerProtocol) && !slices.ContainsFunc(left, usesConsumerProtocol) &&
		len(left) > 0 && len(left) <= g.intConfig("group.max.size") && g.policyAllows("downgrade")
}

// downgrade converts the group to a classic group. Its record assigns each member its target, and
// makes the first member the leader. A rebalance follows.
func (g *group) downgrade() {
	g.isAmbiguous = g.consumer.unobservedEpochs > 0 // the model has not seen the target assignment
	g.generationState = generationState{generation: g.consumer.epoch, protocolType: consumerProtocolType, protocolName: g.selectProtocol(), leader: g.members[0].id}
	for _, m := range g.members {
		m.classicMemberState = classicMemberState{assignment: g.classicAssignment(m, m.target)}
	}
	for _, m := range g.members {
		m.consumerMemberState = consumerMemberState{}
		m.startGeneration(g.decidedAt)
		g.resetSessionTimer(m)
	}
	g.consumer, g.state = nil, stable
	g.updateSubscribedTopics()
	g.persist()
	g.prepareRebalance()
}

// subscribedOnly returns the partitions of existing, subscribed topics.
func (g *group) subscribedOnly(all partitionSet) partitionSet {
	var read []protocol.UUID
	for _, t := range g.topics {
		if t.exists() && g.isSubscribedTo(t.name) {
			read = append(read, t.id)
		}
	}
	return all.filter(func(p topicPartition) bool { return slices.Contains(read, p.topic) })
}

// classicAssignment encodes partitions as an assignment, in the version of the member's
// subscription.
func (g *group) classicAssignment(m *member, all partitionSet) []byte {
	s, _ := decodeSubscription(m.protocols[0].Metadata)
	return g.encodeAssignment(g.subscribedOnly(all), s.version, false)
}

// joinConsumer models a JoinGroup in a non-empty consumer group.
func (g *group) joinConsumer(j joinCall) (required string) {
	m, holder := g.member(j.id), g.staticMember(j.instanceID)
	_, code := g.validateMember(j.memberIdentity)
	switch {
	case g.Setting("group.consumer.migration.policy") == "disabled" || !g.sharesProtocol(j) || !j.hasConsumerSubscription():
		g.expectError(j.call, protocol.ErrInconsistentGroupProtocol)
	case m == nil && holder == nil && len(g.members) >= g.intConfig("group.consumer.max.size"):
		g.expectError(j.call, protocol.ErrGroupMaxSizeReached)
	case j.needsID():
		return g.expectMemberIDRequired(j)
	case j.id != "" && j.instanceID.Valid && code != protocol.ErrNone:
		g.expectError(j.call, code)
	case j.id == "" && holder != nil && g.shouldDowngrade(holder):
		g.removeConsumers(holder)
		return g.joinClassic(j)
	default:
		g.addClassicToConsumer(j)
	}
	return ""
}

func (j joinCall) hasConsumerSubscription() bool {
	_, ok := decodeSubscription(j.request.Protocols[0].Metadata)
	return ok && j.request.ProtocolType == consumerProtocolType
}

func (g *group) addClassicToConsumer(j joinCall) {
	if g.expectError(j.call, protocol.ErrNone); j.id == "" {
		j.id = g.checkNewMemberID(responseOf[*protocol.JoinGroupResponse](g.harness, j.call).MemberId)
	}
	m, isNew := g.getOrAddMember(j.memberIdentity)
	before := m.subscription()
	j.updateMember(m)
	s, _ := decodeSubscription(m.protocols[0].Metadata)
	m.client, m.topicNames, m.rack, m.regex, m.assignor = j.client, sortedNames(s.Topics), s.RackId, protocol.NullString{}, protocol.NullString{}
	g.updateGroupEpoch(isNew || m.subscription() != before)
	g.discoverTarget()
	g.reconcile(m, g.ownedPartitions(s, 0))
	g.resetSessionTimer(m)
	g.startRebalanceTimer(m)
	protocolType, name := g.protocolOf(m)
	g.checkJoinResponse(j.call, protocol.JoinGroupResponse{GenerationId: m.epoch, ProtocolType: ifVersion(j.version, 7, protocolType), ProtocolName: name, MemberId: m.id})
}

func (g *group) syncConsumer(m *member, c *call, r *protocol.SyncGroupRequest) {
	if m.epoch < g.consumer.assignmentEpoch && len(m.revoking) == 0 {
		g.expectError(c, protocol.ErrRebalanceInProgress)
		g.startJoinTimer(m)
		return
	}
	m.rebalanceTimer = nil
	g.resetSessionTimer(m)
	scenario.Same(g.Run, "SyncGroup response", *responseOf[*protocol.SyncGroupResponse](g.harness, c),
		protocol.SyncGroupResponse{ProtocolType: r.ProtocolType, ProtocolName: r.ProtocolName, Assignment: g.classicAssignment(m, m.assigned)})
}

// mustRejoin reports whether a classic member must rejoin: for a new group epoch, to revoke
// partitions, or to receive the rest of its target.
func (g *group) mustRejoin(m *member) bool {
	return m.epoch < g.consumer.assignmentEpoch || len(m.revoking) > 0 || m.hasUnreleased && len(g.unownedPartitions(m)) == len(m.target.difference(m.assigned))
}

// startJoinTimer starts a member's rebalance timeout, unless it is already running.
func (g *group) startJoinTimer(m *member) {
	if m.rebalanceTimer == nil {
		g.startRebalanceTimer(m)
	}
}
