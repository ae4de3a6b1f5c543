package main

import (
	"strings"
	"testing"
	"time"
)

// The expected results are those of Apache Kafka 4.3.1, so that these cases are checked without it.
func TestGroupResultsRecordedFromKafka(t *testing.T) {
	b := &broker{address: startBroker(t), timeout: time.Minute, sharedPrefix: uniquePrefix(), shared: map[string]topic{}}
	join := func(c *members) *groupMember {
		c.joinConsumer(c.client("x"), 1, []string{"left"}, true, longGroupTimeoutMillis)
		return c.client("x")
	}
	o := joinOptions{
		version: 9, protocolType: "consumer", protocols: []string{"range"}, topics: []string{"left"},
		sessionMillis: longGroupTimeoutMillis, rebalanceMillis: longGroupTimeoutMillis,
	}
	rebalancing := func(c *members) string {
		c.joinAsNew(c.client("s"), o)
		c.syncAll()
		c.joinAsNew(c.client("t"), o)
		return c.observeGroup()
	}
	missing := &offsetTarget{"missing", 0}
	for _, test := range []struct {
		name, want string
		run        func(*members) string
	}{
		{"no protocol during a rebalance", `PreparingRebalance type="consumer" protocol=""`, rebalancing},
		{"assignment during a rebalance", `instance=s topics="" assigned=[left-0]`, rebalancing},
		{"unsubscribed partitions are still owned", "topics=[] assigned=[left-0 left-1 left-2]", func(c *members) string {
			m := join(c)
			req := c.consumerRequest(m.identity("current"))
			req.SubscribedTopicNames = []string{}
			c.consumerHeartbeat(m, 1, req)
			return c.observeGroup()
		}},
		{"heartbeat with an unknown instance id", "UNKNOWN_MEMBER_ID", func(c *members) string {
			m := join(c)
			return c.consumerHeartbeat(m, 1, c.consumerRequest(m.identity("unknown-instance")))
		}},
		{"a newer target waits for the pending revocation", "assignment [left-0 left-1]", func(c *members) string {
			m, result := join(c), ""
			for _, other := range []string{"y", "z"} {
				c.joinConsumer(c.client(other), 1, []string{"left"}, true, longGroupTimeoutMillis)
				req := c.consumerJoinRequest(m.identity("current"), []string{"left"})
				req.Topics = c.ownedTopics(map[string][]int32{c.topics["left"].name: {0, 1, 2}})
				result = c.consumerHeartbeat(m, 1, req)
			}
			return result
		}},
		{"a classic member rejoins without its instance id", "instance=s classic=true", func(c *members) string {
			join(c)
			c.joinAsNew(c.client("s"), o)
			c.rejoin(c.client("s"), "no-instance", o, true)
			return c.observeGroup()
		}},
		{"a classic member rejoins with none of its protocols", "INCONSISTENT_GROUP_PROTOCOL", func(c *members) string {
			join(c)
			c.joinAsNew(c.client("s"), o)
			other := o
			other.protocols = []string{"sticky"}
			return c.rejoin(c.client("s"), "current", other, false)
		}},
		{"blank member id", "INVALID_REQUEST", func(c *members) string {
			return c.consumerHeartbeat(c.client("x"), 1, c.consumerJoinRequest(committer{memberID: " "}, []string{"left"}))
		}},
		{"empty metadata for an unknown topic id", "metadata=0 UNKNOWN_TOPIC_ID", func(c *members) string {
			return c.fetchOffsets(10, adminCommitter, missing)
		}},
		{"no topics beside a group error", "UNKNOWN_MEMBER_ID []", func(c *members) string {
			return c.fetchOffsets(10, join(c).identity("old-id"), missing)
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newSession(b, uniquePrefix())
			defer s.close()
			got := s.result(func() string {
				s.awaitCoordinators()
				return test.run(newMembers(s, false))
			})
			if !strings.Contains(got, test.want) {
				t.Errorf("got:\n%s\nwant: %s", got, test.want)
			}
		})
	}
}
