package api_test

import (
	"fmt"
	"testing"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/wire"
)

// A forwarded API that declares neither a cluster operation nor per-item authorization would
// require ClusterAction from clients.
func TestForwardedRowsDeclareTheirAuthorization(t *testing.T) {
	for _, row := range api.Table() {
		if row.DecidedBy == api.ByController && row.ClusterOperation() == api.OperationClusterAction {
			t.Errorf("API key %d is forwarded but declares no authorization", row.Key)
		}
	}
}

func TestEveryTopicOfATopologyNeedsDescribe(t *testing.T) {
	r := newHarness(t)
	r.request(&protocol.FindCoordinatorRequest{CoordinatorKeys: []string{"app"}}, 6)
	r.authorizer = denyTopic("secret")
	names, infos := []string{"secret"}, []protocol.StreamsGroupHeartbeatTopicInfo{{Name: "secret"}}
	for _, s := range []protocol.StreamsGroupHeartbeatSubtopology{
		{SourceTopics: names}, {RepartitionSinkTopics: names}, {RepartitionSourceTopics: infos}, {StateChangelogTopics: infos},
	} {
		m := minimalRequest(protocol.KeyStreamsGroupHeartbeat, 0).(*protocol.StreamsGroupHeartbeatRequest)
		m.Topology.Subtopologies = []protocol.StreamsGroupHeartbeatSubtopology{s}
		var code protocol.Error
		r.waitUntil("the coordinator", func() bool {
			code = r.request(m, 0).(*protocol.StreamsGroupHeartbeatResponse).ErrorCode
			return code != protocol.ErrCoordinatorLoadInProgress
		})
		if code != protocol.ErrTopicAuthorizationFailed {
			t.Errorf("%+v: got %v", s, code)
		}
	}
}

func autoCreate(r *harness, name string) protocol.Error {
	return r.request(protocoltest.Metadata(name), 12).(*protocol.MetadataResponse).Topics[0].ErrorCode
}

func TestAutoCreationCountsTowardTheMutationQuota(t *testing.T) {
	r := newHarness(t, "num.partitions", "10")
	r.setQuotas([]entity{clientID("test")}, rate("controller_mutation_rate", 1))
	for i := range 5 {
		want := protocol.ErrNone
		if i >= 2 { // the burst is 11 partitions, and the request that exceeds it is still served
			want = protocol.ErrUnknownTopicOrPartition
		}
		if got := autoCreate(r, fmt.Sprint("auto-", i)); got != want {
			t.Errorf("topic %d: got %v, want %v", i, got, want)
		}
	}
}

func TestAutoCreationNeedsCreate(t *testing.T) {
	r := newHarness(t)
	r.authorizer = func(_ *wire.Request, action api.Action) bool { return action.Operation != api.OperationCreate }
	if got := autoCreate(r, "auto"); got != protocol.ErrTopicAuthorizationFailed {
		t.Errorf("got %v", got)
	}
}
