package client

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/ledger"
)

// endpointPort is at which threads say that others can ask them for what they know.
const endpointPort = 7000

// endpointCache is what a thread was told of where the partitions of the source are worked on.
type endpointCache struct {
	epoch   int32 // of what it was told last; brokers leave out what has not changed since
	entries []endpoint
}

type endpoint struct {
	thread    string
	partition int32
}

// update takes over what an answer says.
func (e *endpointCache) update(response *protocol.StreamsGroupHeartbeatResponse) {
	e.epoch = response.EndpointInformationEpoch
	if response.PartitionsByUserEndpoint == nil {
		return
	}
	e.entries = nil
	for _, of := range response.PartitionsByUserEndpoint {
		for _, topic := range of.ActivePartitions {
			for _, index := range topic.Partitions {
				e.entries = append(e.entries, endpoint{string(append([]byte(nil), of.UserEndpoint.Host...)), index})
			}
		}
	}
}

// StaleEndpoint says which partition of the source the other thread works on, and this one believes elsewhere, or nothing.
func (s *StreamsThread) StaleEndpoint(other *StreamsThread) string {
	for _, at := range other.sourcePartitions() {
		if !slices.Contains(s.endpoints.entries, endpoint{other.id, at.Index}) {
			return fmt.Sprintf("thread %s of application %s does not know that %s works on %s", s.name(), s.plan.Group, other.id, ledger.Partition(at))
		}
	}
	return ""
}
