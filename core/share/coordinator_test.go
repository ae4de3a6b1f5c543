package share

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"

	"pgregory.net/rapid"
)

// fakeHost is a Host that commits every decision immediately.
type fakeHost struct {
	t         testing.TB
	loop      *task.Loop
	now       task.Instant
	batch     *record.Builder
	log       [][]byte
	next      record.Offset
	start     record.Offset
	responses []func(error)
	onCommit  []func()
	states    *Coordinator
	topics    map[protocol.UUID]bool
	options   Options
}

var orders = Key{Group: "workers", Topic: protocol.UUID{1}, Partition: 3}

func newFakeHost(t testing.TB) *fakeHost {
	s := &fakeHost{t: t, loop: task.NewLoop(0, nil), topics: map[protocol.UUID]bool{{1}: true, {2}: true}}
	s.options = Options{
		UpdatesPerSnapshot: 3, ColdSnapshotInterval: time.Minute, PruneInterval: time.Minute,
		TopicExists: func(topic protocol.UUID) bool { return s.topics[topic] },
		LeaderEpoch: func(Key) int32 { return 0 },
	}
	s.reload()
	return s
}

// reload replays the log into a new coordinator, as after a failover.
func (s *fakeHost) reload() {
	s.states = NewCoordinator(s, s.options)
	for _, p := range s.log {
		if err := s.states.Replay(p); err != nil {
			s.t.Error(err)
		}
	}
	s.decide(s.states.Loaded)
}

func (s *fakeHost) Now() task.Instant   { return s.now }
func (s *fakeHost) Wall() env.Timestamp { return env.Timestamp(s.now / task.Instant(time.Millisecond)) }

func (s *fakeHost) At(when task.Instant, decide func()) *task.Timer {
	states := s.states
	return s.loop.At(when, func() {
		if s.states == states {
			s.decide(decide)
		}
	})
}

func (s *fakeHost) Append(key, value []byte) {
	if s.batch == nil {
		s.batch = record.NewBuilder(nil, 0, 0)
	}
	s.batch.Append(1, key, value)
}

func (s *fakeHost) NextOffset() record.Offset {
	if s.batch == nil {
		return s.next
	}
	return s.next + record.Offset(s.batch.Count())
}

func (s *fakeHost) Respond(f func(error)) { s.responses = append(s.responses, f) }
func (s *fakeHost) OnCommit(f func())     { s.onCommit = append(s.onCommit, f) }

func (s *fakeHost) Prune(before record.Offset) {
	s.start = before
	for len(s.log) > 0 {
		if h, err := record.ParseHeader(s.log[0]); err != nil || h.EndOffset() > before {
			return
		}
		s.log = s.log[1:]
	}
}

func (s *fakeHost) decide(f func()) {
	f()
	if s.batch != nil {
		s.next, s.log = s.next+record.Offset(s.batch.Count()), append(s.log, s.batch.Finish(s.next))
		s.batch = nil
	}
	after, responses := s.onCommit, s.responses
	s.onCommit, s.responses = nil, nil
	for _, f := range after {
		f()
	}
	for _, f := range responses {
		f(nil)
	}
}

// advance moves the clock forward.
func (s *fakeHost) advance(d time.Duration) {
	for end := s.now.Add(d); s.now < end; {
		s.now = min(end, max(s.now+1, s.loop.NextDeadline()))
		s.loop.Step(s.now, nil, nil)
	}
}

func (s *fakeHost) initialize(k Key, epoch int32, start record.Offset) (err error) {
	s.decide(func() { s.states.Initialize(k, epoch, start, func(e error) { err = e }) })
	return err
}

func (s *fakeHost) write(k Key, more State) (err error) {
	s.decide(func() { s.states.Write(k, &more, func(e error) { err = e }) })
	return err
}

func (s *fakeHost) read(k Key, leaderEpoch int32) (state State, err error) {
	s.decide(func() { s.states.Read(k, leaderEpoch, func(got State, e error) { state, err = got, e }) })
	return state, err
}

func (s *fakeHost) expectState(k Key, leaderEpoch int32, want string) {
	s.t.Helper()
	got, err := s.read(k, leaderEpoch)
	if text := fmt.Sprintf("epoch %d from %d %v", got.Epoch, got.Start, got.Batches); err != nil || text != want {
		s.t.Errorf("state: got %s (%v), want %s", text, err, want)
	}
}

func TestAStateOutlivesItsLeaders(t *testing.T) {
	s := newFakeHost(t)
	if _, err := s.read(orders, 1); !errors.Is(err, protocol.ErrInvalidRequest) {
		t.Errorf("read of an uninitialized state: got %v", err)
	}
	if err := s.initialize(orders, 4, 10); err != nil {
		t.Fatal(err)
	}
	s.expectState(orders, 1, "epoch 4 from 10 []")
	for i := range 10 { // more updates than UpdatesPerSnapshot
		at := record.Offset(11 + 2*i)
		if err := s.write(orders, State{Epoch: 4, LeaderEpoch: 1, Start: 10, Batches: []StateBatch{{at, at, Acknowledged, 1}}}); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.write(orders, State{Epoch: 4, LeaderEpoch: 1, Start: 28, Batches: []StateBatch{{30, 33, Available, 2}}}); err != nil {
		t.Fatal(err)
	}
	want := "epoch 4 from 28 [{29 29 2 1} {30 33 0 2}]"
	s.expectState(orders, 1, want)
	s.reload()
	s.expectState(orders, 2, want)
	if err := s.write(orders, State{Epoch: 4, LeaderEpoch: 1, Start: 40}); !errors.Is(err, protocol.ErrFencedLeaderEpoch) {
		t.Errorf("write by the old leader: got %v", err)
	}
	if _, err := s.read(orders, 1); !errors.Is(err, protocol.ErrFencedLeaderEpoch) {
		t.Errorf("read by the old leader: got %v", err)
	}
	s.reload()
	if err := s.write(orders, State{Epoch: 4, LeaderEpoch: 1, Start: 40}); !errors.Is(err, protocol.ErrFencedLeaderEpoch) {
		t.Errorf("write by the old leader after a coordinator change: got %v", err)
	}
}

// A delayed Initialize must not erase later acknowledgements. A reset starts a new state epoch, in
// which a leader must read the state before it can write.
func TestEachEpochBeginsOnce(t *testing.T) {
	s := newFakeHost(t)
	for _, begin := range []int32{4, 4} {
		if err := s.initialize(orders, begin, 10); err != nil {
			t.Fatal(err)
		}
		if err := s.write(orders, State{Epoch: 4, LeaderEpoch: 1, Start: 20}); err != nil {
			t.Fatal(err)
		}
	}
	s.expectState(orders, 1, "epoch 4 from 20 []")
	if err := s.initialize(orders, 5, 0); err != nil {
		t.Fatal(err)
	}
	if err := s.initialize(orders, 4, 10); !errors.Is(err, protocol.ErrFencedStateEpoch) {
		t.Errorf("Initialize with an old state epoch: got %v", err)
	}
	if err := s.write(orders, State{Epoch: 4, LeaderEpoch: 1, Start: 30}); !errors.Is(err, protocol.ErrFencedStateEpoch) {
		t.Errorf("write with the state epoch from before the reset: got %v", err)
	}
	s.expectState(orders, 1, "epoch 5 from 0 []")
}

func TestTheLogIsPruned(t *testing.T) {
	s := newFakeHost(t)
	other := Key{Group: "others", Topic: protocol.UUID{2}}
	for _, k := range []Key{orders, other} {
		if err := s.initialize(k, 1, 0); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 20 {
		if err := s.write(orders, State{Epoch: 1, LeaderEpoch: 1, Start: record.Offset(i + 1)}); err != nil {
			t.Fatal(err)
		}
	}
	end := s.next - 1 // the newest snapshot of the busy state
	s.advance(121 * time.Second)
	if s.start < end {
		t.Errorf("log start offset with an idle state: got %d, want at least %d", s.start, end)
	}
	end = s.next
	if s.advance(10 * time.Minute); s.next != end {
		t.Errorf("%d records were written while all states were idle", s.next-end)
	}
	delete(s.topics, other.Topic)
	s.decide(s.states.DropDeleted)
	s.advance(2 * time.Minute)
	if s.start < 20 || len(s.log) > 3 || s.states.Len() != 1 {
		t.Errorf("after the other topic was deleted: log start offset %d, %d batches, %d states", s.start, len(s.log), s.states.Len())
	}
	s.reload()
	s.expectState(orders, 1, "epoch 1 from 20 []")
}

// Merging state batches is commutative and idempotent.
func TestMergedBatchesAreWhatIsLatest(t *testing.T) {
	batches := rapid.Custom(func(t *rapid.T) (all []StateBatch) {
		at := record.Offset(0)
		for range rapid.IntRange(0, 6).Draw(t, "batches") {
			first := at + record.Offset(rapid.IntRange(0, 3).Draw(t, "gap"))
			last := first + record.Offset(rapid.IntRange(0, 4).Draw(t, "more"))
			state := rapid.SampledFrom([]DeliveryState{Available, Acknowledged, Archived}).Draw(t, "state")
			all = append(all, StateBatch{first, last, state, int16(rapid.IntRange(0, 3).Draw(t, "count"))})
			at = last + 1
		}
		return all
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b, start := batches.Draw(t, "a"), batches.Draw(t, "b"), record.Offset(rapid.IntRange(0, 9).Draw(t, "start"))
		merged := mergeBatches(a, b, start)
		if !areValidBatches(merged) || fmt.Sprint(merged) != fmt.Sprint(mergeBatches(b, a, start)) || fmt.Sprint(merged) != fmt.Sprint(mergeBatches(merged, b, start)) {
			t.Fatalf("merging %v and %v: got %v", a, b, merged)
		}
		at := func(all []StateBatch, offset record.Offset) StateBatch {
			for _, c := range all {
				if c.First <= offset && offset <= c.Last {
					return StateBatch{State: c.State, DeliveryCount: c.DeliveryCount}
				}
			}
			return StateBatch{State: -1, DeliveryCount: -1}
		}
		for offset := range record.Offset(50) {
			x, y, got := at(a, offset), at(b, offset), at(merged, offset)
			want := *x.newer(&y)
			if offset < start {
				want = StateBatch{State: -1, DeliveryCount: -1}
			}
			if got != want {
				t.Fatalf("offset %d after merging %v and %v: got %+v, want %+v", offset, a, b, got, want)
			}
		}
	})
}

func TestKeys(t *testing.T) {
	if k, err := ParseKey("a:b:AQAAAAAAAAAAAAAAAAAAAA:3"); err != nil || k != (Key{"a:b", protocol.UUID{1}, 3}) || k.String() != "a:b:AQAAAAAAAAAAAAAAAAAAAA:3" {
		t.Errorf("%+v, %v", k, err)
	}
	for _, text := range []string{"", "a", "a:3", ":AQAAAAAAAAAAAAAAAAAAAA:3", "a:AQ:3", "a:AQAAAAAAAAAAAAAAAAAAAA:-1", "a:AQAAAAAAAAAAAAAAAAAAAA:x", strings.Repeat(":", 9)} {
		if k, err := ParseKey(text); !errors.Is(err, protocol.ErrInvalidRequest) {
			t.Errorf("ParseKey(%q): got %+v, %v", text, k, err)
		}
	}
}

// Records use Kafka's format: the type or version, followed by the message.
func TestRecordsAreKafkas(t *testing.T) {
	s := newFakeHost(t)
	if err := s.initialize(orders, 4, 10); err != nil {
		t.Fatal(err)
	}
	if err := s.write(orders, State{Epoch: 4, LeaderEpoch: 2, Start: 11, CompleteCount: 1, Batches: []StateBatch{{12, 13, Archived, 5}}}); err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, p := range s.log {
		h, _ := record.ParseHeader(p)
		_ = record.Walk(p[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			all = append(all, fmt.Sprintf("%x = %x", r.Key, r.Value))
			return nil
		})
	}
	want := []string{
		"00000007776f726b6572730100000000000000000000000000000000000003 = 0000000000000000000400000000000000000000000a000000000000000000000000000000000101000400000000",
		"00010007776f726b6572730100000000000000000000000000000000000003 = 00000000000000000002000000000000000b02000000000000000c000000000000000d0400050001000400000001",
	}
	if !slices.Equal(all, want) {
		t.Errorf("unexpected records:\n%s", strings.Join(all, "\n"))
	}
}
