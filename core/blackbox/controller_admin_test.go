package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

// describeControllers sends DescribeCluster for the controller endpoints to a controller.
func (c *cluster) describeControllers(to *node) *protocol.DescribeClusterResponse {
	c.t.Helper()
	m := &protocol.DescribeClusterRequest{EndpointType: 2}
	return c.requestAt(to, 9093, m).(*protocol.DescribeClusterResponse)
}

// withDedicatedControllers returns a cluster of three dedicated controllers and one broker.
func withDedicatedControllers(t *testing.T) *cluster {
	c := newNodes(t, 1, 4)
	for i, n := range c.nodes {
		n.setConfig("controller.quorum.voters", "1@n0:9093,2@n1:9093,3@n2:9093")
		if i < 3 {
			n.setConfig("process.roles", "controller")
			n.setConfig("listeners", "CONTROLLER://"+c.Network.HostOf(n.machine.Node)+":9093")
		} else {
			n.setConfig("process.roles", "broker")
		}
		n.start()
	}
	c.awaitAllReady()
	return c
}

func TestAdminClientsLearnTheControllersFromAnyOfThem(t *testing.T) {
	c := withDedicatedControllers(t)
	leader := c.nodes[3].broker.Quorum().Leader()
	for _, n := range c.nodes[:3] {
		response := c.describeControllers(n)
		got := fmt.Sprint(response.ErrorCode, response.EndpointType, response.ControllerId)
		for _, b := range response.Brokers {
			got += fmt.Sprintf(" %d=%s:%d", b.BrokerId, b.Host, b.Port)
		}
		want := fmt.Sprint(protocol.ErrNone, 2, leader) + " 1=n0:9093 2=n1:9093 3=n2:9093"
		if got != want || response.ClusterId != n.broker.Directory().Identity.ClusterID {
			t.Errorf("controller %d: got %s, want %s", n.id, got, want)
		}
		brokers := c.requestAt(n, 9093, protocol.NewDescribeClusterRequest()).(*protocol.DescribeClusterResponse)
		if brokers.ErrorCode != protocol.ErrMismatchedEndpointType || brokers.ClusterId != response.ClusterId {
			t.Errorf("controller %d was asked for brokers: %+v", n.id, brokers)
		}
	}
}

// Nodes learn the cluster ID from a controller. A client without Alter on the cluster learns
// nothing else.
func TestControllersAreDescribedOnlyToAdministrators(t *testing.T) {
	c := newNodes(t, 1, 1)
	n := c.nodes[0]
	n.authorizer = func(_ *wire.Request, r api.Action) bool { return r.Operation != api.OperationAlter }
	n.start()
	c.awaitAllReady()
	response := c.describeControllers(n)
	if response.ErrorCode != protocol.ErrClusterAuthorizationFailed || len(response.Brokers) != 0 || response.ClusterId == "" {
		t.Errorf("%+v", response)
	}
}

// A controller responds to every API that it advertises, if only with an error.
func TestControllersServeWhatTheyAnnounce(t *testing.T) {
	c := withDedicatedControllers(t)
	leader := c.nodes[c.nodes[3].broker.Quorum().Leader()-1]
	versions := c.requestAt(leader, 9093, protocol.NewRequest(protocol.KeyApiVersions)).(*protocol.ApiVersionsResponse)
	if len(versions.ApiKeys) < 20 || len(versions.FinalizedFeatures) == 0 {
		t.Errorf("advertised: %+v", versions)
	}
	for _, v := range versions.ApiKeys {
		if response := c.requestAt(leader, 9093, protocol.NewRequest(v.ApiKey)); response == nil {
			t.Errorf("API %d is advertised but closes the connection: %v", v.ApiKey, c.lastError)
		}
	}
}

func TestControllersHaveSettings(t *testing.T) {
	c := withDedicatedControllers(t)
	leader := c.nodes[c.nodes[3].broker.Quorum().Leader()-1]
	other := c.nodes[leader.id%3]
	alter := protocoltest.IncrementalAlterConfigs(metadata.ResourceBroker, fmt.Sprint(other.id), "message.max.bytes", "5000")
	if response := c.requestAt(leader, 9093, alter).(*protocol.IncrementalAlterConfigsResponse); response.Responses[0].ErrorCode != protocol.ErrNone {
		t.Fatalf("%+v", response)
	}
	describe := protocoltest.DescribeConfigs(metadata.ResourceBroker, fmt.Sprint(other.id), "message.max.bytes", "node.id")
	c.wait("the node has its new config", func() bool {
		row := c.requestAt(other, 9093, describe).(*protocol.DescribeConfigsResponse).Results[0]
		return row.ErrorCode == protocol.ErrNone && len(row.Configs) == 2 && row.Configs[0].Value.Value == fmt.Sprint(other.id) && row.Configs[1].Value.Value == "5000"
	})
}

// kafka-acls --list and kafka-reassign-partitions --list send these requests with
// --bootstrap-controller.
func TestControllersListACLsAndReassignments(t *testing.T) {
	c := newCluster(t, 1, 3, aclConfigs...)
	c.awaitAllReady()
	c.mustSucceed(protocoltest.CreateAssignedTopic("t", [][]int32{{1}}))
	c.request(c.nodes[0], denyACL("orders"))
	c.nodes[2].crash(false)
	c.advance(15 * time.Second)
	c.mustSucceed(protocoltest.Reassign("t", 0, []int32{3}, time.Minute))
	controller := c.controller()
	versions := c.requestVersion(controller, 9093, protocol.NewApiVersionsRequest(), 0).(*protocol.ApiVersionsResponse)
	var keys []int16
	for _, served := range versions.ApiKeys {
		keys = append(keys, served.ApiKey)
	}
	if !slices.Contains(keys, protocol.KeyDescribeAcls) || !slices.Contains(keys, protocol.KeyListPartitionReassignments) {
		t.Fatalf("advertised APIs: %d", keys)
	}
	filter := &protocol.DescribeAclsRequest{ResourceTypeFilter: 1, PatternTypeFilter: 1, Operation: 1, PermissionType: 1}
	if got := c.requestAt(controller, 9093, filter).(*protocol.DescribeAclsResponse); len(got.Resources) != 1 {
		t.Errorf("ACLs: got %+v, want one", got)
	}
	all := &protocol.ListPartitionReassignmentsRequest{}
	if got := c.requestAt(controller, 9093, all).(*protocol.ListPartitionReassignmentsResponse); len(got.Topics) != 1 {
		t.Errorf("reassignments: got %+v, want one", got)
	}
}

// Dedicated controllers do not register, so the active one asks them before it raises
// metadata.version.
func TestVotersConfirmTheirFeatureLevels(t *testing.T) {
	c := withDedicatedControllers(t)
	leader := c.nodes[c.nodes[3].broker.Quorum().Leader()-1]
	other := c.nodes[leader.id%3]
	for _, check := range []struct {
		voter int32
		level int16
		want  string
	}{
		{other.id, 33, "<nil>"},
		{other.id, 34, fmt.Sprintf("controller %d does not support that level", other.id)},
		{9, 33, "controller 9 cannot be asked whether it supports that level"},
	} {
		got := ""
		leader.broker.Quorum().CheckVoterSupport([]int32{check.voter}, metadata.FeatureMetadata, check.level, func(err error) { got = fmt.Sprint(err) })
		leader.machine.Node.Poke()
		if c.wait("the check ends", func() bool { return got != "" }); got != check.want {
			t.Errorf("level %d on voter %d: got %q, want %q", check.level, check.voter, got, check.want)
		}
	}
}
