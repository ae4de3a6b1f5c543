package client

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/ledger"
)

// endpointPort is the port that threads advertise for interactive queries.
const endpointPort = 7000

// endpointCache is a thread's view of which endpoint hosts each source partition.
type endpointCache struct {
	epoch   int32 // endpoint information epoch; brokers omit the endpoints if it is current
	entries []endpoint
}

type endpoint struct {
	thread    string
	partition int32
}

// update applies the endpoint information in a heartbeat response.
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

// StaleEndpoint describes a source partition that other processes but that this thread does not map
// to it. It returns "" if there is none.
func (s *StreamsThread) StaleEndpoint(other *StreamsThread) string {
	for _, at := range other.sourcePartitions() {
		if !slices.Contains(s.endpoints.entries, endpoint{other.id, at.Index}) {
			return fmt.Sprintf("thread %s of application %s does not know that %s owns %s",
				s.name(), s.plan.Group, other.id, ledger.Partition(at))
		}
	}
	return ""
}
