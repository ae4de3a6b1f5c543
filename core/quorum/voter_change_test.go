package quorum_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// directoryID returns the node's directory ID.
func (v *voter) directoryID() protocol.UUID { return v.dir.Identity.Directory }

// upgradeKRaftVersion upgrades kraft.version to 1.
func (w *cluster) upgradeKRaftVersion() {
	w.t.Helper()
	raised := false
	leader := w.awaitLeader()
	leader.machine.Do(func() {
		leader.quorum.RaiseKRaftVersion(1, func(err error) {
			if raised = true; err != nil {
				w.t.Errorf("kraft.version is not raised: %v", err)
			}
		})
	})
	w.waitUntil("kraft.version is 1", func() bool { return raised })
}

// addVoter sends AddRaftVoter to the leader and returns the error code.
func (w *cluster) addVoter(v *voter) protocol.Error {
	w.t.Helper()
	m := protocol.NewAddRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId, m.TimeoutMs = protocol.String("cluster"), v.id, v.directoryID(), 10_000
	m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: fmt.Sprintf("n%d", v.id-1), Port: 9093}}
	code, answered := protocol.ErrNone, false
	leader := w.awaitLeader()
	leader.machine.Do(func() {
		leader.quorum.AddVoter(m, func(a *protocol.AddRaftVoterResponse) { code, answered = a.ErrorCode, true })
	})
	w.waitUntil("an answer", func() bool { return answered })
	return code
}

// removeVoter sends RemoveRaftVoter to the leader and returns the error code.
func (w *cluster) removeVoter(id int32, directory protocol.UUID) protocol.Error {
	w.t.Helper()
	m := protocol.NewRemoveRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String("cluster"), id, directory
	code, answered := protocol.ErrNone, false
	leader := w.awaitLeader()
	leader.machine.Do(func() {
		leader.quorum.RemoveVoter(m, func(a *protocol.RemoveRaftVoterResponse) { code, answered = a.ErrorCode, true })
	})
	w.waitUntil("an answer", func() bool { return answered })
	return code
}

// After a sole voter has grown to three, the first one can crash, or be removed while it is the
// leader.
func TestASingleVoterBecomesThree(t *testing.T) {
	for _, snapshotBytes := range []int64{0, 700} {
		w := newClusterWithSnapshots(t, 1, 1, snapshotBytes)
		first := w.voters[0]
		w.waitUntil("it leads", func() bool { return first.leads })
		var told []string
		for i := range 30 {
			first.append(&told, fmt.Sprint(i))
			w.advance(20 * time.Millisecond)
		}
		second, third := w.addObserver(), w.addObserver()
		second.start()
		third.start()
		w.waitUntil("the others follow", func() bool { return second.joined && third.joined })
		if code := w.addVoter(second); code != protocol.ErrUnsupportedVersion {
			t.Errorf("with kraft.version=0 a voter is added: %v", code)
		}
		w.upgradeKRaftVersion()
		for _, v := range []*voter{second, third} {
			if code := w.addVoter(v); code != protocol.ErrNone {
				t.Fatalf("node %d is not added: %v", v.id, code)
			}
		}
		if code := w.addVoter(third); code != protocol.ErrDuplicateVoter {
			t.Errorf("a voter is added twice: %v", code)
		}
		first.crash(true)
		leader := w.awaitLeader()
		leader.append(&told, "without the first")
		w.advance(time.Second)
		first.start()
		w.awaitLeader()
		if code := w.removeVoter(leader.id, leader.directoryID()); code != protocol.ErrNone || len(told) != 31 {
			t.Errorf("the leader can't be removed: %v; %d records are committed", code, len(told))
		}
		w.waitUntil("another voter leads", func() bool { return !leader.leads && w.awaitLeader() != leader })
		w.awaitLeader().append(&told, "without the leader")
		w.advance(time.Second)
		w.checkAgreement(told)
		if !leader.quorum.IsObserver() || leader.quorum.VoterCount() != 2 || len(told) != 32 {
			t.Errorf("the removed leader: observer %t, %d voters; %d records are committed", leader.quorum.IsObserver(), leader.quorum.VoterCount(), len(told))
		}
		for _, v := range w.voters { // the voter set survives a restart
			v.crash(true)
			v.start()
		}
		if got := w.awaitLeader(); got == leader || got.quorum.VoterCount() != 2 {
			t.Errorf("after a start node %d leads %d voters", got.id, got.quorum.VoterCount())
		}
	}
}

// Three voters start with kraft.version=1. A voter with a new disk is a different voter: it
// observes, and then replaces its former entry automatically.
func TestANewDiskTakesItsPlace(t *testing.T) {
	w := newClusterWithSnapshots(t, 2, 3, 900)
	w.waitUntil("kraft.version is 1", func() bool { return w.awaitLeader().quorum.KRaftVersion() == 1 })
	var told []string
	for round := range 4 {
		lost := w.voters[(int(w.awaitLeader().id)+round)%3]
		former := lost.directoryID()
		lost.crash(true)
		lost.machine.ReplaceDisk(simdisk.Plain(simdisk.PosixMin))
		w.awaitLeader().append(&told, fmt.Sprint(round))
		w.advance(time.Second)
		lost.start()
		w.waitUntil("it follows", func() bool { return lost.joined })
		if lost.quorum.IsObserver() != true || lost.directoryID() == former {
			t.Errorf("round %d: a node with a new disk votes immediately", round)
		}
		w.waitUntil("it votes again", func() bool { return !lost.quorum.IsObserver() && w.awaitLeader().quorum.VoterCount() == 3 })
	}
	w.advance(time.Second)
	w.checkAgreement(told)
	if !slices.Equal(told, []string{"0", "1", "2", "3"}) {
		t.Errorf("%q are committed", told)
	}
}

// Voters are added and removed during crashes, power losses and partitions. Committed records
// survive, and all nodes agree.
func TestVotersChangeUnderFaults(t *testing.T) {
	sample.Skip(t)
	changes := 0
	for seed := range uint64(12) {
		w := newClusterWithSnapshots(t, 100+seed, 3, []int64{0, 900}[seed%2])
		draw := rand.New(rand.NewPCG(seed, 1))
		w.waitUntil("kraft.version is 1", func() bool { return w.awaitLeader().quorum.KRaftVersion() == 1 })
		for range 2 {
			w.addObserver().start()
		}
		w.waitUntil("all follow", func() bool {
			return !slices.ContainsFunc(w.voters, func(v *voter) bool { return !v.joined })
		})
		var told []string
		for i := range 40 {
			leader, v := w.anyLeader(), w.voters[draw.IntN(len(w.voters))]
			if leader != nil {
				leader.append(&told, fmt.Sprint(i))
			}
			switch n := draw.IntN(10); {
			case leader == nil || v.quorum == nil:
			case n < 3 && leader.quorum.VoterCount() < 5:
				leader.requestChange(addVoterRequest(v), &changes)
			case n < 6 && leader.quorum.VoterCount() > 3:
				leader.requestChange(removeVoterRequest(v), &changes)
			case n < 8:
				v.crash(n == 6)
				w.advance(time.Duration(draw.IntN(1500)) * time.Millisecond)
				v.start()
			case n == 8:
				w.Network.Block(v.machine.Node, leader.machine.Node)
				w.advance(time.Duration(draw.IntN(4000)) * time.Millisecond)
				w.Network.Unblock(v.machine.Node, leader.machine.Node)
			}
			w.advance(time.Duration(draw.IntN(300)) * time.Millisecond)
		}
		before := len(told)
		w.awaitLeader().append(&told, "last")
		w.waitUntil("a last record", func() bool { return len(told) > before })
		w.advance(2 * time.Second)
		w.checkAgreement(told)
	}
	if changes < 20 {
		t.Errorf("only %d changes of voters were committed", changes)
	}
}

// anyLeader returns a node that believes it is the leader, or nil.
func (w *cluster) anyLeader() *voter {
	for _, v := range w.voters {
		if v.leads {
			return v
		}
	}
	return nil
}

func addVoterRequest(v *voter) protocol.Message {
	m := protocol.NewAddRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId, m.TimeoutMs = protocol.String("cluster"), v.id, v.directoryID(), 3000
	m.Listeners = []protocol.AddRaftVoterListener{{Name: "CONTROLLER", Host: fmt.Sprintf("n%d", v.id-1), Port: 9093}}
	return m
}

func removeVoterRequest(v *voter) protocol.Message {
	m := protocol.NewRemoveRaftVoterRequest()
	m.ClusterId, m.VoterId, m.VoterDirectoryId = protocol.String("cluster"), v.id, v.directoryID()
	return m
}

// requestChange requests a voter change and counts it if it is committed.
func (v *voter) requestChange(m protocol.Message, changes *int) {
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

// Leaders remove themselves until one voter is left. That voter becomes leader, even if it restarts
// first.
func TestTheLastVoterLeads(t *testing.T) {
	for seed := range uint64(4) {
		w := newCluster(t, 200+seed, 3)
		w.waitUntil("kraft.version is 1", func() bool { return w.awaitLeader().quorum.KRaftVersion() == 1 })
		var told []string
		w.awaitLeader().append(&told, "of three")
		for range 2 {
			w.waitUntil("a voter leads", func() bool { return !w.awaitLeader().quorum.IsObserver() })
			leader := w.awaitLeader()
			if code := w.removeVoter(leader.id, leader.directoryID()); code != protocol.ErrNone {
				t.Fatalf("the leader can't be removed: %v", code)
			}
		}
		for _, v := range w.voters {
			if !v.quorum.IsObserver() {
				v.crash(seed%2 == 0)
				v.start()
			}
		}
		w.awaitLeader().append(&told, "of one")
		w.waitUntil("it commits a record", func() bool { return len(told) == 2 })
		w.checkAgreement(told)
	}
}

// The leader of two voters removes itself and crashes before the other has the record. Progress
// needs both: one has the longer log, and the other is the remaining voter.
func TestALeaderThatRemovedItselfIsNeeded(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		w := newCluster(t, 300, 3)
		w.waitUntil("kraft.version is 1", func() bool { return w.awaitLeader().quorum.KRaftVersion() == 1 })
		leader := w.awaitLeader()
		if code := w.removeVoter(leader.id, leader.directoryID()); code != protocol.ErrNone {
			t.Fatalf("the leader can't be removed: %v", code)
		}
		w.waitUntil("a voter leads", func() bool { return !w.awaitLeader().quorum.IsObserver() })
		leader = w.awaitLeader()
		for _, v := range w.voters {
			w.Network.Block(leader.machine.Node, v.machine.Node)
		}
		changes := 0
		leader.requestChange(removeVoterRequest(leader), &changes)
		w.waitUntil("it resigns", func() bool { return !leader.leads })
		if restarts {
			leader.crash(true)
			leader.start()
		}
		for _, v := range w.voters {
			w.Network.Unblock(leader.machine.Node, v.machine.Node)
		}
		w.waitUntil("the other one leads", func() bool { return w.awaitLeader() != leader })
		var told []string
		w.awaitLeader().append(&told, "after")
		w.waitUntil("it commits a record", func() bool { return len(told) == 1 })
		w.checkAgreement(told)
	}
}

// A voter that stalled and was replaced does not reclaim its entry while the replacement is down.
func TestAFormerVoterGivesWay(t *testing.T) {
	t.Run("follower", func(t *testing.T) { checkFormerVoterExits(t, 1) })
	t.Run("leader that never followed", func(t *testing.T) { checkFormerVoterExits(t, 0) })
}

// checkFormerVoterExits replaces the voter whose ID is the leader's plus afterLeader.
func checkFormerVoterExits(t *testing.T, afterLeader int32) {
	w := newCluster(t, 400, 3)
	w.waitUntil("kraft.version is 1", func() bool { return w.awaitLeader().quorum.KRaftVersion() == 1 })
	former := w.voters[(w.awaitLeader().id-1+afterLeader)%3]
	former.machine.Node.Pause()
	next := w.replace(former)
	w.advance(time.Second)
	next.crash(true)
	w.advance(3 * pastReplaceTimeout)
	former.machine.Node.Resume()
	w.advance(3 * pastReplaceTimeout)
	next.start()
	w.waitUntil("the next one votes again", func() bool { return next.joined && !next.quorum.IsObserver() })
	if !strings.Contains(strings.Join(former.logLines, "\n"), "has replaced this one as a voter") {
		t.Errorf("the replaced voter did not stop; log %q", former.logLines)
	}
}

// A replaced voter cannot fetch from a leader that has its own node ID, so the log never tells it.
func TestFormerVoterExitsWhileItsReplacementLeads(t *testing.T) {
	for _, history := range []string{"restarted", "rejoined", "not a voter"} {
		t.Run(history, func(t *testing.T) { checkExitWhileReplacementLeads(t, history) })
	}
}

// checkExitWhileReplacementLeads replaces a process that has the given history when it stalls.
func checkExitWhileReplacementLeads(t *testing.T, history string) {
	w := newCluster(t, 400, 3)
	w.waitUntil("kraft.version is 1", func() bool { return w.awaitLeader().quorum.KRaftVersion() == 1 })
	leader := w.awaitLeader()
	former := w.voters[leader.id%3]
	former.crash(false)
	switch history {
	case "rejoined":
		former = w.replace(former)
	case "not a voter":
		if code := w.removeVoter(former.id, former.directoryID()); code != protocol.ErrNone {
			t.Fatalf("RemoveRaftVoter: %v", code)
		}
		fallthrough
	default:
		former.start()
	}
	w.advance(3 * time.Second)
	former.machine.Node.Pause()
	next := w.startReplacement(former)
	if history == "not a voter" {
		w.waitUntil("the replacement catches up", func() bool { return next.joined })
		if code := w.addVoter(next); code != protocol.ErrNone {
			t.Fatalf("AddRaftVoter: %v", code)
		}
	}
	w.awaitVoter(next)
	w.advance(time.Second)
	// The third voter misses a record, so only the replacement can succeed the leader.
	third := w.voters[former.id%3]
	third.crash(false)
	var told []string
	leader.append(&told, "missed")
	w.waitUntil("the record commits", func() bool { return len(told) == 1 })
	leader.crash(false)
	third.start()
	w.waitUntil("the replacement leads", func() bool { return next.leads })
	leader.start()
	w.advance(3 * pastReplaceTimeout) // the connections of the former voter time out
	former.machine.Node.Resume()
	w.waitUntil("the former voter exits", func() bool {
		return strings.Contains(strings.Join(former.logLines, "\n"), "has replaced this one as a voter")
	})
	if !next.leads {
		t.Error("the replacement lost its leadership")
	}
}

// A leader whose address now belongs to its replacement is reachable only on existing connections.
// Those must not keep it the leader, because no other node could ever fetch from it.
func TestAReplacedLeaderGivesWay(t *testing.T) {
	for seed := range uint64(4) {
		w := newCluster(t, 410+seed, 3)
		w.waitUntil("kraft.version is 1", func() bool { return w.awaitLeader().quorum.KRaftVersion() == 1 })
		w.replace(w.awaitLeader())
	}
}

// replace starts a replacement for a voter and waits until it votes.
func (w *cluster) replace(former *voter) *voter {
	next := w.startReplacement(former)
	w.awaitVoter(next)
	return next
}

// awaitVoter waits until the node votes.
func (w *cluster) awaitVoter(v *voter) {
	w.waitUntil("the node votes", func() bool { return v.joined && !v.quorum.IsObserver() })
}

// startReplacement starts a node with another's ID and address, but a new disk.
func (w *cluster) startReplacement(former *voter) *voter {
	next := w.addObserver()
	next.id, next.configuredVoters, next.observes = former.id, former.configuredVoters, false
	w.Network.TransferNames(former.machine.Node, next.machine.Node)
	next.start()
	return next
}

// pastReplaceTimeout exceeds the time after which an unresponsive voter can be replaced.
const pastReplaceTimeout = 6 * time.Second
