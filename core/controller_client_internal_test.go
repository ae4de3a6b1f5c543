package core

import (
	"slices"
	"testing"

	"barnabas/core/api"
	"barnabas/core/protocol"
)

func TestForwardedRequestsSpreadOverTheirChannels(t *testing.T) {
	b, row := &Broker{}, api.NewSpecs().Of(&protocol.CreateTopicsRequest{})
	for range 2 * maxForwardingChannels {
		b.controllerCalls[b.controllerChannel(row, true)]++
	}
	if got := b.controllerCalls[channelForwarding:]; !slices.Equal(got, slices.Repeat([]int{2}, maxForwardingChannels)) {
		t.Errorf("requests by channel: got %v, want two each", got)
	}
}
