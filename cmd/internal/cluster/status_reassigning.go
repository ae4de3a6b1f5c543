package cluster

import (
	"slices"

	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// describeReassignments tells unfinished copies from missing replicas, which Metadata does not. If
// the request fails, they all count as missing.
func (v *clusterStatus) describeReassignments(conn *client.Conn) {
	if v.UnderReplicated == 0 || v.quorumError != "" { // Kafka forwards the request to the controller
		return
	}
	request := protocol.NewListPartitionReassignmentsRequest()
	request.Topics = nil // all topics
	if response, err := conn.Request(request); err == nil {
		v.discountCopies(response.(*protocol.ListPartitionReassignmentsResponse).Topics)
	}
}

// discountCopies moves the partitions that lack only replicas that are being added from unhealthy to
// copying. Kafka's metric of under-replicated partitions and the broker's count the same way.
func (v *clusterStatus) discountCopies(running []protocol.OngoingTopicReassignment) {
	adding := make(map[topicPartition][]int32)
	for _, t := range running {
		for _, p := range t.Partitions {
			adding[topicPartition{t.Name, p.PartitionIndex}] = p.AddingReplicas
		}
	}
	isCopying := func(x unhealthyPartition) bool {
		return x.Leader >= 0 && len(x.ISR) >= len(without(x.Replicas, adding[topicPartition{x.Topic, x.Partition}]))
	}
	for _, x := range v.unhealthy {
		if isCopying(x) {
			v.copying = append(v.copying, x)
		}
	}
	v.unhealthy = slices.DeleteFunc(v.unhealthy, isCopying)
	v.UnderReplicated -= len(v.copying)
}
