package group

import (
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

// heartbeatingConsumer models a typical client: it learns of a rebalance only from a heartbeat, and
// then rejoins immediately.
type heartbeatingConsumer struct {
	d          *fakeHost
	id         string
	generation int32
	interval   time.Duration
	joins      int // generations joined
}

// join joins the group, syncs when the generation starts, and then sends heartbeats.
func (b *heartbeatingConsumer) join() {
	m := protocoltest.JoinGroup("billing", b.id, 45*time.Second, time.Second, "range", nil)
	b.d.groups.JoinGroup(Client{ID: "test"}, 9, m, func(a *protocol.JoinGroupResponse, _ error) {
		switch b.id = a.MemberId; a.ErrorCode {
		case protocol.ErrMemberIdRequired:
			b.schedule(0, b.join)
		case protocol.ErrUnknownMemberId:
			b.id = ""
			b.schedule(0, b.join)
		case protocol.ErrNone:
			b.generation = a.GenerationId
			b.joins++
			b.schedule(0, b.sync)
			b.schedule(b.interval, b.heartbeat)
		default:
			b.d.t.Errorf("JoinGroup of %q: %s", b.id, a.ErrorCode)
		}
	})
}

func (b *heartbeatingConsumer) sync() {
	m := &protocol.SyncGroupRequest{GroupId: "billing", MemberId: b.id, GenerationId: b.generation}
	b.d.groups.SyncGroup(m, func(*protocol.SyncGroupResponse, error) {})
}

func (b *heartbeatingConsumer) heartbeat() {
	m := &protocol.HeartbeatRequest{GroupId: "billing", MemberId: b.id, GenerationId: b.generation}
	b.d.groups.Heartbeat(m, func(a *protocol.HeartbeatResponse, _ error) {
		switch a.ErrorCode {
		case protocol.ErrNone:
			b.schedule(b.interval, b.heartbeat)
		case protocol.ErrUnknownMemberId:
			b.id = ""
			b.schedule(0, b.join)
		default:
			b.schedule(0, b.join)
		}
	})
}

func (b *heartbeatingConsumer) schedule(after time.Duration, act func()) {
	b.d.At(b.d.now.Add(after), act)
}

// The group stabilizes even if the rebalance timeout is shorter than the heartbeat interval,
// regardless of when a member joins.
func TestMembersThatLearnLateOfARebalanceStay(t *testing.T) {
	for late := 100 * time.Millisecond; late < 4*time.Second; late += 200 * time.Millisecond {
		d := newFakeHost(t)
		all := []*heartbeatingConsumer{{d: d, interval: 3 * time.Second}, {d: d, interval: 3 * time.Second}, {d: d, interval: 3 * time.Second}}
		all[0].schedule(0, all[0].join)
		all[1].schedule(0, all[1].join)
		all[2].schedule(time.Second+late, all[2].join) // the first generation starts after one second
		d.advance(20 * time.Second)
		before := all[0].joins + all[1].joins + all[2].joins
		d.advance(20 * time.Second)
		c := d.groups.groups.At("billing").classic
		if now := all[0].joins + all[1].joins + all[2].joins; c.state != stateStable || c.members.Len() != 3 || now != before {
			t.Errorf("third member joins %v late: state %s with %d members, %d joins in the first 20 s and %d in the next",
				late, c.state, c.members.Len(), before, now-before)
		}
	}
}

// A rebalance waits for a dead member only until its next heartbeat is overdue.
func TestADeadMemberIsNotWaitedForLong(t *testing.T) {
	d := newFakeHost(t)
	live, dead := &heartbeatingConsumer{d: d, interval: 500 * time.Millisecond}, &heartbeatingConsumer{d: d, interval: 500 * time.Millisecond}
	live.schedule(0, live.join)
	dead.schedule(0, dead.join)
	d.advance(5 * time.Second)
	dead.interval = time.Hour // takes effect after the heartbeat that is already scheduled
	third := &heartbeatingConsumer{d: d, interval: 500 * time.Millisecond}
	third.schedule(600*time.Millisecond, third.join)
	d.advance(600*time.Millisecond + 1100*time.Millisecond)
	c := d.groups.groups.At("billing").classic
	if c.state != stateStable || c.members.Len() != 2 || third.joins != 1 {
		t.Errorf("group is %s with %d members", c.state, c.members.Len())
	}
}

// A member whose JoinGroup response waits for a commit can neither sync nor learn of a rebalance.
func TestRebalanceTimeoutExcludesTheWaitForACommit(t *testing.T) {
	for _, phase := range []string{"sync", "join"} {
		d := newFakeHost(t)
		join := func(client string) {
			m := protocoltest.JoinGroup("billing", "", 45*time.Second, 2*time.Second, "range", nil)
			d.decide(func() { d.groups.JoinGroup(Client{ID: client}, 3, m, func(*protocol.JoinGroupResponse, error) {}) })
		}
		join("first")
		c := d.groups.groups.At("billing").classic
		first := c.members.Keys()[0]
		d.isStalled = true
		d.advance(1500 * time.Millisecond) // the first generation starts after one second
		if phase == "join" {
			join("second")
		}
		d.advance(5 * time.Second)
		for _, respond := range d.responses {
			respond(protocol.ErrRequestTimedOut)
		}
		d.responses = nil
		d.advance(4900 * time.Millisecond)
		d.isStalled = false
		d.commit()
		d.advance(1900 * time.Millisecond)
		if c.members.At(first) == nil {
			t.Errorf("%s phase: the member was removed within its rebalance timeout", phase)
		}
		d.advance(200 * time.Millisecond)
		if c.members.At(first) != nil {
			t.Errorf("%s phase: the member remains after its rebalance timeout", phase)
		}
	}
}

// A rebalance waits for a static member by restarting its timer, which must not spin.
func TestRebalanceTimeoutOfZeroLeavesTheLoopIdle(t *testing.T) {
	d := newFakeHost(t)
	m := protocoltest.JoinGroup("billing", "", 45*time.Second, time.Minute, "range", nil)
	m.GroupInstanceId = protocol.String("static")
	d.decide(func() { d.groups.JoinGroup(Client{}, 9, m, func(*protocol.JoinGroupResponse, error) {}) })
	d.advance(5 * time.Second)
	c := d.groups.groups.At("billing").classic
	c.members.At(c.leader).rebalanceTimeout = 0
	d.decide(c.prepareRebalance)
	d.decide(c.completeJoin)
	if wait := d.loop.NextDeadline().Sub(d.now); wait < 10*time.Millisecond {
		t.Errorf("the next timer is due in %v", wait)
	}
}

func TestCommitTimeoutDoesNotDoubleADelay(t *testing.T) {
	d, hasFired := newFakeHost(t), false
	new(timer).setFromCommit(d, time.Minute, func() { hasFired = true })
	d.responses[0](protocol.ErrRequestTimedOut)
	d.responses = nil
	d.advance(62 * time.Second)
	if !hasFired {
		t.Error("the timer has not fired a minute after the log could commit")
	}
}
