package quorum_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/quorum"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// singleVoter is one voter on one simulated machine.
type singleVoter struct {
	t          *testing.T
	machine    *simworld.Machine
	durability storage.Durability
	directory  *storage.Directory
	quorum     *quorum.Quorum
	beforeOpen func(*task.Task, env.Disk, *storage.Directory) // called before the quorum opens
	options    quorum.Options

	checkpointBytes     int // journal checkpoint interval; 0: as often as possible
	logger              *logLines
	allowOpenError      bool
	openErr             error
	restored            quorum.Snapshot
	appended            [][]byte // batches reported to the current process's state machine
	committed           [][]byte
	committedAtElection int // number of committed batches when it became leader
}

func newSingleVoter(t *testing.T, seed uint64, d storage.Durability) *singleVoter {
	machine := simworld.New(env.NewRandom(seed, 5)).Add(simdisk.Plain(simdisk.PosixMin))
	return &singleVoter{t: t, machine: machine, durability: d, options: quorum.Options{Self: 4}}
}

func (r *singleVoter) Restored(s quorum.Snapshot) error {
	r.restored = s
	return nil
}

func (r *singleVoter) Records() ([]protocol.Record, bool) {
	return recordsOf(r.t, r.restored.Batches, r.committed), true
}

// recordsOf returns the records of the batches, which are the whole state of a test state machine.
func recordsOf(t *testing.T, all ...[][]byte) (records []protocol.Record) {
	for _, batch := range slices.Concat(all...) {
		h, err := record.Check(batch)
		if err != nil {
			t.Fatal(err)
		}
		if h.Attributes.IsControl() {
			continue
		}
		_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			m, err := protocol.DecodeRecord(r.Value)
			records = append(records, m)
			return err
		})
	}
	return records
}

func (r *singleVoter) Appended(batch []byte) error {
	r.appended = append(r.appended, bytes.Clone(batch))
	return nil
}

func (r *singleVoter) BecameLeader() { r.committedAtElection = len(r.committed) }
func (r *singleVoter) Resigned()     { r.t.Error("a single voter resigned") }

func (r *singleVoter) Committed(batch []byte) error {
	r.committed = append(r.committed, bytes.Clone(batch))
	return nil
}

// start starts a process and returns when the quorum is open.
func (r *singleVoter) start() {
	r.t.Helper()
	r.appended, r.committed, r.quorum, r.openErr, r.restored = nil, nil, nil, nil, quorum.Snapshot{}
	e := r.machine.Start()
	if r.logger != nil {
		e.Log, e.Fail = event.Func(r.logger.logLine), r.logger.Fail
	}
	e.Loop.Go("start", func(t *task.Task) {
		d, err := storage.Open(t, e, storage.Options{
			Dir: "data", NodeID: 4, ClusterID: "cluster", Durability: r.durability, CheckpointBytes: r.checkpointBytes,
			Journal: storage.JournalOptions{
				SegmentBytes: 64 << 10, BytesMax: 8 << 20, CommitBytesMax: 16 << 10, ArenaBytesMax: 256 << 10, ChunkBytes: 16 << 10,
			},
		})
		if err != nil {
			r.t.Error(err)
			return
		}
		r.directory = d
		if r.beforeOpen != nil {
			r.beforeOpen(t, e.Disk, d)
		}
		var opened *quorum.Quorum
		if opened, r.openErr = quorum.Open(t, e, d, r.options, r); r.openErr == nil {
			r.openErr = opened.Join(t)
		}
		if r.openErr != nil && !r.allowOpenError {
			r.t.Error(r.openErr)
		}
		if r.openErr == nil {
			r.quorum = opened
		}
	})
	for limit := r.machine.Kernel.Now().Add(time.Minute); r.quorum == nil && r.openErr == nil; r.advance(100 * time.Microsecond) {
		if r.machine.Kernel.Now() > limit || r.t.Failed() {
			r.t.Fatal("the quorum does not open")
		}
	}
}

func (r *singleVoter) advance(d time.Duration) { r.machine.Kernel.Run(r.machine.Kernel.Now().Add(d)) }

func (r *singleVoter) crash(power bool) { r.machine.Crash(power) }

// inStep runs f within a step.
func (r *singleVoter) inStep(f func()) { r.machine.Do(f) }

// namedRecord returns a record that is identified by the name.
func namedRecord(name string) []protocol.Record {
	return []protocol.Record{{Message: &protocol.FeatureLevelRecord{Name: name, FeatureLevel: 1}}}
}

// recordNames returns the names of the batches' records. A leader change appears as its epoch.
func recordNames(t *testing.T, batches [][]byte) (all []string) {
	t.Helper()
	for _, batch := range batches {
		h, err := record.Check(batch)
		if err != nil {
			t.Fatal(err)
		}
		if h.Attributes.IsControl() {
			all = append(all, fmt.Sprintf("epoch %d", h.LeaderEpoch))
			continue
		}
		if err := record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			m, err := protocol.DecodeRecord(r.Value)
			if err == nil {
				all = append(all, m.Message.(*protocol.FeatureLevelRecord).Name)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func (r *singleVoter) wantCommitted(when string, want ...string) {
	r.t.Helper()
	if got := recordNames(r.t, r.committed); !slices.Equal(got, want) {
		r.t.Fatalf("%s: committed %v, want %v", when, got, want)
	}
	if len(r.appended) < len(r.committed)-r.committedAtElection {
		r.t.Fatalf("%s: %d batches are committed and %d appended", when, len(r.committed), len(r.appended))
	}
	for i, batch := range r.committed[r.committedAtElection:] {
		if !bytes.Equal(batch, r.appended[i]) {
			r.t.Fatalf("%s: batch %d differs between append and commit", when, i)
		}
	}
}

// append appends one record per name, and adds the names of committed ones to told.
func (r *singleVoter) append(told *[]string, all ...string) {
	r.inStep(func() {
		for _, name := range all {
			r.quorum.Append(namedRecord(name), func(err error) {
				if err == nil {
					*told = append(*told, name)
				}
			})
		}
	})
}

func TestEachStartBeginsANewEpochWithALeaderChange(t *testing.T) {
	r := newSingleVoter(t, 1, storage.Fsync)
	var want []string
	for start := range int32(4) {
		r.start()
		if r.quorum.Epoch() != start+1 {
			t.Fatalf("start %d is in epoch %d", start, r.quorum.Epoch())
		}
		want = append(want, fmt.Sprintf("epoch %d", start+1))
		r.wantCommitted(fmt.Sprint("start ", start), want...)
		r.crash(start%2 == 0)
	}
}

func TestTheLeaderChangeNamesTheLeaderAndTheVoter(t *testing.T) {
	r := newSingleVoter(t, 1, storage.Fsync)
	r.start()
	first := r.committed[0]
	h, _ := record.Check(first)
	if !h.Attributes.IsControl() || h.Count != 1 || h.BaseOffset != 0 || h.LeaderEpoch != 1 {
		t.Fatalf("%+v", h)
	}
	_ = record.Walk(first[record.HeaderBytes:h.Length], 1, func(x *record.Record) error {
		if !bytes.Equal(x.Key, []byte{0, 0, 0, 2}) { // version 0, type 2
			t.Errorf("key % x", x.Key)
		}
		var in protocol.Reader
		in.Reset(x.Value, 1<<10)
		m := protocol.NewLeaderChangeMessage()
		m.Decode(&in, 0)
		if in.Done() != nil || m.LeaderId != 4 || len(m.Voters) != 1 || m.Voters[0].VoterId != 4 || len(m.GrantingVoters) != 1 {
			t.Errorf("%+v: %v", m, in.Done())
		}
		return nil
	})
}

func TestBatchesAreCommittedInOrderWhenTheyAreStable(t *testing.T) {
	for _, d := range []storage.Durability{storage.Fsync, storage.Replicated} {
		r := newSingleVoter(t, 2, d)
		r.start()
		var told []string
		r.append(&told, "a", "b")
		if len(told) > 0 || len(r.appended) != 2 {
			t.Fatalf("%s: within the same step %v were committed and %d appended", d, told, len(r.appended))
		}
		r.append(&told, "c")
		r.advance(50 * time.Millisecond)
		if !slices.Equal(told, []string{"a", "b", "c"}) {
			t.Fatalf("%s: told %v", d, told)
		}
		r.wantCommitted("all", "epoch 1", "a", "b", "c")
		if r.quorum.End() != 4 {
			t.Errorf("the end is %d", r.quorum.End())
		}
	}
}

// An empty append may depend on earlier appends, so it completes only when those are committed.
func TestNoRecordsAreCommittedWithThoseBefore(t *testing.T) {
	r := newSingleVoter(t, 2, storage.Fsync)
	r.start()
	called := 0
	nothing := func() { r.quorum.Append(nil, func(error) { called++ }) }
	r.inStep(nothing)
	if called != 1 || r.quorum.End() != 1 {
		t.Fatalf("with no earlier batch: called %d times, end %d", called, r.quorum.End())
	}
	var told []string
	r.append(&told, "a")
	r.inStep(nothing)
	if len(told) > 0 || called != 1 {
		t.Fatalf("with an earlier batch pending: acknowledged %v, called %d times", told, called)
	}
	r.advance(50 * time.Millisecond)
	if len(told) != 1 || called != 2 {
		t.Errorf("after that batch was committed: acknowledged %v, called %d times", told, called)
	}
}

// Committed records survive any crash in order and without gaps, regardless of the durability
// config (rule S9). Of the uncommitted records, only a prefix may survive.
func TestACrashTakesNothingThatWasCommitted(t *testing.T) {
	lost, kept := 0, 0
	for seed := range uint64(60) {
		for _, d := range []storage.Durability{storage.Fsync, storage.Replicated} {
			r := newSingleVoter(t, seed, d)
			r.start()
			all := []string{"epoch 1"} // every appended record that may have survived
			var told []string
			for start := range 3 {
				for i := range int(seed%4) + 1 {
					name := fmt.Sprintf("%d-%d", start, i)
					all = append(all, name)
					r.append(&told, name)
					r.advance(time.Duration(seed*37%11) * 30 * time.Microsecond)
				}
				must := len(r.committed)
				r.crash((seed+uint64(start))%2 == 0)
				r.start()
				got := recordNames(t, r.committed)
				found := len(got) - 1 // the last record is this start's leader change
				if found < must || found > len(all) || !slices.Equal(got[:found], all[:found]) {
					t.Fatalf("seed %d, %s, start %d: found %v; %d of %v were committed", seed, d, start, got, must, all)
				}
				lost += len(all) - found
				kept += found - must
				all = slices.Clone(got)
				for _, name := range told {
					if !slices.Contains(got, name) {
						t.Fatalf("seed %d, %s: committed record %s was lost", seed, d, name)
					}
				}
			}
		}
	}
	if lost == 0 || kept == 0 {
		t.Fatalf("of the uncommitted batches %d were lost and %d kept; want some of each", lost, kept)
	}
}

func TestADirectoryThatFailsEndsWhatWaits(t *testing.T) {
	r := newSingleVoter(t, 3, storage.Fsync)
	r.start()
	var got []error
	broken := errors.New("broken")
	r.inStep(func() {
		r.quorum.Append(namedRecord("a"), func(err error) { got = append(got, err) })
		r.quorum.Fail(broken)
		r.quorum.Append(namedRecord("b"), func(err error) { got = append(got, err) })
	})
	r.advance(time.Second)
	if len(got) != 2 || !errors.Is(got[0], broken) || !errors.Is(got[1], broken) {
		t.Errorf("%v", got)
	}
}

func TestABatchTooLargeForTheJournalIsRejected(t *testing.T) {
	r := newSingleVoter(t, 3, storage.Fsync)
	r.start()
	var many []protocol.Record
	for i := range 3000 {
		many = append(many, namedRecord(fmt.Sprint("a long name for a feature ", i))...)
	}
	var refused error
	r.inStep(func() { r.quorum.Append(many, func(err error) { refused = err }) })
	var told []string
	r.append(&told, "b")
	r.advance(50 * time.Millisecond)
	if refused == nil {
		t.Error("got no error")
	}
	r.wantCommitted("after it", "epoch 1", "b")
}
