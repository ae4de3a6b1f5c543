package blackbox

import (
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// aclConfigs enables ACLs. The brokers and clients of these tests are super users.
var aclConfigs = []config.Pair{
	{Name: "authorizer.class.name", Value: config.StandardAuthorizer}, {Name: "super.users", Value: "User:ANONYMOUS"},
}

func denyACL(topic string) *protocol.CreateAclsRequest {
	m := protocol.NewCreateAclsRequest()
	m.Creations = []protocol.AclCreation{{
		ResourceType: int8(security.ResourceTopic), ResourcePatternType: int8(security.PatternLiteral), ResourceName: topic, Principal: "User:alice",
		Host: "*", Operation: int8(security.OperationRead), PermissionType: int8(security.Deny),
	}}
	return m
}

func deleteAllACLs() *protocol.DeleteAclsRequest {
	m := protocol.NewDeleteAclsRequest()
	m.Filters = []protocol.DeleteAclsFilter{{ResourceTypeFilter: 1, PatternTypeFilter: 1, Operation: 1, PermissionType: 1}}
	return m
}

// aclCount returns the number of ACLs that a broker has applied.
func (n *node) aclCount() int { return n.broker.Image().Auxiliary.Rules.Len() }

// Once an ACL change is acknowledged, every broker enforces it.
func TestAChangeOfRulesIsKnownEverywhere(t *testing.T) {
	c := newCluster(t, 1, 3, aclConfigs...)
	c.awaitAllReady()
	for _, via := range c.nodes {
		began := c.Kernel.Now()
		for _, row := range c.request(via, denyACL("orders")).(*protocol.CreateAclsResponse).Results {
			if row.ErrorCode != protocol.ErrNone {
				t.Fatalf("broker %d: %+v", via.id, row)
			}
		}
		for _, n := range c.nodes {
			if n.aclCount() != 1 {
				t.Errorf("broker %d responded while broker %d has %d ACLs", via.id, n.id, n.aclCount())
			}
		}
		gone := c.request(via, deleteAllACLs()).(*protocol.DeleteAclsResponse).FilterResults[0]
		if gone.ErrorCode != protocol.ErrNone || len(gone.MatchingAcls) != 1 {
			t.Errorf("removed: %+v", gone)
		}
		for _, n := range c.nodes {
			if n.aclCount() != 0 {
				t.Errorf("broker %d responded while broker %d has %d ACLs", via.id, n.id, n.aclCount())
			}
		}
		if took := c.Kernel.Now().Sub(began); took > 500*time.Millisecond {
			t.Errorf("two changes took %v", took)
		}
	}
}

// An unreachable broker may still enforce the old ACLs, so the response waits until it is fenced.
func TestACLChangeWaitsForAnIsolatedBroker(t *testing.T) {
	c := newCluster(t, 2, 3, aclConfigs...)
	c.awaitAllReady()
	controller := c.controller()
	absent := c.nodes[controller.id%3]
	c.isolate(absent)
	responded := false
	p := wire.NewPeer(c.env, c.Network.HostOf(controller.machine.Node)+":9092", "client", 1<<20, nil)
	c.client.Do(func() {
		p.Send(denyACL("orders"), 3, time.Minute).Then(func(_ *wire.Reply, err error) { responded = err == nil })
	})
	isFenced := func() bool { return controller.broker.Image().Brokers.At(absent.id).Fenced }
	c.wait("the ACL is applied", func() bool { return controller.aclCount() == 1 })
	if responded || isFenced() {
		t.Fatalf("responded %t, fenced %t", responded, isFenced())
	}
	c.wait("a response", func() bool { return responded })
	if !isFenced() {
		t.Error("the response came before the broker that lacks the ACL was fenced")
	}
}

// With authorizer.trial, ACLs deny nothing, and each would-be denial is logged once.
func TestRulesOnTrialRejectNothing(t *testing.T) {
	c := newCluster(t, 4, 3, config.Pair{Name: "authorizer.class.name", Value: config.StandardAuthorizer}, config.Pair{Name: "authorizer.trial", Value: "true"})
	c.awaitAllReady()
	c.createTopic("orders", c.nodes[0])
	all := protocol.NewMetadataRequest()
	all.Topics = nil
	for range 3 {
		if a := c.request(c.nodes[0], all).(*protocol.MetadataResponse); len(a.Topics) != 1 {
			t.Errorf("a client sees %+v", a.Topics)
		}
	}
	if a := c.request(c.nodes[0], protocol.NewDescribeTopicPartitionsRequest()).(*protocol.DescribeTopicPartitionsResponse); len(a.Topics) != 1 {
		t.Errorf("DescribeTopicPartitions shows %+v", a.Topics)
	}
	if !c.produce("orders", "one") {
		t.Error("produce failed")
	}
	logged := 0
	for _, line := range c.nodes[0].logs {
		if line == `ACLs would deny: "User:ANONYMOUS" from `+c.Network.HostOf(c.client.Node)+`: Describe topic "orders"` {
			logged++
		}
	}
	if logged != 1 {
		t.Errorf("the denial was logged %d times, want once: %q", logged, c.nodes[0].logs)
	}
}
