package quorum_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/quorum"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// Observers follow a sole voter known only by its address: from the start of the log, from a
// snapshot, and after either side crashes. They never become leader.
func TestObserversFollowASingleVoter(t *testing.T) {
	for seed := range sample.Size(t, 2, uint64(8)) {
		w := newClusterWithSnapshots(t, seed, 1, int64(seed%2)*1500)
		voter := w.voters[0]
		var told []string
		write := func(name string) {
			w.waitUntil("somebody leads", func() bool { return voter.leads })
			for i := range 30 {
				voter.append(&told, fmt.Sprint(name, i))
				w.advance(20 * time.Millisecond)
			}
		}
		write("a")
		first, second := w.addObserver(), w.addObserver()
		first.start()
		second.start()
		write("b")
		w.waitUntil("the observers have joined", func() bool { return first.joined && second.joined })
		first.crash(true)
		write("c")
		voter.crash(seed%3 == 0)
		first.start()
		w.advance(5 * time.Second)
		if first.leads || second.leads {
			t.Fatal("an observer leads")
		}
		voter.start()
		write("d")
		w.waitUntil("all have the same", func() bool {
			return len(recordValues(t, first.committed)) == len(told) && len(recordValues(t, second.committed)) == len(told)
		})
		w.checkAgreement(told)
		if len(told) != 120 || seed%2 > 0 && first.snapshots == 0 {
			t.Errorf("seed %d: %d records are committed, and %d snapshots were taken", seed, len(told), first.snapshots)
		}
	}
}

// A sole voter remains one regardless of its config, even after the log is trimmed.
func TestAQuorumOfOneStaysOne(t *testing.T) {
	for _, snapshotBytes := range []int64{0, 700} {
		w := newClusterWithSnapshots(t, 1, 1, snapshotBytes)
		v := w.voters[0]
		var told []string
		w.waitUntil("it leads", func() bool { return v.leads })
		for i := range 40 {
			v.append(&told, fmt.Sprint(i))
			w.advance(20 * time.Millisecond)
		}
		for _, voters := range [][]int32{{1, 2, 3}, {2}, {2, 3}, {}, {1}} {
			v.crash(true)
			v.configuredVoters, v.logLines = voters, nil
			v.start()
			w.waitUntil("it leads again", func() bool { return v.leads })
			if got := recordValues(t, v.committed); !slices.Equal(got, told) {
				t.Errorf("voters %d: got records %v", voters, got)
			}
			said := strings.Join(v.logLines, "\n")
			if speaks := strings.Contains(said, "whose only voter is node 1"); speaks != (len(voters) > 1 || slices.Equal(voters, []int32{2})) {
				t.Errorf("voters %d: log %q", voters, said)
			}
		}
	}
}

// A node with an empty directory does not bootstrap a cluster whose configured voters are other
// nodes.
func TestNewNodeBootstrapsNoClusterOfOtherVoters(t *testing.T) {
	w := newCluster(t, 1, 1)
	v := w.addObserver()
	v.configuredVoters, v.observes = []int32{1}, false
	v.start()
	w.advance(time.Second)
	if v.openErr == nil || !strings.Contains(v.openErr.Error(), "does not list this node") || v.leads {
		t.Errorf("open error %v; leader %t", v.openErr, v.leads)
	}
}

// A node whose config names three voters joins a cluster that has one, and is killed while it
// installs the leader's snapshot. It must not fall back to its config.
func TestKillDuringSnapshotInstallKeepsTheVoters(t *testing.T) {
	w := newClusterWithSnapshots(t, 1, 1, 1500)
	leader := w.awaitLeader()
	var told []string
	for i := range 80 {
		leader.append(&told, fmt.Sprint("v", i))
		w.advance(50 * time.Millisecond)
	}
	late := w.addObserver()
	late.observes, late.configuredVoters = false, []int32{1, 2, 3}
	late.start()
	hasSnapshot := func() bool {
		return slices.ContainsFunc(late.machine.Disk.Files(), func(name string) bool {
			return strings.Contains(name, quorum.LogName) && strings.HasSuffix(name, ".checkpoint")
		})
	}
	for limit := w.Kernel.Now().Add(10 * time.Second); !hasSnapshot(); w.advance(20 * time.Microsecond) {
		if w.Kernel.Now() > limit {
			t.Fatalf("no snapshot was fetched; log %q", late.logLines)
		}
	}
	late.crash(false)
	late.start()
	w.waitUntil("the node has caught up", func() bool { return len(recordValues(t, late.committed)) == len(told) })
	w.advance(time.Second)
	if got := late.quorum.VoterCount(); got != 1 {
		t.Errorf("voters: got %d, want 1", got)
	}
}

// A leader that cannot read its log fails the fetch, and the observer backs off.
func TestFailedReadsOfTheLogAreNotRetriedAtOnce(t *testing.T) {
	w := newCluster(t, 1, 1)
	leader := w.voters[0]
	w.waitUntil("a leader", func() bool { return leader.leads })
	var told []string
	for i := range 60 { // more than the leader keeps in memory
		leader.append(&told, fmt.Sprint(i, strings.Repeat("x", 10_000)))
		w.advance(20 * time.Millisecond)
	}
	fault := leader.machine.Disk.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpReadAt), Effect: simdisk.FailBefore, Error: errors.New("out of memory"),
		Until: w.Kernel.Now().Add(time.Second),
	})
	observer := w.addObserver()
	observer.start()
	w.waitUntil("the observer has joined", func() bool { return observer.joined })
	if fault.Fired == 0 || fault.Fired > 100 {
		t.Errorf("failed reads in one second: got %d, want 1 to 100", fault.Fired)
	}
}

// The only voter's address leads to an observer that knows an older epoch, as a restored voter would.
func TestLaggingObserverDoesNotPassForARestoredVoter(t *testing.T) {
	w := newCluster(t, 1, 1)
	voter, lagging, current := w.voters[0], w.addObserver(), w.addObserver()
	lagging.start()
	current.start()
	w.awaitLeader()
	lagging.crash(false)
	voter.crash(false)
	voter.start()
	w.advance(5 * time.Second)
	w.awaitLeader().append(new([]string), "a")
	w.waitUntil("the record is committed", func() bool { return len(recordValues(t, current.committed)) == 1 })
	voter.crash(false)
	w.Network.Redirect(current.machine.Node, voter.machine.Node, lagging.machine.Node)
	w.Network.Block(lagging.machine.Node, voter.machine.Node)
	w.advance(5 * time.Second)
	lagging.start()
	w.advance(5 * time.Second)
	if log := strings.Join(current.logLines, "\n"); strings.Contains(log, "diverges") {
		t.Errorf("the observer has failed: %s", log)
	}
}
