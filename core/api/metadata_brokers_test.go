package api_test

import (
	"slices"
	"testing"

	"barnabas/core/protocol"
)

// All brokers are fenced for a moment when a whole cluster shuts down.
func TestMetadataListsFencedBrokersOnlyIfThereAreNoOthers(t *testing.T) {
	r := newScriptedHarness(t)
	listed := func() (ids []int32) {
		for _, b := range r.request(&protocol.MetadataRequest{}, 12).(*protocol.MetadataResponse).Brokers {
			ids = append(ids, b.NodeId)
		}
		return ids
	}
	register := func(id int32, isFenced bool) {
		m := protocol.NewRegisterBrokerRecord()
		m.BrokerId, m.Fenced = id, isFenced
		m.EndPoints = []protocol.BrokerEndpoint{{Name: "PLAINTEXT", Host: "host", Port: 70}}
		r.publish(protocol.Record{Message: m, Version: 3})
	}
	all := []int32{1, 7}
	register(7, true)
	r.broker.Image().Brokers.At(1).Fenced = true
	if got := listed(); !slices.Equal(got, all) {
		t.Errorf("brokers while all are fenced: got %v, want %v", got, all)
	}
	register(7, false)
	if got := listed(); !slices.Equal(got, []int32{7}) {
		t.Errorf("brokers: got %v, want [7]", got)
	}
}
