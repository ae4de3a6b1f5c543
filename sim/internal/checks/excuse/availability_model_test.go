package excuse

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/task"
)

// cluster has the brokers 1 to 4 and the controllers 5 to 7, of which 5 is active. Broker 1 leads p,
// and 2 and 3 follow.
type cluster struct {
	*Availability
	time task.Instant
	p    PartitionState
}

const ownClient, otherClient = 1000, 1001

func newCluster(events ...event) *cluster {
	c := &cluster{time: 1, p: PartitionState{Leader: 1, Replicas: []int32{1, 2, 3}, ISR: []int32{1, 2, 3}, MinISR: 2}}
	now := func() task.Instant { return c.time }
	c.Availability = NewAvailability(now, New(now))
	c.Timeouts = Timeouts{Session: 2 * time.Second, Lag: 2 * time.Second, FetchWait: time.Second / 2, FetchBackoff: time.Second}
	for id := int32(1); id <= 7; id++ {
		c.SetNode(id, Node{IsVoter: id >= 5, IsController: id == 5, HasContact: true})
		c.SetFenced(id, id >= 5)
	}
	c.SetPartition(c.p)
	wait(60)(c)
	for _, e := range events {
		e(c)
		c.Advance()
	}
	return c
}

type event func(*cluster)

func wait(seconds time.Duration) event {
	return func(c *cluster) { c.time = c.time.Add(seconds * time.Second) }
}

// lasting repeats the events for longer than a session.
func lasting(events ...event) event {
	return func(c *cluster) {
		for range 25 {
			c.time = c.time.Add(pollInterval)
			for _, e := range events {
				e(c)
			}
			c.Advance()
		}
	}
}

func record(cause Cause, at Place) event {
	return func(c *cluster) { c.causes.Record(cause, at, c.time) }
}

func at(cause Cause, id int32) event { return record(cause, Place{Broker: id}) }

func between(cause Cause, a, b int32) event {
	return record(cause, Place{Broker: a, Peer: b})
}

func loseMessage(client uint64) event {
	return record(LostMessage, Place{Broker: 1, Peer: Clients, Client: client})
}

func loseContact(id int32) event { return func(c *cluster) { c.SetNode(id, Node{}) } }

func fence(id int32) event { return func(c *cluster) { c.SetFenced(id, true) } }

func shrink(isr ...int32) event {
	return func(c *cluster) {
		c.p.ISR = isr
		c.SetPartition(c.p)
	}
}

func corrupt(index int32) event {
	return func(c *cluster) { c.RecordCorruption(Key{Partition: index}, 1) }
}

// blocked names the blocked services. The client uses broker 1, and the ISR member is broker 2.
func (c *cluster) blocked() string {
	var names []string
	for name, blocker := range map[string]Blocker{
		"reads": c.Reads(c.p), "writes": c.Writes(c.p), "leader": c.Leadership(c.p), "isr": c.Replication(c.p, 2),
		"controller": c.Controller(1, c.time), "coordinator": c.Coordinator(c.time, c.p.Replicas...),
		"route": c.Route(ownClient, c.p, 1), "request": c.Request(1, c.time),
	} {
		if blocker.Blocks() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestFaultBlocksOnlyWhatDependsOnIt(t *testing.T) {
	const (
		all          = "controller coordinator isr leader reads request route writes"
		controlPlane = "controller coordinator request"
		replication  = "coordinator isr request writes"
	)
	down := func(id int32) event { return at(Down, id) }
	caughtUp := func(c *cluster) { c.p.CaughtUp = []int32{2} }
	stale := func(c *cluster) { c.p.Stale = []int32{1} }
	for _, test := range []struct {
		name   string
		events []event
		want   string
	}{
		{"no fault", nil, ""},
		{"starting leader", []event{at(Starting, 1)}, "route"},
		{"paused leader", []event{lasting(at(Paused, 1))}, all},
		{"short pause", []event{at(Paused, 1)}, "controller coordinator isr reads request route writes"},
		{"no heartbeats", []event{lasting(between(Partition, 5, 1))}, "controller coordinator leader request"},
		{"fencing awaits a controller", []event{at(Stopping, 1), lasting(loseContact(5)), lasting(), lasting()}, "leader"},
		{"slow controller extends no excuse", []event{at(SlowDisk, 2), lasting(at(SlowDisk, 5)), lasting(at(SlowDisk, 5))}, controlPlane},
		{"controller fails later", []event{at(SlowDisk, 2), wait(5), down(5)}, controlPlane},
		{"pause is over", []event{at(Paused, 1), wait(5)}, ""},
		{"slow leader", []event{at(SlowDisk, 1)}, "controller coordinator isr reads request writes"},
		{"disk was full", []event{at(DiskFull, 1), wait(5)}, "leader"},
		{"unregistered leader", []event{at(Unregistered, 1)}, "controller coordinator isr leader reads request writes"},
		{"follower", []event{down(2)}, replication},
		{"other follower", []event{down(3)}, "coordinator request writes"},
		{"replica outside the ISR", []event{shrink(1, 2), down(3)}, "coordinator request"},
		{"maximal ISR", []event{shrink(1, 2), down(3), down(5)}, controlPlane + " writes"},
		{"broker without a replica", []event{down(4)}, "request"},
		{"fenced broker", []event{fence(4), wait(5), down(4)}, ""},
		{"link to a follower", []event{between(Partition, 2, 1)}, replication},
		{"link between followers", []event{between(Partition, 3, 2)}, "coordinator request"},
		{"hanging fetcher", []event{between(Partition, 2, 1), wait(4), between(HangingDial, 2, 1)}, replication},
		{"other hanging dial", []event{between(Partition, 2, 1), wait(9), between(HangingDial, 2, 1)}, "coordinator request writes"},
		{"unverified follower", []event{func(c *cluster) { c.p.Unverified = []int32{2} }}, "isr"},
		{"jitter", []event{between(Jitter, 2, 1)}, ""},
		{"own connection", []event{loseMessage(ownClient)}, "request route"},
		{"other client's connection", []event{loseMessage(otherClient)}, "request"},
		{"active controller", []event{down(5)}, controlPlane},
		{"link to the controller", []event{between(LostMessage, 5, 1)}, controlPlane},
		{"standby controller", []event{down(6)}, ""},
		{"election", []event{down(6), wait(3), loseContact(1)}, controlPlane},
		{"election without a fault", []event{loseContact(1)}, ""},
		{"endless election", []event{down(6), loseContact(1), wait(20)}, ""},
		{"leader misses its election", []event{down(5), loseContact(1), stale}, "controller coordinator reads request route writes"},
		{"stale metadata without a fault", []event{stale}, ""},
		{"corrupt log", []event{corrupt(0)}, "leader"},
		{"other corrupt log", []event{corrupt(1), at(Corruption, 1)}, ""},
		{"two silent followers", []event{shrink(1), down(2), down(3)}, "coordinator isr leader request writes"},
		{"one silent follower", []event{shrink(1), down(2)}, replication},
		{"one of two is fenced", []event{shrink(1), fence(3), wait(5), down(2), down(3)}, replication},
		{"catching up", []event{shrink(1)}, "request writes"},
		{"caught up, and the third replica is down", []event{shrink(1), caughtUp, down(3)}, "coordinator request"},
		{"caught up, and no controller", []event{shrink(1), caughtUp, down(5)}, controlPlane + " writes"},
		{"restarted leader", []event{down(1), wait(1)}, "coordinator isr request"},
		{"restarted follower", []event{down(2), wait(2)}, "isr"},
		{"restarted follower has rejoined", []event{down(2), shrink(1, 3), wait(2), shrink(1, 2, 3)}, ""},
		{"object store", []event{at(StoreError, 1)}, ""},
	} {
		if got := newCluster(test.events...).blocked(); got != test.want {
			t.Errorf("%s: blocked services: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestNodesThatAreNotReadyMustForward(t *testing.T) {
	for name, test := range map[string]struct {
		events []event
		want   Cause
	}{
		"lost message":              {[]event{between(LostMessage, 5, 1)}, LostMessage},
		"not ready, but in contact": {[]event{at(Down, 1), at(Down, 5)}, 0},
		"controller has crashed":    {[]event{at(Down, 5), loseContact(1)}, Down},
	} {
		c := newCluster(test.events...)
		if got := c.Forwarding(1, c.time).Cause; got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestSlowDiskBlocksOnlyRequestsThatNeedIt(t *testing.T) {
	c := newCluster(at(SlowDisk, 1))
	if without, with := c.Connection(1, c.time), c.Broker(1, c.time); without.Blocks() || !with.Blocks() {
		t.Errorf("without and with the disk: got %q and %q, want only the second blocked", without, with)
	}
}

func TestControllerRemovesOnlyFaultyReplicas(t *testing.T) {
	c := newCluster(at(Down, 1), at(Down, 3), between(Partition, 2, 1))
	for id, want := range map[int32]bool{1: true, 2: false, 3: true} {
		if got := c.Membership(c.p, id).Blocks(); got != want {
			t.Errorf("broker %d may be removed: got %t, want %t", id, got, want)
		}
	}
}

func TestBlockerNamesTheFault(t *testing.T) {
	c := newCluster(at(Down, 4), between(Partition, 3, 1))
	if got, want := c.Writes(c.p).String(), "partition between brokers 3 and 1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNeedsAbsentMember(t *testing.T) {
	const absent = 1
	for _, test := range []struct {
		isr, elr            []int32
		hasUnverified, want bool
	}{
		{nil, nil, false, false},
		{[]int32{absent}, nil, false, true},
		{[]int32{absent}, []int32{2}, false, false},
		{[]int32{absent}, []int32{2}, true, true},
		{[]int32{absent}, []int32{2, 3}, true, false},
		{[]int32{2}, nil, true, false},
	} {
		p := PartitionState{Leader: NoLeader, ISR: test.isr, ELR: test.elr}
		if test.hasUnverified {
			p.Unverified = test.isr
		}
		if got := p.NeedsAbsentMember(func(id int32) bool { return id == absent }); got != test.want {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}

func TestVoterWithAnEmptyLogDoesNotVote(t *testing.T) {
	c := newCluster()
	c.SetNode(6, Node{IsVoter: true, CannotVote: true})
	for absent, want := range map[int32]bool{1: true, 5: false, 6: true} {
		if got := c.CanElectWithout(absent); got != want {
			t.Errorf("election without node %d: got %t, want %t", absent, got, want)
		}
	}
}

// A broker measures its session with its own clock, so a fast clock shortens the fault after which
// it may send its clients away.
func TestAFastClockShortensTheWaitOfAnIsolatedBroker(t *testing.T) {
	for _, isFast := range []bool{false, true} {
		events := []event{between(Partition, 1, 5)}
		if isFast {
			events = append(events, at(EarlyTimeout, 1))
		}
		c := newCluster(events...)
		if got := c.causes.Until(Impaired, Place{Broker: 1}) >= c.time; got != isFast {
			t.Errorf("fast clock %t: impaired: got %t", isFast, got)
		}
	}
}
