package group

import (
	"testing"

	"barnabas/core/protocol"
)

// toldByNext returns the numbers that two coordinators, one after the other, give to who has which tasks, after as many changes.
func toldByNext(t *testing.T) (first, next int32) {
	w := newWorld(t)
	c := newStreams(w.groups, &group{id: "app"})
	c.endpoints = 3
	first = c.endpointEpoch()
	w.epoch++
	return first, c.endpointEpoch()
}

// A thread keeps what it knows of the others until the number changes.
func TestEndpointsAreNewWithANewCoordinator(t *testing.T) {
	if first, next := toldByNext(t); first == next {
		t.Errorf("two coordinators tell number %d", next)
	}
}

// The smaller of two topics grows. The tasks stay the same, and one of them reads another partition.
func TestEndpointsAreNewWhenATopicGrows(t *testing.T) {
	w := newWorld(t)
	w.make("large", 2)
	w.make("small", 1)
	c := &thread{w: w, id: "one"}
	before := c.joinReading("large", "small").EndpointInformationEpoch
	w.make("small", 2)
	c.send(protocol.NewStreamsGroupHeartbeatRequest(), func(answer *protocol.StreamsGroupHeartbeatResponse) {
		if answer.EndpointInformationEpoch == before {
			t.Errorf("the number is still %d", before)
		}
	})
}

// joinReading has the thread join with one subtopology, and returns the answer.
func (c *thread) joinReading(topics ...string) (answer *protocol.StreamsGroupHeartbeatResponse) {
	none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	c.send(&protocol.StreamsGroupHeartbeatRequest{
		ActiveTasks: none, StandbyTasks: none, WarmupTasks: none,
		Topology: &protocol.StreamsGroupHeartbeatTopology{
			Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{{SubtopologyId: "0", SourceTopics: topics}},
		},
	}, func(a *protocol.StreamsGroupHeartbeatResponse) { answer, c.epoch = a, a.MemberEpoch })
	return answer
}
