package core_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// takeChanges returns the changes that any node has logged since the last call.
func (c *cluster) takeChanges() (changes []string) {
	for _, n := range c.nodes {
		for _, line := range n.logs {
			if text, ok := strings.CutPrefix(line, "audit: change: "); ok {
				changes = append(changes, text)
			}
		}
		n.logs = nil
	}
	return changes
}

func trimRequest(topic string, offset int64) *protocol.DeleteRecordsRequest {
	return &protocol.DeleteRecordsRequest{TimeoutMs: 5000, Topics: []protocol.DeleteRecordsTopic{
		{Name: topic, Partitions: []protocol.DeleteRecordsPartition{{Offset: offset}}},
	}}
}

// Nodes authenticate as admin, so a forwarded change must not be attributed to them.
func TestAuditLogNamesTheClientOfEachChangeOnce(t *testing.T) {
	c := withACLs(t, nil)
	c.asAdmin(allow("ANONYMOUS", security.OperationAll, security.ResourceTopic, "*"))
	c.takeChanges()
	client := fmt.Sprintf(`principal="User:ANONYMOUS" address=%q `, c.Network.HostOf(c.client.Node))
	for _, n := range c.nodes {
		expect := func(m protocol.Message, want string) {
			t.Helper()
			c.request(n, m)
			if got := c.takeChanges(); !slices.Equal(got, []string{client + want}) {
				t.Fatalf("through broker %d: got %q, want %q", n.id, got, client+want)
			}
		}
		expect(createTopic("a\nb", 1), `request="CreateTopics" resource="topic" name="a\nb" change="" result="INVALID_TOPIC_EXCEPTION"`)
		for range 10 { // more lines than the rate limit of failures allows
			expect(createTopic("orders", n.id), `request="CreateTopics" resource="topic" name="orders" change="" result="NONE"`)
			expect(trimRequest("orders", -1),
				`request="DeleteRecords" resource="topic" name="orders" change="partition 0: all records" result="NONE"`)
			expect(&protocol.DeleteTopicsRequest{Topics: []protocol.DeleteTopicState{{TopicId: n.partition("orders").TopicID}}},
				`request="DeleteTopics" resource="topic" name="orders" change="" result="NONE"`)
		}
		c.advance(time.Minute)
	}
}

func TestAuditLogHasOneResetPerConnectionAndMinute(t *testing.T) {
	c, n := newGroupCluster(t, 1)
	c.request(n, createTopic("orders", 1))
	c.takeChanges()
	for range 2 {
		peer := wire.NewPeer(c.env, c.Network.HostOf(n.machine.Node)+":9092", "client", 1<<20)
		c.advance(time.Minute)
		for _, want := range []int{1, 0, 1} {
			c.client.Do(func() { peer.Send(resetRequest("billing", "orders", 1), 9, time.Second) })
			c.advance(40 * time.Second)
			got := c.takeChanges()
			if len(got) != want || want > 0 && !strings.HasSuffix(got[0], `name="billing" change="orders:0=0" result="NONE"`) {
				t.Errorf("got %q, want %d resets", got, want)
			}
		}
	}
}
