package quorum_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/simdisk"
)

// directory returns the id of the folder that a node votes with.
func (v *voter) directory() protocol.UUID { return v.folder.Identity.Directory }

// raise has the leader raise kraft.version to 1.
func (w *world) raise() {
	w.t.Helper()
	raised := false
	leader := w.leader()
	leader.machine.Do(func() {
		leader.quorum.RaiseKRaftVersion(1, func(err error) {
			if raised = true; err != nil {
				w.t.Errorf("kraft.version is not raised: %v", err)
			}
		})
	})
	w.wait("kraft.version is 1", func() bool { return raised })
}

// addVoter has the leader add a voter, and returns what it answers.
func (w *world) addVoter(v *voter) protocol.Error {
	w.t.Helper()
	m := protocol.NewAddRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId, m.TimeoutMs = protocol.String("cluster"), v.id, v.directory(), 10_000
	m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: fmt.Sprintf("n%d", v.id-1), Port: 9093}}
	code, answered := protocol.ErrNone, false
	leader := w.leader()
	leader.machine.Do(func() {
		leader.quorum.AddVoter(m, func(a *protocol.AddRaftVoterResponse) { code, answered = a.ErrorCode, true })
	})
	w.wait("an answer", func() bool { return answered })
	return code
}

// removeVoter has the leader remove a voter, and returns what it answers.
func (w *world) removeVoter(id int32, directory protocol.UUID) protocol.Error {
	w.t.Helper()
	m := protocol.NewRemoveRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String("cluster"), id, directory
	code, answered := protocol.ErrNone, false
	leader := w.leader()
	leader.machine.Do(func() {
		leader.quorum.RemoveVoter(m, func(a *protocol.RemoveRaftVoterResponse) { code, answered = a.ErrorCode, true })
	})
	w.wait("an answer", func() bool { return answered })
	return code
}

// A single voter becomes three, and then it may die. It may also be removed while it leads.
func TestASingleVoterBecomesThree(t *testing.T) {
	for _, snapshotBytes := range []int64{0, 700} {
		w := newWorldWith(t, 1, 1, snapshotBytes)
		first := w.voters[0]
		w.wait("it leads", func() bool { return first.leads })
		var told []string
		for i := range 30 {
			first.append(&told, fmt.Sprint(i))
			w.pass(20 * time.Millisecond)
		}
		second, third := w.add(), w.add()
		second.start()
		third.start()
		w.wait("the others follow", func() bool { return second.joined && third.joined })
		if code := w.addVoter(second); code != protocol.ErrUnsupportedVersion {
			t.Errorf("with kraft.version=0 a voter is added: %v", code)
		}
		w.raise()
		for _, v := range []*voter{second, third} {
			if code := w.addVoter(v); code != protocol.ErrNone {
				t.Fatalf("node %d is not added: %v", v.id, code)
			}
		}
		if code := w.addVoter(third); code != protocol.ErrDuplicateVoter {
			t.Errorf("a voter is added twice: %v", code)
		}
		first.crash(true)
		leader := w.leader()
		leader.append(&told, "without the first")
		w.pass(time.Second)
		first.start()
		w.leader()
		if code := w.removeVoter(leader.id, leader.directory()); code != protocol.ErrNone || len(told) != 31 {
			t.Errorf("the leader can't be removed: %v; %d records are committed", code, len(told))
		}
		w.wait("another voter leads", func() bool { return !leader.leads && w.leader() != leader })
		w.leader().append(&told, "without the leader")
		w.pass(time.Second)
		w.agree(told)
		if !leader.quorum.Observes() || leader.quorum.Voters() != 2 || len(told) != 32 {
			t.Errorf("the removed leader observes: %t, of %d voters; %d records are committed", leader.quorum.Observes(), leader.quorum.Voters(), len(told))
		}
		for _, v := range w.voters { // all know it also after a start
			v.crash(true)
			v.start()
		}
		if got := w.leader(); got == leader || got.quorum.Voters() != 2 {
			t.Errorf("after a start node %d leads %d voters", got.id, got.quorum.Voters())
		}
	}
}

// Three voters begin with kraft.version=1. One with a new disk is another one: it follows, and takes its former place by itself.
func TestANewDiskTakesItsPlace(t *testing.T) {
	w := newWorldWith(t, 2, 3, 900)
	w.wait("kraft.version is 1", func() bool { return w.leader().quorum.KRaftVersion() == 1 })
	var told []string
	for round := range 4 {
		lost := w.voters[(int(w.leader().id)+round)%3]
		former := lost.directory()
		lost.crash(true)
		lost.machine.ReplaceDisk(simdisk.Plain(simdisk.PosixMin))
		w.leader().append(&told, fmt.Sprint(round))
		w.pass(time.Second)
		lost.start()
		w.wait("it follows", func() bool { return lost.joined })
		if lost.quorum.Observes() != true || lost.directory() == former {
			t.Errorf("round %d: a new disk votes at once", round)
		}
		w.wait("it votes again", func() bool { return !lost.quorum.Observes() && w.leader().quorum.Voters() == 3 })
	}
	w.pass(time.Second)
	w.agree(told)
	if !slices.Equal(told, []string{"0", "1", "2", "3"}) {
		t.Errorf("%q are committed", told)
	}
}

// Voters come and go while nodes crash, lose their power and are cut off. What was committed stays, and all agree.
func TestVotersChangeUnderFaults(t *testing.T) {
	changes := 0
	for seed := range uint64(12) {
		w := newWorldWith(t, 100+seed, 3, []int64{0, 900}[seed%2])
		draw := rand.New(rand.NewPCG(seed, 1))
		w.wait("kraft.version is 1", func() bool { return w.leader().quorum.KRaftVersion() == 1 })
		for range 2 {
			w.add().start()
		}
		w.wait("all follow", func() bool {
			return !slices.ContainsFunc(w.voters, func(v *voter) bool { return !v.joined })
		})
		var told []string
		for i := range 40 {
			leader, v := w.leads(), w.voters[draw.IntN(len(w.voters))]
			if leader != nil {
				leader.append(&told, fmt.Sprint(i))
			}
			switch n := draw.IntN(10); {
			case leader == nil || v.quorum == nil:
			case n < 3 && leader.quorum.Voters() < 5:
				leader.change(addition(v), &changes)
			case n < 6 && leader.quorum.Voters() > 3:
				leader.change(removal(v), &changes)
			case n < 8:
				v.crash(n == 6)
				w.pass(time.Duration(draw.IntN(1500)) * time.Millisecond)
				v.start()
			case n == 8:
				w.Network.Block(v.machine.Node, leader.machine.Node)
				w.pass(time.Duration(draw.IntN(4000)) * time.Millisecond)
				w.Network.Unblock(v.machine.Node, leader.machine.Node)
			}
			w.pass(time.Duration(draw.IntN(300)) * time.Millisecond)
		}
		before := len(told)
		w.leader().append(&told, "last")
		w.wait("a last record", func() bool { return len(told) > before })
		w.pass(2 * time.Second)
		w.agree(told)
	}
	if changes < 20 {
		t.Errorf("only %d changes of voters were committed", changes)
	}
}

// leads returns a node that leads for all it knows, or nil.
func (w *world) leads() *voter {
	for _, v := range w.voters {
		if v.leads {
			return v
		}
	}
	return nil
}

func addition(v *voter) protocol.Message {
	m := protocol.NewAddRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId, m.TimeoutMs = protocol.String("cluster"), v.id, v.directory(), 3000
	m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: fmt.Sprintf("n%d", v.id-1), Port: 9093}}
	return m
}

func removal(v *voter) protocol.Message {
	m := protocol.NewRemoveRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String("cluster"), v.id, v.directory()
	return m
}

// change asks for other voters, and counts what is committed.
func (v *voter) change(m protocol.Message, changes *int) {
	count := func(code protocol.Error) {
		if code == protocol.ErrNone {
			*changes++
		}
	}
	v.machine.Do(func() {
		switch m := m.(type) {
		case *protocol.AddRaftVoterRequest:
			v.quorum.AddVoter(m, func(a *protocol.AddRaftVoterResponse) { count(a.ErrorCode) })
		case *protocol.RemoveRaftVoterRequest:
			v.quorum.RemoveVoter(m, func(a *protocol.RemoveRaftVoterResponse) { count(a.ErrorCode) })
		}
	})
}

// Leaders remove themselves until one voter is left. It leads, also if its process ends before it has.
func TestTheLastVoterLeads(t *testing.T) {
	for seed := range uint64(4) {
		w := newWorld(t, 200+seed, 3)
		w.wait("kraft.version is 1", func() bool { return w.leader().quorum.KRaftVersion() == 1 })
		var told []string
		w.leader().append(&told, "of three")
		for range 2 {
			w.wait("a voter leads", func() bool { return !w.leader().quorum.Observes() })
			leader := w.leader()
			if code := w.removeVoter(leader.id, leader.directory()); code != protocol.ErrNone {
				t.Fatalf("the leader can't be removed: %v", code)
			}
		}
		for _, v := range w.voters {
			if !v.quorum.Observes() {
				v.crash(seed%2 == 0)
				v.start()
			}
		}
		w.leader().append(&told, "of one")
		w.wait("it commits a record", func() bool { return len(told) == 2 })
		w.agree(told)
	}
}

// A leader of two removes itself, and ends before the other one has the record. Only together can they go on: the one has more of the log, and
// the other one is the voter.
func TestALeaderThatRemovedItselfIsNeeded(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		w := newWorld(t, 300, 3)
		w.wait("kraft.version is 1", func() bool { return w.leader().quorum.KRaftVersion() == 1 })
		leader := w.leader()
		if code := w.removeVoter(leader.id, leader.directory()); code != protocol.ErrNone {
			t.Fatalf("the leader can't be removed: %v", code)
		}
		w.wait("a voter leads", func() bool { return !w.leader().quorum.Observes() })
		leader = w.leader()
		for _, v := range w.voters {
			w.Network.Block(leader.machine.Node, v.machine.Node)
		}
		changes := 0
		leader.change(removal(leader), &changes)
		w.wait("it resigns", func() bool { return !leader.leads })
		if restarts {
			leader.crash(true)
			leader.start()
		}
		for _, v := range w.voters {
			w.Network.Unblock(leader.machine.Node, v.machine.Node)
		}
		w.wait("the other one leads", func() bool { return w.leader() != leader })
		var told []string
		w.leader().append(&told, "after")
		w.wait("it commits a record", func() bool { return len(told) == 1 })
		w.agree(told)
	}
}

// A voter that stood still, and whose place another node has taken, does not take it back while that one is away.
func TestAFormerVoterGivesWay(t *testing.T) {
	w := newWorld(t, 400, 3)
	w.wait("kraft.version is 1", func() bool { return w.leader().quorum.KRaftVersion() == 1 })
	former := w.voters[w.leader().id%3]
	former.machine.Node.Pause()
	next := w.add()
	next.id, next.named, next.observes = former.id, former.named, false
	w.Network.Succeed(former.machine.Node, next.machine.Node)
	next.start()
	w.wait("the next one votes", func() bool { return next.joined && !next.quorum.Observes() })
	w.pass(time.Second)
	next.crash(true)
	w.pass(3 * placePatience)
	former.machine.Node.Resume()
	w.pass(3 * placePatience)
	next.start()
	w.wait("the next one votes again", func() bool { return next.joined && !next.quorum.Observes() })
	if !strings.Contains(strings.Join(former.problems, "\n"), "has taken the place of this one") {
		t.Errorf("the former voter goes on, and says %q", former.problems)
	}
}

// placePatience is longer than a voter may be silent before another node takes its place.
const placePatience = 6 * time.Second
