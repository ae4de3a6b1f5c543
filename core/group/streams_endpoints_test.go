package group

import (
	"testing"

	"barnabas/core/protocol"
)

// endpointEpochsAcrossFailover returns the endpoint epochs of two successive coordinators after the
// same number of changes.
func endpointEpochsAcrossFailover(t *testing.T) (first, next int32) {
	w := newHarness(t)
	c := newStreamsGroup(w.groups, &group{id: "app"})
	c.endpointChanges = 3
	first = c.endpointEpoch()
	w.epoch++
	return first, c.endpointEpoch()
}

// A thread caches the endpoint information until the epoch changes.
func TestEndpointsAreNewWithANewCoordinator(t *testing.T) {
	if first, next := endpointEpochsAcrossFailover(t); first == next {
		t.Errorf("both coordinators report endpoint epoch %d", next)
	}
}

// The smaller of two topics grows. The tasks stay the same, but one of them gains a partition.
func TestEndpointsAreNewWhenATopicGrows(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("large", 2)
	w.setPartitions("small", 1)
	c := &streamThread{h: w, id: "one"}
	before := c.joinWithSources("large", "small").EndpointInformationEpoch
	w.setPartitions("small", 2)
	c.send(protocol.NewStreamsGroupHeartbeatRequest(), func(response *protocol.StreamsGroupHeartbeatResponse) {
		if response.EndpointInformationEpoch == before {
			t.Errorf("the endpoint epoch is still %d", before)
		}
	})
}

// joinWithSources joins with one subtopology, and returns the response.
func (c *streamThread) joinWithSources(topics ...string) (response *protocol.StreamsGroupHeartbeatResponse) {
	none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	c.send(&protocol.StreamsGroupHeartbeatRequest{
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &protocol.StreamsGroupHeartbeatTopology{
			Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{{SubtopologyId: "0", SourceTopics: topics}},
		},
	}, func(a *protocol.StreamsGroupHeartbeatResponse) { response, c.epoch = a, a.MemberEpoch })
	return response
}
