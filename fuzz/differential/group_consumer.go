package main

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// consumerStep returns a step of one of the named members, which use the protocol of KIP-848.
func consumerStep(r *rand.Rand, names ...string) memberStep {
	name, kind, version, topics := pick(r, names...), randomIdentity(r), pick[int16](r, 0, 1, 1), randomSubscription(r)
	switch n := r.IntN(40); {
	case n < 8:
		restart := r.IntN(2) == 0
		return newMemberStep(func(c *members) string {
			return c.joinConsumer(c.client(name), version, topics, restart, longGroupTimeoutMillis)
		}, "consumer-join v%d %s %v new-id=%t", version, name, topics, restart)
	case n < 23:
		// A heartbeat acknowledges the latest assignment, repeats the earlier one, or reports none.
		owned, full, lost := pick(r, "latest", "latest", "earlier", "null"), r.IntN(5) == 0, r.IntN(6) == 0
		lost = lost && kind == "current"
		switch r.IntN(10) {
		case 0:
			topics = []string{}
		case 1, 2:
		default:
			topics = nil
		}
		return newMemberStep(func(c *members) string {
			m := c.client(name)
			if topics != nil {
				m.topics = topics
			}
			req := c.consumerRequest(m.identity(kind))
			if topics != nil || full {
				req.SubscribedTopicNames = c.topicNames(m.topics)
			}
			if full {
				req.RebalanceTimeoutMillis = longGroupTimeoutMillis
			}
			if owned == "latest" {
				m.owned = m.assigned
			}
			if owned != "null" {
				req.Topics = c.ownedTopics(m.owned)
			}
			if lost { // the client retries with all fields after a lost response
				call[*kmsg.ConsumerGroupHeartbeatResponse](c.session, version, req)
				req.SubscribedTopicNames, req.Topics = c.topicNames(m.topics), c.ownedTopics(m.owned)
				req.RebalanceTimeoutMillis = longGroupTimeoutMillis
			}
			claim := ""
			if kind == "old-epoch" && req.Topics != nil && isAssigned(m.owned, m.assigned) {
				claim = ownsOnlyAssigned
			}
			return claim + c.consumerHeartbeat(m, version, req)
		}, "consumer-heartbeat v%d %s %s owned=%s full=%t retry=%t subscribe=%#v", version, name, kind, owned, full, lost, topics)
	case n < 27:
		epoch := pick[int32](r, -1, -2)
		return newMemberStep(func(c *members) string {
			req := c.consumerRequest(c.client(name).identity(kind))
			req.MemberEpoch = epoch
			return c.consumerHeartbeat(c.client(name), version, req)
		}, "consumer-leave v%d %s %s epoch=%d", version, name, kind, epoch)
	case n < 28:
		return invalidConsumerStep(r)
	case n < 29 && r.IntN(2) == 0:
		return newMemberStep((*members).expireRevocation, "revocation-timeout")
	case n < 29:
		return newMemberStep((*members).expireConsumerSession, "consumer-session-timeout")
	}
	return offsetStep(r, name)
}

// ownsOnlyAssigned starts the result of a heartbeat that is safe to accept in the previous epoch.
const ownsOnlyAssigned = "owns only assigned partitions\n"

// repeatedBeforeReport follows an assignment that the member had received, but not yet reported.
const repeatedBeforeReport = " repeated before a report"

func isAssigned(owned, assigned map[string][]int32) bool {
	for topic, partitions := range owned {
		if slices.ContainsFunc(partitions, func(p int32) bool { return !slices.Contains(assigned[topic], p) }) {
			return false
		}
	}
	return true
}

func (c *members) consumerRequest(who committer) *kmsg.ConsumerGroupHeartbeatRequest {
	return &kmsg.ConsumerGroupHeartbeatRequest{
		Group: c.group, MemberID: who.memberID, InstanceID: who.instanceID, MemberEpoch: who.epoch, RebalanceTimeoutMillis: -1,
	}
}

func (c *members) consumerJoinRequest(who committer, topics []string) *kmsg.ConsumerGroupHeartbeatRequest {
	req := c.consumerRequest(who)
	req.RebalanceTimeoutMillis, req.ServerAssignor = longGroupTimeoutMillis, kmsg.StringPtr("range")
	req.SubscribedTopicNames, req.Topics = c.topicNames(topics), c.ownedTopics(nil)
	return req
}

func (c *members) ownedTopics(owned map[string][]int32) []kmsg.ConsumerGroupHeartbeatRequestTopic {
	topics := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, t := range c.topics {
		if partitions := owned[t.name]; len(partitions) > 0 {
			topics = append(topics, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.id, Partitions: partitions})
		}
	}
	return topics
}

func (c *members) joinConsumer(m *groupMember, version int16, topics []string, restart bool, rebalanceMillis int32) string {
	if restart || m.incarnations == 0 {
		m.incarnations++
		m.setID(fmt.Sprint(m.name, m.incarnations))
	}
	m.topics, m.owned, m.assigned = topics, nil, nil
	req := c.consumerJoinRequest(committer{memberID: m.id, instanceID: m.instanceID}, topics)
	req.RebalanceTimeoutMillis = rebalanceMillis
	return c.consumerHeartbeat(m, version, req)
}

func (c *members) consumerHeartbeat(m *groupMember, version int16, req *kmsg.ConsumerGroupHeartbeatRequest) string {
	resp := call[*kmsg.ConsumerGroupHeartbeatResponse](c.session, version, req)
	if resp.ErrorCode != 0 {
		return errorName(resp.ErrorCode)
	}
	c.label("m", req.MemberID)
	result := fmt.Sprintf("NONE member=%s interval=%d", orNull(resp.MemberID), resp.HeartbeatIntervalMillis)
	if req.MemberEpoch < 0 {
		return fmt.Sprint(result, " epoch=", resp.MemberEpoch)
	}
	if req.MemberID != m.id {
		return result
	}
	result += " epoch=" + c.setEpoch(m, resp.MemberEpoch, req.MemberEpoch == 0)
	previous := formatPartitions(m.assigned)
	if req.Topics != nil && formatPartitions(m.owned) == previous {
		m.hasReportedAssigned = true
	}
	if resp.Assignment == nil {
		return result
	}
	m.assigned = map[string][]int32{}
	for _, t := range resp.Assignment.Topics {
		m.assigned[c.topicName("", t.TopicID)] = t.Partitions
	}
	result += "\nassignment " + formatPartitions(m.assigned)
	if formatPartitions(m.assigned) != previous {
		m.hasReportedAssigned = false
	} else if !m.hasReportedAssigned {
		result += repeatedBeforeReport
	}
	return result
}

func invalidConsumerStep(r *rand.Rand) memberStep {
	type request = kmsg.ConsumerGroupHeartbeatRequest
	type defect struct {
		name  string
		apply func(*request)
	}
	d := pick(r,
		defect{"empty member id", func(req *request) { req.MemberID = "" }},
		defect{"blank member id", func(req *request) { req.MemberID = " " }},
		defect{"empty group id", func(req *request) { req.Group = "" }},
		defect{"empty instance id", func(req *request) { req.InstanceID = new(string) }},
		defect{"empty rack id", func(req *request) { req.RackID = new(string) }},
		defect{"epoch -3", func(req *request) { req.MemberEpoch = -3 }},
		defect{"no rebalance timeout", func(req *request) { req.RebalanceTimeoutMillis = -1 }},
		defect{"null owned partitions", func(req *request) { req.Topics = nil }},
		defect{"no subscription", func(req *request) { req.SubscribedTopicNames = nil }},
		defect{"unknown assignor", func(req *request) { req.ServerAssignor = kmsg.StringPtr("unknown") }},
		defect{"malformed regex", func(req *request) { req.SubscribedTopicRegex = kmsg.StringPtr("[") }},
	)
	return newMemberStep(func(c *members) string {
		if d.name == "malformed regex" && c.describe().kind == "classic" {
			return "skipped: Kafka converts the group before it checks the expression"
		}
		req := c.consumerJoinRequest(committer{memberID: "invalid"}, []string{"left"})
		d.apply(req)
		return errorName(call[*kmsg.ConsumerGroupHeartbeatResponse](c.session, 1, req).ErrorCode)
	}, "invalid-join with %s", d.name)
}

// expireRevocation adds a member with a short rebalance timeout, which unsubscribes but does not
// release its partitions. Its name sorts first, so the range assignor gives it partitions.
func (c *members) expireRevocation() string {
	if c.describe().kind == "classic" {
		return "skipped: classic group"
	}
	m := c.client("blocking")
	result := c.joinConsumer(m, 1, []string{"left", "right"}, true, shortGroupTimeoutMillis)
	req := c.consumerRequest(m.identity("current"))
	if len(m.assigned) == 0 { // other members still own all partitions
		req.MemberEpoch = -1
	} else {
		req.SubscribedTopicNames, req.Topics = []string{}, c.ownedTopics(m.assigned)
	}
	result += "\n" + c.consumerHeartbeat(m, 1, req)
	c.await("the rebalance timeout", func() bool { return !c.describe().has(m.id) })
	return result
}

// expireConsumerSession adds a member while the group's session timeout is short, and waits for the
// broker to remove it. The sessions of the other members keep their deadlines.
func (c *members) expireConsumerSession() string {
	if c.describe().kind == "classic" {
		return "skipped: classic group"
	}
	configure := func(sessionMillis, intervalMillis int) {
		c.setGroupConfig(c.group, fmt.Sprint("consumer.session.timeout.ms=", sessionMillis),
			fmt.Sprint("consumer.heartbeat.interval.ms=", intervalMillis))
	}
	configure(shortGroupTimeoutMillis, 100)
	m := c.client("silent")
	result := c.joinConsumer(m, 1, []string{"left"}, true, longGroupTimeoutMillis)
	c.await("the session timeout", func() bool { return !c.describe().has(m.id) })
	configure(longGroupTimeoutMillis, 5000)
	return result
}
