package group

import (
	"time"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// maybeRebalance is called after members joined, left or changed. It starts a rebalance, or
// completes the join phase of the current one if possible.
func (c *classicGroup) maybeRebalance() {
	if c.state != statePreparingRebalance {
		c.prepareRebalance()
	} else if !c.isInitialRebalance && c.haveAllJoined() {
		c.completeJoin()
	}
}

// prepareRebalance asks all members to rejoin. If the group was empty, the rebalance is delayed so
// that members that start together join the same generation.
func (c *classicGroup) prepareRebalance() {
	for _, m := range c.members.All {
		m.heartbeats.isNotified = false
	}
	if c.state == stateCompletingRebalance {
		for _, m := range c.members.All {
			m.assignment = nil
			c.respondToSync(m, protocol.ErrRebalanceInProgress)
		}
	}
	c.pendingSync = ordered.Map[string, bool]{}
	c.syncTimer.stop()
	c.transitionTo(statePreparingRebalance)
	switch {
	case c.isInitialRebalance:
		delay := c.groups.options.Config.InitialRebalanceDelay
		c.hasNewMember = false
		c.delayInitialRebalance(delay, c.rebalanceTimeout()-delay)
	case c.haveAllJoined():
		c.completeJoin()
	default:
		c.joinTimer.setFromCommit(c.groups.host, c.rebalanceTimeout(), c.onJoinTimeout)
	}
}

// delayInitialRebalance starts the first generation after the delay. The delay is extended while
// members keep joining, by at most left in total.
func (c *classicGroup) delayInitialRebalance(delay, left time.Duration) {
	c.joinTimer.set(c.groups.host, delay, func() {
		if !c.hasNewMember || left <= 0 {
			c.completeJoin()
			return
		}
		c.hasNewMember = false
		c.delayInitialRebalance(min(delay, left), left-delay)
	})
}

// completeJoin starts a generation with the members that have rejoined. Dynamic members that have
// not are removed. Static members stay, because they may be restarting.
func (c *classicGroup) completeJoin() {
	c.joinTimer.stop()
	first := ""
	for _, id := range append([]string(nil), c.members.Keys()...) {
		switch m := c.members.At(id); {
		case m.awaitingJoin != nil && first == "":
			first = id
		case m.awaitingJoin == nil && !m.instanceID.Valid:
			c.removeMember(m)
		}
	}
	if first == "" && c.members.Len() > 0 {
		// meanwhile the static members' sessions may expire
		c.joinTimer.setFromCommit(c.groups.host, c.rebalanceTimeout(), c.completeJoin)
		return
	}
	previous := c.generation
	c.generation++
	if mutant.On(mutant.GenerationNotRaised) && c.members.At(c.leader) != nil {
		c.generation--
	}
	assert.Equal(c.generation, previous+1, c.group.id, "each rebalance must have its own generation")
	if c.members.Len() == 0 {
		c.protocol, c.leader = protocol.NullString{}, ""
		c.subscribedTopics = c.computeSubscribedTopics()
		c.transitionTo(stateEmpty)
		c.writeMetadata()
		return
	}
	if m := c.members.At(c.leader); m == nil || m.awaitingJoin == nil {
		c.leader = first
	}
	c.protocol = protocol.String(c.selectProtocol())
	c.subscribedTopics = c.computeSubscribedTopics()
	c.transitionTo(stateCompletingRebalance)
	for _, m := range c.members.All {
		c.pendingSync.Set(m.id, true)
		m.isNew = false
		m.heartbeats.startGeneration(c.groups.host.Now())
		if m.awaitingJoin != nil {
			respondOnCommit(c.groups, m.awaitingJoin, c.joinResponse(m))
			m.awaitingJoin = nil
			m.held.add(c.groups.host)
		}
		c.resetSessionTimer(m, m.sessionTimeout)
	}
	if mutant.On(mutant.UnsyncedWaitedFor) {
		return
	}
	c.syncTimer.setFromCommit(c.groups.host, c.rebalanceTimeout(), c.onSyncTimeout)
}

// onSyncTimeout removes the members that have not sent SyncGroup in this generation.
func (c *classicGroup) onSyncTimeout() {
	if c.pendingSync.Len() == 0 {
		return
	}
	for _, id := range append([]string(nil), c.pendingSync.Keys()...) {
		c.removeMember(c.members.At(id))
	}
	c.prepareRebalance()
}

// computeSubscribedTopics returns the topics that the members subscribe to. It returns nil if they
// are unknown, because of another protocol type or a subscription that cannot be parsed.
func (c *classicGroup) computeSubscribedTopics() map[string]bool {
	if c.protocolType.Value != consumerProtocolType {
		return nil
	}
	topics := make(map[string]bool)
	for _, m := range c.members.All {
		metadata, _ := m.protocolMetadata(c.protocol.Value)
		names, ok := parseSubscribedTopics(metadata)
		if !ok {
			return nil
		}
		for _, name := range names {
			topics[name] = true
		}
	}
	return topics
}

// parseSubscribedTopics returns the topics of a subscription. Every version starts with the fields
// of version 0, so unknown versions can be parsed too.
func parseSubscribedTopics(metadata []byte) (topics []string, ok bool) {
	const versionBytes = 2
	if len(metadata) < versionBytes {
		return nil, false
	}
	var subscription protocol.ConsumerProtocolSubscription
	r := protocol.NewReader(metadata[versionBytes:], maxSubscriptionDecodeBytes)
	subscription.Decode(r, 0)
	return subscription.Topics, r.Err() == nil
}

// maxSubscriptionDecodeBytes limits the memory used to decode a subscription.
const maxSubscriptionDecodeBytes = 16 << 20

// consumerProtocolType is the protocol type of consumers, as opposed to Kafka Connect's, for
// example.
const consumerProtocolType = "consumer"
