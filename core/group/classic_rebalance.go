package group

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
)

// changed is told that members came, left or changed: either the group needs another generation, or the one that is being prepared may
// begin now.
func (c *classic) changed() {
	if c.state != statePreparing {
		c.prepare()
	} else if !c.initial && c.isReady() {
		c.begin()
	}
}

// prepare asks all members to join again. A group that was empty waits a while first, so that the members of a service that starts come
// in together.
func (c *classic) prepare() {
	for _, m := range c.members.All {
		m.pulse.isTold = false
	}
	if c.state == stateCompleting {
		for _, m := range c.members.All {
			m.assignment = nil
			c.answerSync(m, protocol.ErrRebalanceInProgress)
		}
	}
	c.unsynced = ordered.Map[string, bool]{}
	c.syncAlarm.stop()
	c.move(statePreparing)
	switch {
	case c.initial:
		delay := c.groups.options.Settings.InitialDelay
		c.grown = false
		c.waitForMore(delay, c.rebalanceTimeout()-delay)
	case c.isReady():
		c.begin()
	default:
		c.joinAlarm.set(c.groups.host, c.rebalanceTimeout(), c.joinTimeIsUp)
	}
}

// waitForMore begins the first generation after the delay. While members keep coming it waits on, for left at most.
func (c *classic) waitForMore(delay, left time.Duration) {
	c.joinAlarm.set(c.groups.host, delay, func() {
		if !c.grown || left <= 0 {
			c.begin()
			return
		}
		c.grown = false
		c.waitForMore(min(delay, left), left-delay)
	})
}

// begin begins a generation with the members that have joined. Dynamic members that have not are removed. Static ones stay, since they
// may be restarting.
func (c *classic) begin() {
	c.joinAlarm.stop()
	first := ""
	for _, id := range append([]string(nil), c.members.Keys()...) {
		switch m := c.members.At(id); {
		case m.join != nil && first == "":
			first = id
		case m.join == nil && !m.instance.Valid:
			c.remove(m)
		}
	}
	if first == "" && c.members.Len() > 0 {
		c.joinAlarm.set(c.groups.host, c.rebalanceTimeout(), c.begin) // the sessions of the static members decide meanwhile
		return
	}
	c.generation++
	if mutant.On(mutant.GenerationNotRaised) && c.members.At(c.leader) != nil {
		c.generation--
	}
	if c.members.Len() == 0 {
		c.protocol, c.leader = protocol.NullString{}, ""
		c.subscribed = c.subscriptions()
		c.move(stateEmpty)
		c.record()
		return
	}
	if m := c.members.At(c.leader); m == nil || m.join == nil {
		c.leader = first
	}
	c.protocol = protocol.String(c.choose())
	c.subscribed = c.subscriptions()
	c.move(stateCompleting)
	for _, m := range c.members.All {
		c.unsynced.Set(m.id, true)
		m.isNew = false
		m.pulse.begin(c.groups.host.Now())
		if m.join != nil {
			later(c.groups, m.join, c.invitation(m))
			m.join = nil
		}
		c.watch(m, m.sessionTimeout)
	}
	if mutant.On(mutant.UnsyncedWaitedFor) {
		return
	}
	c.syncAlarm.set(c.groups.host, c.rebalanceTimeout(), c.removeUnsynced)
}

// removeUnsynced removes the members that never asked for their part of this generation.
func (c *classic) removeUnsynced() {
	if c.unsynced.Len() == 0 {
		return
	}
	for _, id := range append([]string(nil), c.unsynced.Keys()...) {
		c.remove(c.members.At(id))
	}
	c.prepare()
}

// subscriptions returns the topics that members subscribe to, or nil when that can't be told: of other protocol types, or of a
// subscription that is not in Kafka's format.
func (c *classic) subscriptions() map[string]bool {
	if c.protocolType.Value != consumerType {
		return nil
	}
	topics := make(map[string]bool)
	for _, m := range c.members.All {
		metadata, _ := m.has(c.protocol.Value)
		names, ok := subscribedTo(metadata)
		if !ok {
			return nil
		}
		for _, name := range names {
			topics[name] = true
		}
	}
	return topics
}

// subscribedTo returns the topics of a subscription. Every version of it begins as version 0 does, so later ones can be read too.
func subscribedTo(metadata []byte) (topics []string, ok bool) {
	const versionBytes = 2
	if len(metadata) < versionBytes {
		return nil, false
	}
	var subscription protocol.ConsumerProtocolSubscription
	r := protocol.NewReader(metadata[versionBytes:], subscriptionBudget)
	subscription.Decode(r, 0)
	return subscription.Topics, r.Err() == nil
}

// subscriptionBudget bounds the memory that decoding a subscription takes.
const subscriptionBudget = 16 << 20

// consumerType is the protocol type of consumers. Kafka Connect has one of its own.
const consumerType = "consumer"
