package group

import (
	"testing"

	"barnabas/core/protocol"
)

func (w *harness) describeStreams() (row *protocol.StreamsGroupDescribeDescribedGroup) {
	w.decide(0, func() {
		w.groups.DescribeStreams(groupID, func(r *protocol.StreamsGroupDescribeDescribedGroup, _ error) { row = r })
	})
	return row
}

func TestDescribeStreamsGroup(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("lines", 2)
	one, two := &streamThread{h: w, id: "one", process: "p", slow: true}, &streamThread{h: w, id: "two", process: "q"}
	one.poll(false)
	one.poll(false)
	if got := w.describeStreams().Topology.Subtopologies[1].StateChangelogTopics[0].Partitions; got != 2 {
		t.Errorf("partitions of the changelog topic: got %d, want 2", got)
	}
	one.assigned = one.target
	two.poll(false)
	one.poll(false)
	tasks := 0
	for _, row := range w.describeStreams().Members[0].Assignment.ActiveTasks {
		tasks += len(row.Partitions)
	}
	if tasks != 2 {
		t.Errorf("tasks of a member that is revoking 2 of 4: got %d, want 2", tasks)
	}
	two.leave()
	if w.setPartitions("lines", 0); w.describeStreams().GroupState != "Assigning" {
		t.Errorf("state between a leave and the next heartbeat: got %s, want Assigning", w.describeStreams().GroupState)
	}
}
