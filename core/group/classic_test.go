package group

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/backlog"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// fakeHost is an in-memory Host that commits every decision immediately and has a manual clock.
type fakeHost struct {
	t         *testing.T
	loop      *task.Loop
	now       task.Instant
	wall      env.Timestamp
	records   []pendingWrite
	responses []func(error)
	groups    *Groups
	ids       byte
	topics    fakeTopics
	isStalled bool // nothing commits, as with a partitioned follower
}

// fakeTopics maps topic names to IDs.
type fakeTopics map[string]protocol.UUID

func (n fakeTopics) ID(name string) protocol.UUID { return n[name] }
func (n fakeTopics) Names() []string              { return slices.Sorted(maps.Keys(n)) }
func (n fakeTopics) Version() int64               { return 1 }

func (n fakeTopics) Topic(name string) (protocol.UUID, int32) {
	id, known := n[name]
	if !known {
		return id, 0
	}
	return id, 1
}

func newFakeHost(t *testing.T) *fakeHost {
	d := &fakeHost{t: t, loop: task.NewLoop(0, nil), wall: 1_000_000, topics: fakeTopics{"orders": {1}}}
	d.groups = New(d, d.options())
	d.decide(func() { d.groups.Loaded() })
	return d
}

func (d *fakeHost) options() Options {
	return Options{
		Config: Config{
			MinSessionTimeout: time.Second, MaxSessionTimeout: time.Hour, InitialRebalanceDelay: time.Second, MaxSize: 10, MaxMetadataBytes: 100,
			Retention: time.Hour, RetentionInterval: 10 * time.Minute, MaxGroupBytes: func() int { return 1 << 20 },
			MaxMemberBytes: func() int { return 1 << 20 },
		},
		Topics: d.topics, Work: env.InlineWorkers{Loop: d.loop},
		NewID: func() (id [16]byte) { d.ids++; id[0] = d.ids; return id },
	}
}

func (d *fakeHost) Now() task.Instant                         { return d.now }
func (d *fakeHost) Epoch() int32                              { return 1 }
func (*fakeHost) LimitExpiry(now env.Timestamp) env.Timestamp { return now }

func (*fakeHost) Hit(simhook.Probe) {}

func (d *fakeHost) Wall() env.Timestamp { return d.wall }

func (d *fakeHost) At(when task.Instant, decide func()) *task.Timer {
	return d.loop.At(when, func() { decide(); d.commit() })
}

func (d *fakeHost) Append(key, value []byte) {
	d.records = append(d.records, pendingWrite{recordOffset: record.Offset(len(d.records)), key: key, value: value})
}

func (d *fakeHost) NextOffset() record.Offset { return record.Offset(len(d.records)) }

func (d *fakeHost) SetProducer(int64, int16) {}

func (d *fakeHost) Respond(f func(error)) { d.responses = append(d.responses, f) }

func (d *fakeHost) commit() {
	if d.isStalled {
		return
	}
	responses := d.responses
	d.responses = nil
	for _, f := range responses {
		f(nil)
	}
}

// decide runs one decision.
func (d *fakeHost) decide(decide func()) {
	decide()
	d.commit()
}

// advance moves the clock forward and fires the timers that become due.
func (d *fakeHost) advance(span time.Duration) {
	for end := d.now.Add(span); d.now < end; {
		next := min(d.loop.NextDeadline(), end)
		d.wall += env.Timestamp(next.Sub(d.now) / time.Millisecond)
		d.now = next
		d.loop.Step(next, nil, nil)
	}
}

// reload rebuilds the groups by replaying the records.
func (d *fakeHost) reload() *Groups {
	g := New(d, d.options())
	for _, w := range d.records {
		if err := g.apply(w.recordOffset, w.key, w.value); err != nil {
			d.t.Fatal(err)
		}
	}
	return g
}

type joinResult struct {
	response *protocol.JoinGroupResponse
}

func (d *fakeHost) join(id, instanceID string) *joinResult {
	j := &joinResult{}
	subscription, _ := protocol.AppendVersioned(nil, &protocol.ConsumerProtocolSubscription{Topics: []string{"orders"}}, 0)
	m := protocoltest.JoinGroup("billing", id, 10*time.Second, 30*time.Second, "range", subscription)
	if instanceID != "" {
		m.GroupInstanceId = protocol.String(instanceID)
	}
	d.decide(func() {
		d.groups.JoinGroup(Client{ID: "test"}, 9, m, func(a *protocol.JoinGroupResponse, _ error) { j.response = a })
	})
	return j
}

// joinNewMember joins as a new dynamic member.
func (d *fakeHost) joinNewMember() (string, *joinResult) {
	id := d.join("", "").response.MemberId
	return id, d.join(id, "")
}

func (d *fakeHost) sync(id string, generation int32, parts ...protocol.SyncGroupRequestAssignment) *protocol.SyncGroupResponse {
	var response *protocol.SyncGroupResponse
	d.decide(func() {
		d.groups.SyncGroup(&protocol.SyncGroupRequest{GroupId: "billing", GenerationId: generation, MemberId: id, Assignments: parts},
			func(a *protocol.SyncGroupResponse, _ error) { response = a })
	})
	return response
}

func (d *fakeHost) heartbeat(id string, generation int32) (code protocol.Error) {
	d.decide(func() {
		d.groups.Heartbeat(&protocol.HeartbeatRequest{GroupId: "billing", GenerationId: generation, MemberId: id},
			func(a *protocol.HeartbeatResponse, _ error) { code = a.ErrorCode })
	})
	return code
}

func (d *fakeHost) commitOffset(id string, generation int32, offset int64) (code protocol.Error) {
	m := protocoltest.OffsetCommit("billing", "orders", protocol.OffsetCommitRequestPartition{CommittedOffset: offset})
	m.MemberId, m.GenerationIdOrMemberEpoch, m.Topics[0].TopicId = id, generation, protocol.UUID{1}
	d.decide(func() {
		d.groups.CommitOffsets(9, m, func(a *protocol.OffsetCommitResponse, _ error) { code = a.Topics[0].Partitions[0].ErrorCode })
	})
	return code
}

func committedOffsetIn(s *Groups) (at int64) {
	at = -1
	s.ScanPositions(func() {}, func(p backlog.Position) { at = max(at, p.Offset) })
	return at
}

func describe(s *Groups) string {
	g := s.groups.At("billing")
	if g == nil {
		return "none"
	}
	text := fmt.Sprint(g.classic.state, " ", g.classic.generation, " ", g.classic.leader, " ", g.classic.protocol.Value)
	for id, m := range g.classic.members.All {
		text += fmt.Sprintf(" %s=%s", id, m.assignment)
	}
	return text
}

func TestTheRecordsAreTheGroup(t *testing.T) {
	d := newFakeHost(t)
	id, j := d.joinNewMember()
	d.advance(2 * time.Second)
	if j.response == nil || j.response.GenerationId != 1 || j.response.Leader != id {
		t.Fatalf("unexpected JoinGroup response: %+v", j.response)
	}
	d.sync(id, 1, protocol.SyncGroupRequestAssignment{MemberId: id, Assignment: []byte("all")})
	if code := d.commitOffset(id, 1, 5); code != protocol.ErrNone {
		t.Fatalf("OffsetCommit: %s", code)
	}
	want := "Stable 1 " + id + " range " + id + "=all"
	for name, s := range map[string]*Groups{"in memory": d.groups, "after a replay": d.reload()} {
		if got := describe(s); got != want || committedOffsetIn(s) != 5 {
			t.Errorf("%s: got group %q at offset %d, want %q at offset 5", name, got, committedOffsetIn(s), want)
		}
	}
	d.advance(11 * time.Second) // without heartbeats
	if got, again := describe(d.groups), describe(d.reload()); got != "Empty 2  " || again != got {
		t.Errorf("group after the session timeout: got %q, and %q after a replay", got, again)
	}
}

// Otherwise the member could commit in a repeated generation, with the assignment of the lost one.
func TestMembersFromBeforeSkippedRecordsAreFenced(t *testing.T) {
	d := newFakeHost(t)
	id, _ := d.joinNewMember()
	d.advance(2 * time.Second)
	d.sync(id, 1, protocol.SyncGroupRequestAssignment{MemberId: id, Assignment: []byte("all")})
	d.commitOffset(id, 1, 5)
	d.groups = d.reload()
	d.groups.RecordsSkipped()
	d.decide(d.groups.Loaded)
	if code := d.commitOffset(id, 1, 9); code != protocol.ErrUnknownMemberId || committedOffsetIn(d.groups) != 5 {
		t.Errorf("OffsetCommit: got %s and offset %d, want UNKNOWN_MEMBER_ID and 5", code, committedOffsetIn(d.groups))
	}
}

// A member that never sends SyncGroup blocks the group for the rebalance timeout at most.
func TestAMemberThatNeverSyncsIsRemoved(t *testing.T) {
	d := newFakeHost(t)
	one, a := d.joinNewMember()
	two, b := d.joinNewMember()
	d.advance(3 * time.Second)
	if a.response == nil || b.response == nil {
		t.Fatal("the generation did not start")
	}
	leader, other := one, two
	if a.response.Leader == two {
		leader, other = two, one
	}
	d.sync(leader, 1)
	for range 9 {
		d.advance(3 * time.Second)
		if code := d.heartbeat(leader, 1); code != protocol.ErrNone {
			t.Fatalf("heartbeat before the rebalance timeout: got %s", code)
		}
		d.heartbeat(other, 1) // alive, but never syncs
	}
	d.advance(4 * time.Second)
	if code := d.heartbeat(leader, 1); code != protocol.ErrRebalanceInProgress {
		t.Errorf("heartbeat after the rebalance timeout: got %s", code)
	}
	if code := d.heartbeat(other, 1); code != protocol.ErrUnknownMemberId {
		t.Errorf("heartbeat of the member that never synced: got %s", code)
	}
}

// INCONSISTENT_GROUP_PROTOCOL is fatal for clients, so a group without a protocol must not return it.
func TestSyncGroupBeforeAProtocolIsChosen(t *testing.T) {
	d := newFakeHost(t)
	id, _ := d.joinNewMember()
	request := &protocol.SyncGroupRequest{GroupId: "billing", MemberId: id, ProtocolName: protocol.String("range")}
	var code protocol.Error
	d.decide(func() {
		d.groups.SyncGroup(request, func(r *protocol.SyncGroupResponse, _ error) { code = r.ErrorCode })
	})
	if code != protocol.ErrRebalanceInProgress {
		t.Errorf("SyncGroup: got %s, want %s", code, protocol.ErrRebalanceInProgress)
	}
}

// A restarted static member replaces its old instance without a rebalance. The old instance is
// fenced.
func TestAStaticMemberTakesItsPlace(t *testing.T) {
	d := newFakeHost(t)
	j := d.join("", "instance-1")
	d.advance(2 * time.Second)
	old := j.response.MemberId
	d.sync(old, 1, protocol.SyncGroupRequestAssignment{MemberId: old, Assignment: []byte("all")})
	back := d.join("", "instance-1")
	if a := back.response; a == nil || a.GenerationId != 1 || a.MemberId == old || !a.SkipAssignment {
		t.Fatalf("unexpected response to the static member's rejoin: %+v", a)
	}
	if part := d.sync(back.response.MemberId, 1); string(part.Assignment) != "all" {
		t.Errorf("unexpected assignment %q", part.Assignment)
	}
	var code protocol.Error
	d.decide(func() {
		d.groups.Heartbeat(&protocol.HeartbeatRequest{GroupId: "billing", GenerationId: 1, MemberId: old, GroupInstanceId: protocol.String("instance-1")},
			func(a *protocol.HeartbeatResponse, _ error) { code = a.ErrorCode })
	})
	if code != protocol.ErrFencedInstanceId {
		t.Errorf("heartbeat of the replaced instance: got %s", code)
	}
	if got, again := describe(d.groups), describe(d.reload()); got != again {
		t.Errorf("group: got %q, and %q after a replay", got, again)
	}
}

func TestOffsetsExpireWithTheirGroup(t *testing.T) {
	d := newFakeHost(t)
	if code := d.commitOffset("", -1, 7); code != protocol.ErrNone {
		t.Fatal(code)
	}
	d.wall += env.Timestamp(10 * 365 * 24 * time.Hour / time.Millisecond) // the wall clock jumps
	d.advance(11 * time.Minute)
	if at := committedOffsetIn(d.groups); at != 7 {
		t.Fatalf("the offset expired when the clock jumped: got %d", at)
	}
	d.wall -= env.Timestamp(10 * 365 * 24 * time.Hour / time.Millisecond)
	d.advance(45 * time.Minute)
	if at := committedOffsetIn(d.groups); at != 7 {
		t.Fatalf("the offset expired early: got %d", at)
	}
	d.advance(30 * time.Minute)
	if got := describe(d.groups); got != "none" || committedOffsetIn(d.reload()) != -1 {
		t.Errorf("after the retention: got group %q, and offset %d after a replay", got, committedOffsetIn(d.reload()))
	}
}

// An offset of a deleted topic does not apply to a new topic with the same name.
func TestRecreatedTopicStartsOver(t *testing.T) {
	d := newFakeHost(t)
	d.commitOffset("", -1, 7)
	fetch := func() (at int64) {
		d.decide(func() {
			d.groups.FetchOffsets(&protocol.OffsetFetchRequestGroup{GroupId: "billing"}, false, func(a *protocol.OffsetFetchResponseGroup, _ error) {
				at = -1
				if len(a.Topics) > 0 {
					at = a.Topics[0].Partitions[0].CommittedOffset
				}
			})
		})
		return at
	}
	if at := fetch(); at != 7 {
		t.Fatalf("unexpected committed offset %d", at)
	}
	d.topics["orders"] = protocol.UUID{2}
	if at := fetch(); at != -1 {
		t.Errorf("offset in the recreated topic: got %d, want none", at)
	}
	if code := d.commitOffset("", -1, 9); code != protocol.ErrUnknownTopicOrPartition {
		t.Errorf("commit for a topic that was recreated while it waited: got %v", code)
	}
	if at := fetch(); at != -1 {
		t.Errorf("offset in the recreated topic after that commit: got %d, want none", at)
	}
}

// Transactional offsets take effect at the commit marker. Of two offsets, the later record wins.
func TestTransactionalOffsetsCountWhenTheyAreCommitted(t *testing.T) {
	d := newFakeHost(t)
	offset := func(at int64) (key, value []byte) {
		key, _ = protocol.AppendKey(nil, &protocol.OffsetCommitKey{Group: "billing", Topic: "orders"})
		value, _ = protocol.AppendVersioned(nil, &protocol.OffsetCommitValue{Offset: at, ExpireTimestamp: -1}, 3)
		return key, value
	}
	replay := func(base record.Offset, attributes record.Attributes, key, value []byte) {
		b := record.NewBuilder(nil, attributes, 0)
		if attributes != 0 {
			b.SetProducer(9, 0, 0)
		}
		b.Append(1, key, value)
		if err := d.groups.Replay(b.Finish(base)); err != nil {
			t.Fatal(err)
		}
	}
	const transactional record.Attributes = 16
	marker := func(base record.Offset, committed bool) {
		p := record.AppendMarker(nil, record.Marker{Committed: committed}, 9, 0, 1)
		record.Patch(p, base, 0)
		if err := d.groups.Replay(p); err != nil {
			t.Fatal(err)
		}
	}
	key, value := offset(50)
	replay(0, transactional, key, value)
	if at := committedOffsetIn(d.groups); at != -1 {
		t.Fatalf("the offset is visible before the commit marker: got %d", at)
	}
	marker(1, true)
	if at := committedOffsetIn(d.groups); at != 50 {
		t.Fatalf("offset after the commit marker: got %d", at)
	}
	key, value = offset(60)
	replay(2, transactional, key, value)
	marker(3, false)
	if at := committedOffsetIn(d.groups); at != 50 {
		t.Fatalf("an aborted offset is visible: got %d", at)
	}
	key, value = offset(70)
	replay(4, transactional, key, value)
	key, value = offset(71)
	replay(5, 0, key, value)
	marker(6, true)
	if at := committedOffsetIn(d.groups); at != 71 {
		t.Errorf("committed offset: got %d, want 71 from the later record", at)
	}
}
