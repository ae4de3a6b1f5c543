package client

import (
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/ledger"
)

// A group may subscribe to a topic that is deleted and recreated under the same name. Each
// incarnation is a new topic to the group, which consumes it from the start. Requests use topic
// IDs, so a request for one incarnation cannot affect the next.

// churnOf returns the Churn that deletes and recreates topic, or nil.
func (c *Client) churnOf(topic string) *Churn {
	for _, churn := range c.Churns {
		if churn.plan.Topic == topic {
			return churn
		}
	}
	return nil
}

// abandonTopic stops consuming a topic that is about to be deleted. ListOffsets uses topic names,
// so it could otherwise return the log start offset of the next incarnation.
func (m *Member) abandonTopic(topic string) {
	for _, p := range m.owned {
		if m.plan.Topic == topic {
			p.Abandon()
		}
	}
}

// rejoinIfTopicRecreated forces a rebalance if the topic was recreated during this generation. In
// the consumer protocol, the coordinator detects that itself.
func (m *Member) rejoinIfTopicRecreated() {
	if m.churn != nil && !m.versions.consumerProtocol && m.churn.liveIncarnation != 0 && m.churn.liveIncarnation != m.topicIncarnation {
		m.rejoin = true
		m.subscriptionVersion++
	}
}

// livePartitions returns the partitions in own whose topic incarnation exists. Assignments in the
// classic protocol use topic names, which refer to the current incarnation.
func (m *Member) livePartitions(own []ledger.Partition) (there []ledger.Partition) {
	if m.churn == nil {
		return own
	}
	m.topicIncarnation = m.churn.liveIncarnation
	for _, p := range own {
		if p.Incarnation == 0 {
			p.Incarnation = m.topicIncarnation
		}
		if p.Incarnation == m.topicIncarnation && m.topicIncarnation != 0 {
			there = append(there, p)
		}
	}
	return there
}

// incarnationOf returns the incarnation of the member's topic that has the given ID, if it is known
// yet.
func (m *Member) incarnationOf(id protocol.UUID) (incarnation int, known bool) {
	if m.churn == nil {
		return 0, true
	}
	for incarnation := 1; incarnation <= m.churn.incarnation; incarnation++ {
		if m.client.churnTopicIDs[ledger.Partition{Topic: m.plan.Topic, Incarnation: incarnation}] == id {
			return incarnation, true
		}
	}
	return 0, false
}
