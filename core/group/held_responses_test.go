package group

import (
	"fmt"
	"testing"
	"time"

	"barnabas/core/protocol"
)

// A member's next request queues behind a response that waits for a slow commit, so the session
// must outlast that response, whatever its error code and the type of the group.
func TestSessionRestartsWhenDelayedResponseIsSent(t *testing.T) {
	sync := func(s *Groups, id string, generation int32) {
		m := &protocol.SyncGroupRequest{GroupId: groupID, GenerationId: generation, MemberId: id}
		s.SyncGroup(m, func(*protocol.SyncGroupResponse, error) {})
	}
	commit := func(s *Groups, id string, generation int32) {
		m := &protocol.OffsetCommitRequest{GroupId: groupID, GenerationIdOrMemberEpoch: generation, MemberId: id}
		s.CommitOffsets(9, m, func(*protocol.OffsetCommitResponse, error) {})
	}
	heartbeat := func(s *Groups, id string, generation int32) {
		m := &protocol.HeartbeatRequest{GroupId: groupID, GenerationId: generation, MemberId: id}
		s.Heartbeat(m, func(*protocol.HeartbeatResponse, error) {})
	}
	for _, c := range []struct {
		name            string
		send            func(s *Groups, id string, generation int32)
		generationShift int32
	}{
		{"SyncGroup", sync, 0},
		{"OffsetCommit", commit, 0},
		{"rejected SyncGroup", sync, 1},
		{"rejected OffsetCommit", commit, 1},
		{"rejected Heartbeat", heartbeat, 1},
	} {
		for _, isConsumerGroup := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, consumer group %t", c.name, isConsumerGroup), func(t *testing.T) {
				w := newHarness(t)
				w.setPartitions("a", 2)
				w.timeouts = map[string]Timeouts{groupID: {Session: time.Hour, Heartbeat: time.Second}}
				member := &classicClient{h: w, topics: []string{"a"}}
				other := &consumerClient{h: w, id: "other", topics: []string{"a"}}
				advance := func(d time.Duration) {
					if isConsumerGroup {
						other.poll(false)
					}
					w.advance(d)
				}
				for range 20 {
					advance(time.Second)
					member.poll(false)
				}
				g := w.groups.groups.At(groupID)
				if !member.isStable() || (g.asConsumer() != nil) != isConsumerGroup {
					t.Fatal("the member has not joined a group of the intended type")
				}
				isMember := func() bool {
					if isConsumerGroup {
						return g.asConsumer().members.At(member.id) != nil
					}
					return g.classic.members.At(member.id) != nil
				}

				w.isStalled = true
				w.runStep(func() { w.decide(0, func() { c.send(w.groups, member.id, member.generation+c.generationShift) }) })
				w.advance(15 * time.Second) // the session timeout is 10 s
				w.isStalled = false
				w.runStep(func() { w.decide(0, func() {}) })
				if advance(9900 * time.Millisecond); !isMember() {
					t.Fatal("the member was removed within a session timeout of the response")
				}
				if advance(200 * time.Millisecond); isMember() {
					t.Error("the member outlasted its session")
				}
			})
		}
	}
}

func TestSessionOutlastsTheConversionOfItsGroup(t *testing.T) {
	for _, isDowngrade := range []bool{false, true} {
		w := newHarness(t)
		w.setPartitions("a", 2)
		w.timeouts = map[string]Timeouts{groupID: {Session: time.Hour, Heartbeat: time.Second}}
		member := &classicClient{h: w, topics: []string{"a"}}
		other := &consumerClient{h: w, id: "other", topics: []string{"a"}}
		for range 20 {
			if isDowngrade {
				other.poll(false)
			}
			w.advance(time.Second)
			member.poll(false)
		}
		w.isStalled = true
		if isDowngrade {
			other.leave()
		} else {
			other.poll(false)
		}
		w.advance(15 * time.Second) // the session timeout is 10 s
		g := w.groups.groups.At(groupID)
		if g == nil || (g.asConsumer() == nil) != isDowngrade {
			t.Fatalf("downgrade %t: the group is gone, or has not been converted", isDowngrade)
		}
		if isDowngrade && g.classic.members.At(member.id) == nil || !isDowngrade && g.asConsumer().members.At(member.id) == nil {
			t.Errorf("downgrade %t: the member was removed before the conversion had committed", isDowngrade)
		}
	}
}

func TestIssuedMemberIDOutlastsItsDelayedResponse(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("a", 1)
	member := &classicClient{h: w, topics: []string{"a"}}
	w.isStalled = true
	member.poll(false)
	w.advance(15 * time.Second) // the session timeout is 10 s
	w.isStalled = false
	w.runStep(func() { w.decide(0, func() {}) })
	issued := member.id
	member.poll(false)
	w.advance(3 * time.Second)
	if issued == "" || member.id != issued || !member.isStable() {
		t.Errorf("member ID: got %q, want to have joined as %q", member.id, issued)
	}
}
