package blackbox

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

func TestAuditLogHasEveryResetButNotEveryCommit(t *testing.T) {
	c, n := newGroupCluster(t, 1)
	c.request(n, createTopic("orders", 1))
	c.request(n, createTopic("refunds", 1))
	c.takeChanges()
	peer := wire.NewPeer(c.env, c.Network.HostOf(n.machine.Node)+":9092", "client", 1<<20, nil)
	expect := func(topic string, offset int64, lines int) {
		t.Helper()
		m := resetRequest("billing", topic, 1)
		m.Topics[0].Partitions[0].CommittedOffset = offset
		c.client.Do(func() { peer.Send(m, 9, time.Second) })
		c.advance(time.Second)
		got, want := c.takeChanges(), fmt.Sprintf(`name="billing" change="%s:0=%d" result="NONE"`, topic, offset)
		if len(got) != lines || lines > 0 && !strings.HasSuffix(got[0], want) {
			t.Errorf("got %q, want %d lines with %s", got, lines, want)
		}
	}
	for offset := range int64(10) {
		expect("orders", offset, 1)
	}
	expect("orders", 20, 0) // the connection is now taken for a consumer
	expect("orders", 20, 0)
	expect("orders", 15, 1)
	expect("refunds", 30, 1)
	expect("refunds", 31, 0)
	c.advance(time.Minute)
	expect("orders", 16, 1)
	expect("orders", 17, 0)
	c.advance(2 * time.Minute) // no consumer pauses for this long
	expect("orders", 18, 1)
	expect("orders", 19, 1)
}

func TestAuditLogHasTheExportOfCredentials(t *testing.T) {
	c, n := newGroupCluster(t, 1)
	c.takeChanges()
	m := protocol.NewDescribeClusterRequest()
	for _, query := range []*protocol.BackupQuery{nil, {}, {ExportsMetadata: true}} {
		m.Backup = query
		c.request(n, m)
	}
	const want = `request="DescribeCluster" resource="cluster" name="kafka-cluster" ` +
		`change="export the metadata, with all SCRAM credentials" result="NONE"`
	if got := c.takeChanges(); len(got) != 1 || !strings.HasSuffix(got[0], want) {
		t.Errorf("got %q, want one line with %s", got, want)
	}
}
