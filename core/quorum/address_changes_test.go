package quorum_test

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/simdisk"
)

// A voter restarts at another port. The other follower keeps running, and has the former address from
// its config or from the log. The two must elect a leader without the third.
func TestRunningVotersFollowANewAddress(t *testing.T) {
	for _, count := range []int{1, 3} { // the voters in the configs
		w := newCluster(t, 1, count)
		w.upgradeKRaftVersion()
		for len(w.voters) < 3 {
			v := w.addObserver()
			v.observes, v.configuredVoters = false, []int32{1, v.id}
			v.start()
			w.waitUntil("the node has joined", func() bool { return v.joined })
			if code := w.addVoter(v); code != protocol.ErrNone {
				t.Fatalf("add node %d: %v", v.id, code)
			}
		}
		leader := w.awaitLeader()
		moved := w.voters[int(leader.id)%3]
		moved.crash(false)
		moved.port = 9094
		moved.start()
		w.advance(5 * time.Second)
		if !leader.leads {
			t.Fatal("the leader has changed early")
		}
		leader.crash(false)
		var told []string
		w.awaitLeader().append(&told, "a")
		w.waitUntil("a record is committed", func() bool { return len(told) == 1 })
	}
}

func TestObserverFollowsWhileAllVotersMove(t *testing.T) {
	w := newCluster(t, 1, 3)
	w.upgradeKRaftVersion()
	w.updatesConfigs = true
	observer := w.addObserver()
	observer.start()
	leader := w.awaitLeader()
	for _, v := range []*voter{w.voters[leader.id%3], w.voters[(leader.id+1)%3], leader} {
		w.advance(5 * time.Second)
		v.crash(false)
		v.port = 9094
		v.start()
	}
	w.advance(5 * time.Second)
	w.awaitLeader().append(new([]string), "a")
	w.waitUntil("the observer has the record", func() bool { return len(recordValues(t, observer.committed)) == 1 })
}

// The third voter misses the move, so it can learn the address only from the new leader.
func TestVoterFollowsALeaderThatHasMoved(t *testing.T) {
	w := newCluster(t, 1, 3)
	w.upgradeKRaftVersion()
	leader := w.awaitLeader()
	moved, absent := w.voters[leader.id%3], w.voters[(leader.id+1)%3]
	w.advance(time.Second)
	absent.crash(false)
	moved.crash(false)
	moved.port = 9094
	moved.start()
	w.advance(10 * time.Second)
	leader.crash(false)
	absent.start()
	var told []string
	w.awaitLeader().append(&told, "a")
	w.waitUntil("a record is committed", func() bool { return len(told) == 1 })
}

// A voter publishes a name at which the others cannot reach it, and is later down for a while.
func TestConfiguredAddressOutlastsAUselessOne(t *testing.T) {
	w := newCluster(t, 1, 3)
	w.upgradeKRaftVersion()
	leader := w.awaitLeader()
	v := w.voters[leader.id%3]
	v.crash(false)
	v.publishedAddress = "localhost:9093"
	v.start()
	w.advance(5 * time.Second)
	v.crash(false)
	leader.crash(false)
	w.advance(10 * time.Second)
	v.start()
	var told []string
	w.awaitLeader().append(&told, "a")
	w.waitUntil("a record is committed", func() bool { return len(told) == 1 })
}

// The node may be part of a copy of the cluster, in which the missed address is the original's (rule S52).
func TestMissedMoveDoesNotOverrideTheConfig(t *testing.T) {
	w := newCluster(t, 1, 3)
	w.upgradeKRaftVersion()
	leader := w.awaitLeader()
	moved, absent := w.voters[leader.id%3], w.voters[(leader.id+1)%3]
	w.advance(time.Second)
	absent.crash(false)
	moved.crash(false)
	moved.port = 9094
	moved.start()
	w.advance(10 * time.Second)
	moved.crash(false)
	absent.start()
	w.awaitLeader()
	leader.crash(false)
	for range 1000 {
		if address, _ := absent.quorum.AddressOf(moved.id); !strings.HasSuffix(address, ":9093") {
			t.Fatalf("address of node %d: got %s, want the configured one", moved.id, address)
		}
		w.advance(10 * time.Millisecond)
	}
}

// The voter returns with an empty disk, and the leader cannot reach it.
func TestDelayedReturnToTheVotersIsLogged(t *testing.T) {
	w := newCluster(t, 1, 3)
	w.upgradeKRaftVersion()
	v := w.voters[w.awaitLeader().id%3]
	v.crash(false)
	v.machine.ReplaceDisk(simdisk.Plain(simdisk.PosixMin))
	v.publishedAddress = "localhost:9093"
	v.start()
	w.waitUntil("a warning", func() bool {
		return strings.Contains(strings.Join(v.logLines, "\n"), "cannot become a voter yet: the controller cannot reach")
	})
}

// addVoter names port 9093, at which the observer does not listen until its restart.
func TestUnreachableObserverBecomesNoVoter(t *testing.T) {
	w := newCluster(t, 1, 1)
	w.upgradeKRaftVersion()
	v := w.addObserver()
	v.port = 9094
	v.start()
	w.waitUntil("the node has joined", func() bool { return v.joined })
	if code := w.addVoter(v); code != protocol.ErrRequestTimedOut || w.voters[0].quorum.VoterCount() != 1 {
		t.Errorf("got %v and %d voters, want REQUEST_TIMED_OUT and 1", code, w.voters[0].quorum.VoterCount())
	}
	v.crash(false)
	v.port = 9093
	v.start()
	w.waitUntil("the node has joined", func() bool { return v.joined })
	if code := w.addVoter(v); code != protocol.ErrNone {
		t.Errorf("at the right address: got %v", code)
	}
}
