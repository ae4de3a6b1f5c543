package client

import (
	"barnabas/core/protocol"
	"barnabas/sim/ledger"
)

// A group may read a topic that an administrator deletes, and makes again under its name. To the group the next topic is another one: it
// reads that from the start. Requests name topics by their ids, so nothing that is said of one can reach the next.

// churnOf returns who deletes the topic and makes it again, or nil.
func (c *Client) churnOf(topic string) *Churn {
	for _, churn := range c.Churns {
		if churn.plan.Topic == topic {
			return churn
		}
	}
	return nil
}

// abandonTopic has the member read no more of a topic that is about to be deleted. Looking for the log's start goes by the topic's name, and
// might find the next one's.
func (m *Member) abandonTopic(topic string) {
	for _, p := range m.owned {
		if m.plan.Topic == topic {
			p.Abandon()
		}
	}
}

// rejoinIfTopicRecreated wants another generation when the topic was made again since this one began. A coordinator of the new protocol sees that for
// itself.
func (m *Member) rejoinIfTopicRecreated() {
	if m.churn != nil && !m.versions.consumerProtocol && m.churn.liveIncarnation != 0 && m.churn.liveIncarnation != m.topicIncarnation {
		m.rejoin = true
		m.subscriptionVersion++
	}
}

// livePartitions returns those of the partitions whose topic is there. A member of the classic protocol is told names, which mean the topic that
// is there now.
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

// incarnationOf returns which topic of its name has the id, if that is known already.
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
