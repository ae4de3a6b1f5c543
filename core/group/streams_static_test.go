package group

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/protocol"
)

// newStaticApplication returns two static members of a stable group.
func newStaticApplication(t *testing.T) (w *harness, a, b *streamThread, c *streamsGroup) {
	w = newHarness(t)
	w.setPartitions("lines", 2)
	a = &streamThread{h: w, id: "a", process: "p", instance: protocol.String("one")}
	b = &streamThread{h: w, id: "b", process: "q", instance: protocol.String("two")}
	for range 10 {
		a.poll(false)
		b.poll(false)
		w.advance(time.Second)
	}
	c, _ = groupAs[*streamsGroup](w.groups.groups.At(groupID))
	if c.state() != "Stable" || len(a.assigned) != 2 {
		t.Fatalf("the group is not stable:\n%s", dump(w.groups))
	}
	return w, a, b, c
}

func TestStaticStreamsMemberRestartsWithoutRebalance(t *testing.T) {
	w, a, b, c := newStaticApplication(t)
	epoch, tasks := c.epoch, a.assigned
	a.restart("p")
	b.poll(false)
	a.poll(false)
	if c.epoch != epoch || a.epoch != epoch || !a.target.equal(tasks) || c.state() != "Stable" || c.members.At("a") != nil {
		t.Errorf("want epoch %d and tasks %v again:\n%s", epoch, tasks, dump(w.groups))
	}

	a.restart("p") // and never joins
	for range 60 {
		b.poll(false)
		w.advance(time.Second)
	}
	if len(b.assigned) != 4 {
		t.Errorf("want all tasks on b after the session has expired:\n%s", dump(w.groups))
	}
}

func TestInstanceIDFencesOtherStreamsMembers(t *testing.T) {
	w, a, _, _ := newStaticApplication(t)
	for _, c := range []struct {
		instance string
		epoch    int32
		want     protocol.Error
	}{
		{"one", 0, protocol.ErrUnreleasedInstanceId},
		{"one", a.epoch, protocol.ErrFencedInstanceId},
		{"one", staticLeaveEpoch, protocol.ErrFencedInstanceId},
		{"three", a.epoch, protocol.ErrUnknownMemberId},
	} {
		r, got := protocol.NewStreamsGroupHeartbeatRequest(), protocol.ErrNone
		if none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}; c.epoch == 0 {
			r.Topology, r.RebalanceTimeoutMs, r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = wordCount(0), 5000, none, none, none
		}
		other := &streamThread{h: w, id: "other", epoch: c.epoch, instance: protocol.String(c.instance)}
		other.send(r, func(response *protocol.StreamsGroupHeartbeatResponse) { got = response.ErrorCode })
		if got != c.want {
			t.Errorf("instance %s in epoch %d: got %v, want %v", c.instance, c.epoch, got, c.want)
		}
	}
}

func TestShutdownEndsWhenAllStaticMembersHaveStopped(t *testing.T) {
	_, a, b, _ := newStaticApplication(t)
	r := protocol.NewStreamsGroupHeartbeatRequest()
	r.ShutdownApplication = true
	a.send(r, func(*protocol.StreamsGroupHeartbeatResponse) {})
	a.restart("p")
	if b.poll(false); !slices.Contains(b.status, statusShutdownApplication) {
		t.Errorf("status of the running member: got %v, want a shutdown", b.status)
	}
	b.restart("q")
	if a.poll(false); len(a.status) > 0 {
		t.Errorf("status after the restart: got %v, want none", a.status)
	}
}

func TestTaskOffsetsAreDescribed(t *testing.T) {
	w, a, _, _ := newStaticApplication(t)
	r := protocol.NewStreamsGroupHeartbeatRequest()
	r.TaskOffsets = []protocol.StreamsGroupHeartbeatTaskOffset{{SubtopologyId: "1", Offset: 7}, {SubtopologyId: "1", Partition: 9}}
	a.send(r, func(*protocol.StreamsGroupHeartbeatResponse) {})
	a.poll(false)
	var got []protocol.StreamsGroupDescribeTaskOffset
	w.decide(0, func() {
		w.groups.DescribeStreams(groupID, func(row *protocol.StreamsGroupDescribeDescribedGroup, _ error) { got = row.Members[0].TaskOffsets })
	})
	if want := []protocol.StreamsGroupDescribeTaskOffset{{SubtopologyId: "1", Offset: 7}}; !slices.Equal(got, want) {
		t.Errorf("task offsets: got %v, want %v", got, want)
	}
}
