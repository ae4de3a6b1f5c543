package api_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

func TestElectLeaders(t *testing.T) {
	r := newHarness(t)
	r.createTopic("topic", 2)
	r.checkEveryVersion("a partition that is led as it should be", protocol.KeyElectLeaders, 0, protocol.ErrElectionNotNeeded, func(int16) protocol.Message {
		return protocoltest.ElectLeader(protocoltest.Preferred, "topic", 1, time.Minute)
	})
	all := protocoltest.ElectAllLeaders(protocoltest.Preferred)
	if response := r.request(all, 2).(*protocol.ElectLeadersResponse); codeIn(response) != protocol.ErrNone || len(response.ReplicaElectionResults) > 0 {
		t.Errorf("all partitions: %+v", response)
	}
}
