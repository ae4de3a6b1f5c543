package quorum_test

import (
	"testing"
	"time"

	"barnabas/core/protocol"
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
