package api_test

import (
	"testing"

	"barnabas/core/protocol"
)

func TestElectLeaders(t *testing.T) {
	r := newHarness(t)
	r.createTopic("topic", 2)
	r.checkEveryVersion("a partition that is led as it should be", protocol.KeyElectLeaders, 0, protocol.ErrElectionNotNeeded, func(int16) protocol.Message {
		m := protocol.NewElectLeadersRequest()
		m.TopicPartitions = []protocol.ElectLeadersTopicPartitions{{Topic: "topic", Partitions: []int32{1}}}
		return m
	})
	all := protocol.NewElectLeadersRequest()
	all.TopicPartitions = nil
	if response := r.request(all, 2).(*protocol.ElectLeadersResponse); codeIn(response) != protocol.ErrNone || len(response.ReplicaElectionResults) > 0 {
		t.Errorf("all partitions: %+v", response)
	}
}
