package quorum_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// cluster is a set of voters, each on its own simulated machine.
type cluster struct {
	*simworld.World
	t      *testing.T
	voters []*voter

	snapshotBytes  int64
	updatesConfigs bool // a node starts with the voters' current ports, instead of 9093
}

type voter struct {
	deniesVotes bool

	cluster          *cluster
	id               int32
	port             int    // of its listener
	publishedAddress string // if not that of its listener
	machine          *simworld.Machine
	loop             *task.Loop
	dir              *storage.Directory
	quorum           *quorum.Quorum
	joined           bool
	committed        [][]byte // batches applied by the current process
	leads            bool
	logLines         []string
	snapshots        int     // number of snapshots restored
	configuredVoters []int32 // controller.quorum.voters
	observes         bool
	limits           simhook.Knobs
	openErr          error
}

func newCluster(t *testing.T, seed uint64, count int) *cluster {
	return newClusterWithSnapshots(t, seed, count, 0)
}

// newClusterWithSnapshots returns a cluster of count voters that write a metadata snapshot every
// snapshotBytes.
func newClusterWithSnapshots(t *testing.T, seed uint64, count int, snapshotBytes int64) *cluster {
	w := &cluster{World: simworld.New(env.NewRandom(seed, 7)), t: t, snapshotBytes: snapshotBytes}
	for range count {
		w.addObserver().observes = false
	}
	for _, v := range w.voters {
		for _, other := range w.voters {
			v.configuredVoters = append(v.configuredVoters, other.id)
		}
	}
	for _, v := range w.voters {
		v.start()
	}
	return w
}

// addObserver adds an observer that knows only the first node's address.
func (w *cluster) addObserver() *voter {
	v := &voter{cluster: w, id: int32(len(w.voters) + 1), port: 9093, machine: w.Add(simdisk.Plain(simdisk.PosixMin)), observes: true}
	w.voters = append(w.voters, v)
	return v
}

// waitUntil advances time until the condition holds.
func (w *cluster) waitUntil(what string, holds func() bool) {
	w.t.Helper()
	for limit := w.Kernel.Now().Add(time.Minute); !holds(); w.advance(10 * time.Millisecond) {
		if w.Kernel.Now() > limit {
			for _, v := range w.voters {
				w.t.Logf("node %d: alive %t, leader %t, joined %t, open error %v, log %q", v.id, v.machine.Node.Alive(), v.leads, v.joined, v.openErr, v.logLines)
			}
			w.t.Fatalf("timed out: %s", what)
		}
	}
}

func (v *voter) Appended([]byte) error { return nil }
func (v *voter) BecameLeader()         { v.leads = true }
func (v *voter) Resigned()             { v.leads = false }

func (v *voter) Restored(s quorum.Snapshot) error {
	v.committed, v.snapshots = nil, v.snapshots+1
	for _, batch := range s.Batches {
		v.committed = append(v.committed, bytes.Clone(batch))
	}
	return nil
}

func (v *voter) Records() ([]protocol.Record, bool) { return recordsOf(v.cluster.t, v.committed), true }

func (v *voter) Committed(batch []byte) error {
	v.committed = append(v.committed, bytes.Clone(batch))
	return nil
}

func (v *voter) logLine(line string) { v.logLines = append(v.logLines, line) }
func (v *voter) Fail(reason error)   { v.logLines = append(v.logLines, reason.Error()) }

func (v *voter) start() {
	v.quorum, v.joined, v.leads, v.committed = nil, false, false, nil
	e := v.machine.Start()
	v.loop, e.Knobs = e.Loop, v.limits
	e.Log, e.Fail = event.Func(v.logLine), v.Fail
	o := quorum.Options{Self: v.id, FetchTimeout: 2 * time.Second, ElectionTimeout: time.Second, FrameBytesMax: 1 << 20, SnapshotBytes: v.cluster.snapshotBytes}
	o.Address, o.Listener = cmp.Or(v.publishedAddress, fmt.Sprintf("n%d:%d", v.id-1, v.port)), "CONTROLLER"
	for _, id := range v.configuredVoters {
		port := 9093
		if v.cluster.updatesConfigs {
			port = v.cluster.voters[id-1].port
		}
		o.Voters = append(o.Voters, quorum.Voter{ID: id, Address: fmt.Sprintf("n%d:%d", id-1, port)})
	}
	if o.IsObserver = v.observes; v.observes {
		o.Bootstrap = []string{v.cluster.Network.HostOf(v.cluster.voters[0].machine.Node) + ":9093"}
	}
	e.Loop.Go("start", func(t *task.Task) {
		d, err := storage.Open(t, e, storage.Options{
			Dir: "data", NodeID: v.id, ClusterID: "cluster",
			Journal: storage.JournalOptions{
				SegmentBytes: 64 << 10, BytesMax: 8 << 20, CommitBytesMax: 16 << 10, ArenaBytesMax: 256 << 10, ChunkBytes: 16 << 10,
			},
		})
		if err != nil {
			v.cluster.t.Error(err)
			return
		}
		v.dir = d
		server := wire.NewServer(e, wire.Limits{IdleMax: -1}, nil, func(r *wire.Request) {
			if !r.CheckRecipient(v.id) {
				return
			}
			if _, isVote := r.Message.(*protocol.VoteRequest); isVote && v.deniesVotes {
				r.Respond(&protocol.VoteResponse{ErrorCode: protocol.ErrClusterAuthorizationFailed}, nil)
			} else if !v.quorum.Handle(r) {
				r.CloseConnection(errors.New("no request of a voter"))
			}
		})
		options := env.ConnOptions{FrameBytesMax: 1 << 20, FramesHeldMax: 16, Inspect: wire.NewInspect(e.Work, 1<<20, nil, nil)}
		if _, err := e.Network.Listen(fmt.Sprint(v.cluster.Network.HostOf(v.machine.Node), ":", v.port), options, server.Accept(0)).Wait(t); err != nil {
			v.cluster.t.Error(err)
			return
		}
		if v.quorum, v.openErr = quorum.Open(t, e, d, o, v); v.openErr != nil {
			return
		}
		server.Serve()
		if err := v.quorum.Join(t); err == nil {
			v.joined = true
		}
	})
}

func (v *voter) crash(power bool) {
	v.machine.Crash(power)
	v.quorum, v.leads = nil, false
}

func (w *cluster) advance(d time.Duration) { w.Kernel.Run(w.Kernel.Now().Add(d)) }

// awaitLeader waits for a leader that the other voters follow.
func (w *cluster) awaitLeader() *voter {
	w.t.Helper()
	for limit := w.Kernel.Now().Add(time.Minute); w.Kernel.Now() < limit; w.advance(10 * time.Millisecond) {
		for _, v := range w.voters {
			if v.leads && !slices.ContainsFunc(w.voters, func(other *voter) bool {
				return other.quorum != nil && other.quorum.Leader() != v.id || other.machine.Node.Alive() && !other.joined
			}) {
				return v
			}
		}
	}
	for _, v := range w.voters {
		w.t.Logf("voter %d: alive %t, leader %t, joined %t, log %q", v.id, v.machine.Node.Alive(), v.leads, v.joined, v.logLines)
	}
	w.t.Fatal("no leader was elected")
	return nil
}

// append appends one record per name, and adds the names of committed ones to told.
func (v *voter) append(told *[]string, all ...string) {
	v.machine.Do(func() {
		for _, name := range all {
			v.quorum.Append(namedRecord(name), func(err error) {
				if err == nil {
					*told = append(*told, name)
				}
			})
		}
	})
}

// checkAgreement checks that all nodes committed the same records, including every acknowledged
// one.
func (w *cluster) checkAgreement(told []string) {
	w.t.Helper()
	var longest []string
	for _, v := range w.voters {
		all := recordValues(w.t, v.committed)
		n := min(len(all), len(longest))
		if !slices.Equal(all[:n], longest[:n]) {
			w.t.Fatalf("voter %d has %v, and another %v", v.id, all, longest)
		}
		if len(all) > n {
			longest = all
		}
	}
	for _, name := range told {
		if !slices.Contains(longest, name) {
			w.t.Fatalf("committed record %s was lost: %v", name, longest)
		}
	}
}

// The leader crashes repeatedly, with and without a power loss. The others continue, and no
// committed record is lost.
func TestThreeVotersSurviveTheirLeader(t *testing.T) {
	for seed := range sample.Size(t, 3, uint64(20)) {
		w := newCluster(t, seed, 3)
		var told []string
		for round := range 6 {
			leader := w.awaitLeader()
			for i := range 5 {
				leader.append(&told, fmt.Sprintf("%d-%d", round, i))
				w.advance(time.Duration(seed*31%7) * 100 * time.Microsecond)
			}
			if round%3 < 2 {
				w.advance(time.Second)
			}
			w.checkAgreement(told)
			if want := 5 * (round + 1); round%3 < 2 && len(told) < want-5*(round/3) {
				t.Fatalf("seed %d, round %d: %d of %d are committed", seed, round, len(told), want)
			}
			leader.crash(round%2 == 0)
			w.awaitLeader()
			leader.start()
		}
		w.awaitLeader()
		w.advance(time.Second)
		w.checkAgreement(told)
		for _, v := range w.voters {
			// A power loss may tear one write and keep the next, which is then set aside (rule J3).
			v.logLines = slices.DeleteFunc(v.logLines, func(line string) bool { return strings.Contains(line, "ends at a torn write") })
			if len(v.committed) != len(w.voters[0].committed) || len(v.logLines) > 0 {
				t.Errorf("seed %d: voter %d has %d batches, voter 1 has %d; log %q", seed, v.id, len(v.committed), len(w.voters[0].committed), v.logLines)
			}
		}
	}
}

// A partitioned leader resigns, and its uncommitted records are truncated when it rejoins.
func TestIsolatedLeaderResigns(t *testing.T) {
	w := newCluster(t, 5, 3)
	old := w.awaitLeader()
	var told, lost []string
	for _, v := range w.voters {
		if v != old {
			w.Network.Block(old.machine.Node, v.machine.Node)
			w.Network.Block(v.machine.Node, old.machine.Node)
		}
	}
	old.append(&lost, "lost")
	w.advance(10 * time.Second)
	if old.leads || len(lost) > 0 {
		t.Fatalf("after ten seconds of isolation: leader %t, committed %v", old.leads, lost)
	}
	for _, v := range w.voters {
		if v.leads {
			v.append(&told, "kept")
		}
	}
	w.advance(time.Second)
	for _, v := range w.voters {
		if v != old {
			w.Network.Unblock(old.machine.Node, v.machine.Node)
			w.Network.Unblock(v.machine.Node, old.machine.Node)
		}
	}
	w.awaitLeader()
	w.advance(time.Second)
	w.checkAgreement(told)
	if got := recordNames(t, old.committed); len(told) != 1 || !slices.Contains(got, "kept") || slices.Contains(got, "lost") {
		t.Errorf("acknowledged %v; the voter has %v", told, got)
	}
}

// One of three voters remains one of three after its config stops listing the others: the log
// defines the voters and their addresses.
func TestVoterOfSeveralDoesNotElectItself(t *testing.T) {
	w := newCluster(t, 6, 3)
	v := w.awaitLeader()
	w.advance(time.Second)
	v.crash(false)
	v.configuredVoters = nil
	v.start()
	if got := w.awaitLeader(); got.quorum.VoterCount() != 3 || v.quorum.VoterCount() != 3 || v.quorum.IsObserver() {
		t.Errorf("the leader has %d voters and the replaced node %d, want 3", got.quorum.VoterCount(), v.quorum.VoterCount())
	}
}

// Two of three voters that wait for the third to bootstrap the cluster log the reason.
func TestVoterReportsWhyItFindsNoLeader(t *testing.T) {
	w := newCluster(t, 7, 3)
	w.voters[2].crash(false)
	w.advance(15 * time.Second)
	said := strings.Join(w.voters[0].logLines, "\n")
	for _, part := range []string{"node 2 at n1:9093: reached", "node 3 at n2:9093: ", "refused", "data directory is new"} {
		if !strings.Contains(said, part) {
			t.Errorf("%q lacks %q", said, part)
		}
	}
	w.voters[2].start()
	w.awaitLeader()
}

func TestDeniedVoterAdvisesSuperUsers(t *testing.T) {
	w := newCluster(t, 7, 3)
	for _, v := range w.voters {
		v.deniesVotes = true
	}
	w.advance(15 * time.Second)
	logged := strings.Join(w.voters[0].logLines, "\n")
	for _, part := range []string{"node 2 at n1:9093: CLUSTER_AUTHORIZATION_FAILED", "super.users"} {
		if !strings.Contains(logged, part) {
			t.Errorf("%q lacks %q", logged, part)
		}
	}
}
