package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/share"
	"barnabas/core/wire"
)

// shareConsumer is a member of the share group "workers" that behaves like a real client.
type shareConsumer struct {
	harness *harness
	peer    *wire.Peer
	id      string
	epoch   int32
	edit    func(*protocol.ShareFetchRequest) // if set, applied to the next fetch
}

// newShareHarness returns a broker on which the group's start offset in the topic "led" is start.
// With -1, the group's configs determine it.
func newShareHarness(t *testing.T, start int64, settings ...string) *harness {
	r := newScriptedHarness(t, settings...)
	r.enableShareGroup(start)
	return r
}

func (r *harness) enableShareGroup(start int64) {
	r.publish(protocol.Record{Message: &protocol.FeatureLevelRecord{Name: metadata.FeatureShare, FeatureLevel: 1}})
	find := protocol.NewFindCoordinatorRequest()
	find.KeyType, find.CoordinatorKeys = 2, []string{share.Key{Group: "workers", Topic: idOf("led")}.String()}
	if row := r.request(find, 6).(*protocol.FindCoordinatorResponse).Coordinators[0]; row.ErrorCode != protocol.ErrNone || row.NodeId != 1 {
		r.t.Fatalf("share coordinator: %+v", row)
	}
	r.initializeShareState(1, start)
}

// initializeShareState begins a new state epoch for the group.
func (r *harness) initializeShareState(epoch int32, start int64) {
	r.t.Helper()
	m := &protocol.InitializeShareGroupStateRequest{GroupId: "workers", Topics: []protocol.InitializeStateData{{
		TopicId: idOf("led"), Partitions: []protocol.InitializeShareGroupStatePartitionData{{StateEpoch: epoch, StartOffset: start}},
	}}}
	r.waitUntil("the share state", func() bool {
		code := codeIn(r.request(m, 0))
		if code != protocol.ErrNone && code != protocol.ErrCoordinatorLoadInProgress {
			r.t.Fatal(code)
		}
		return code == protocol.ErrNone
	})
}

func (r *harness) newShareConsumer(id string) *shareConsumer {
	return &shareConsumer{harness: r, peer: r.peer(), id: id}
}

// acks parses acknowledgements of the form "accept 3-5".
func acks(texts ...string) (all []protocol.ShareFetchAcknowledgementBatch) {
	types := map[string]int8{"gap": 0, "accept": 1, "release": 2, "reject": 3, "renew": 4}
	for _, text := range texts {
		var what string
		var b protocol.ShareFetchAcknowledgementBatch
		if n, _ := fmt.Sscanf(text, "%s %d-%d", &what, &b.FirstOffset, &b.LastOffset); n == 2 {
			b.LastOffset = b.FirstOffset
		}
		b.AcknowledgeTypes = []int8{types[what]}
		all = append(all, b)
	}
	return all
}

// send sends a ShareFetch with the given maximum wait and acknowledgements.
func (m *shareConsumer) send(wait time.Duration, say ...string) *call {
	request := protocol.NewShareFetchRequest()
	request.GroupId, request.MemberId, request.ShareSessionEpoch = protocol.String("workers"), protocol.String(m.id), m.epoch
	request.MaxWaitMs, request.MinBytes, request.MaxBytes, request.MaxRecords = int32(wait.Milliseconds()), 1, 1<<20, 500
	if m.epoch == 0 || len(say) > 0 {
		request.Topics = []protocol.ShareFetchFetchTopic{{TopicId: idOf("led"), Partitions: []protocol.ShareFetchFetchPartition{{AcknowledgementBatches: acks(say...)}}}}
	}
	if m.edit != nil {
		m.edit(request)
	}
	m.epoch, m.edit = m.epoch+1, nil
	return m.harness.sendOver(m.peer, 2, request)[0]
}

// shareFetchSummary formats a response: the acquired ranges with their delivery counts, and any
// errors.
func shareFetchSummary(q *call) string {
	if !q.done {
		return "waits"
	}
	if q.err != nil {
		return q.err.Error()
	}
	response := q.response.(*protocol.ShareFetchResponse)
	if response.ErrorCode != protocol.ErrNone {
		return response.ErrorCode.Name()
	}
	var all []string
	for _, t := range response.Responses {
		for _, p := range t.Partitions {
			for _, code := range []protocol.Error{p.ErrorCode, p.AcknowledgeErrorCode} {
				if code != protocol.ErrNone {
					all = append(all, code.Name())
				}
			}
			values := valuesOf(p.Records.Bytes)
			for _, a := range p.AcquiredRecords {
				all = append(all, fmt.Sprintf("%d-%d×%d", a.FirstOffset, a.LastOffset, a.DeliveryCount))
			}
			if (len(values) > 0) != (len(p.AcquiredRecords) > 0) {
				all = append(all, fmt.Sprintf("and %d values", len(values)))
			}
		}
	}
	return strings.Join(all, " ")
}

// poll sends a ShareFetch with a short wait and returns its summary.
func (m *shareConsumer) poll(say ...string) string {
	m.harness.t.Helper()
	q := m.send(100*time.Millisecond, say...)
	m.harness.waitUntil("the response", func() bool { return q.done })
	return shareFetchSummary(q)
}

func (m *shareConsumer) wantPoll(want string, say ...string) {
	m.harness.t.Helper()
	if got := m.poll(say...); got != want {
		m.harness.t.Fatalf("%s acknowledges %q: got %q, want %q", m.id, say, got, want)
	}
}

func TestMembersOfAShareGroupDivideAPartition(t *testing.T) {
	r := newShareHarness(t, 0)
	a, b := r.newShareConsumer("a"), r.newShareConsumer("b")
	r.mustProduce("led", batch("0", "1", "2"))
	a.wantPoll("0-2×1")
	b.wantPoll("")
	r.mustProduce("led", batch("3", "4"))
	b.wantPoll("3-4×1")
	a.wantPoll("2-2×2", "accept 0-1", "release 2")
	b.wantPoll("INVALID_RECORD_STATE", "accept 2")
	b.wantPoll("", "accept 3-4")
	a.wantPoll("", "accept 2")
	a.wantPoll("INVALID_RECORD_STATE", "accept 4-5")

	// A member that disconnects releases its records, and a waiting member gets them immediately.
	r.mustProduce("led", batch("5", "6"))
	a.wantPoll("5-6×1")
	a.wantPoll("INVALID_REQUEST", "accept 6-7")
	waiting := b.send(time.Minute)
	r.advance(time.Second)
	if got := shareFetchSummary(waiting); got != "waits" {
		t.Fatalf("b gets %q", got)
	}
	r.clientMachine.Do(a.peer.Close)
	r.advance(50 * time.Millisecond)
	if got := shareFetchSummary(waiting); got != "5-6×2" {
		t.Errorf("after a disconnected, b gets %q", got)
	}
	// Records are also redelivered when their acquisition lock expires.
	c := r.newShareConsumer("c")
	waiting = c.send(time.Minute)
	r.advance(29 * time.Second)
	if got := shareFetchSummary(waiting); got != "waits" {
		t.Fatalf("c gets %q", got)
	}
	r.advance(2 * time.Second)
	if got := shareFetchSummary(waiting); got != "5-6×3" {
		t.Errorf("after b's locks expired, c gets %q", got)
	}
}

func TestShareGroupResumesAfterAPowerLoss(t *testing.T) {
	r := newShareHarness(t, 0)
	a := r.newShareConsumer("a")
	r.mustProduce("led", batch("0", "1", "2", "3", "4"))
	a.wantPoll("0-4×1")
	a.wantPoll("4-4×2", "accept 0", "accept 2", "reject 3", "release 4")
	r.crash(true)
	r.start()
	b := r.newShareConsumer("b")
	b.wantPoll("1-1×1 4-4×2")
}

// A group that starts at the latest offset resolves it only once: the start offset is persisted
// before the first record is delivered.
func TestTheStartOfAShareGroupOutlivesItsLeader(t *testing.T) {
	if got := afterAnotherLeader(t); got != "2-4×1" {
		t.Errorf("the next leader delivers %q", got)
	}
}

// afterAnotherLeader delivers records 2 and 3, restarts the leader, and returns what the group gets
// next.
func afterAnotherLeader(t *testing.T) string {
	r := newShareHarness(t, -1)
	r.mustProduce("led", batch("0", "1"))
	a := r.newShareConsumer("a")
	a.wantPoll("")
	r.mustProduce("led", batch("2", "3"))
	a.wantPoll("2-3×1")
	r.crash(true)
	r.start()
	r.mustProduce("led", batch("4"))
	return r.newShareConsumer("b").poll()
}

// Resetting a group's offsets begins a new state epoch, and members that join afterward read from
// the new offset.
func TestAResetReachesTheLeader(t *testing.T) {
	r := newShareHarness(t, 0)
	r.mustProduce("led", batch("0", "1", "2"))
	a := r.newShareConsumer("a")
	a.wantPoll("0-2×1")
	a.wantPoll("", "accept 0-2")
	r.clientMachine.Do(a.peer.Close)
	r.advance(50 * time.Millisecond)
	r.initializeShareState(1, 0) // a delayed duplicate
	b := r.newShareConsumer("b")
	b.wantPoll("")
	r.clientMachine.Do(b.peer.Close)
	r.advance(50 * time.Millisecond)
	r.initializeShareState(2, 1)
	c := r.newShareConsumer("c")
	c.wantPoll("1-2×1")
}

func TestShareSessions(t *testing.T) {
	r := newShareHarness(t, 0, "group.share.max.share.sessions", "2")
	a, b := r.newShareConsumer("a"), r.newShareConsumer("b")
	a.wantPoll("")
	a.epoch = 5
	a.wantPoll("INVALID_SHARE_SESSION_EPOCH")
	b.epoch = 1
	b.wantPoll("SHARE_SESSION_NOT_FOUND")
	b.epoch = 0
	b.wantPoll("INVALID_REQUEST", "accept 0")
	b.epoch = 0
	b.wantPoll("")
	r.newShareConsumer("c").wantPoll("SHARE_SESSION_LIMIT_REACHED")
	b.epoch = -1
	b.wantPoll("")
	r.newShareConsumer("c").wantPoll("")
}

// A rejected record is first copied to the dead-letter topic, with the reason in its headers, and
// is never delivered again.
func TestDeadLetters(t *testing.T) {
	r := newShareHarness(t, 0, "share.dead.letter.prefix", "dead-")
	r.mustProduce("led", batch("0", "1", "2"))
	a := r.newShareConsumer("a")
	a.wantPoll("0-2×1")
	a.wantPoll("", "accept 0", "reject 1", "accept 2")
	letter := func() string {
		m := fetch("", 0, 12)
		m.Topics[0].Topic = "dead-workers"
		row := firstFetchResult(r.request(m, 12))
		text := ""
		for p := row.Records.Bytes; len(p) > 0; {
			h, err := record.Check(p)
			if err != nil {
				t.Fatal(err)
			}
			_ = record.Walk(p[record.HeaderBytes:h.Length], h.Count, func(one *record.Record) error {
				text += string(one.Value)
				for _, of := range one.Headers {
					text += fmt.Sprintf(" %s=%s", of.Key, of.Value)
				}
				return nil
			})
			p = p[h.Length:]
		}
		return text
	}
	r.waitUntil("the dead letter", func() bool { return letter() != "" })
	want := "1 __dlq.errors.topic=led __dlq.errors.partition=0 __dlq.errors.offset=1 __dlq.errors.group=workers __dlq.errors.delivery.count=1" +
		" __dlq.errors.message=rejected; member a had it last"
	if got := letter(); got != want {
		t.Errorf("dead letter: got %s", got)
	}
	r.crash(true)
	r.start()
	r.newShareConsumer("b").wantPoll("")
	r.advance(3 * time.Second)
	if got := letter(); got != want {
		t.Errorf("dead letter after a power loss: got %s", got)
	}
}

// A replaced leader that does not know it yet confirms no acknowledgements, because its successor
// delivers the same records.
func TestALeaderThatWasReplacedConfirmsNothing(t *testing.T) {
	if got := ackAtFormerLeader(t); got != "NOT_LEADER_OR_FOLLOWER NOT_LEADER_OR_FOLLOWER" {
		t.Errorf("the acknowledgement got %q", got)
	}
}

// ackAtFormerLeader returns the result of an acknowledgement after a newer leader has read the
// share state.
func ackAtFormerLeader(t *testing.T) string {
	r := newShareHarness(t, 0)
	r.mustProduce("led", batch("0"))
	a := r.newShareConsumer("a")
	a.wantPoll("0-0×1")
	read := &protocol.ReadShareGroupStateRequest{GroupId: "workers", Topics: []protocol.ReadStateData{{
		TopicId: idOf("led"), Partitions: []protocol.ReadShareGroupStatePartitionData{{LeaderEpoch: 9}},
	}}}
	if code := codeIn(r.request(read, 0)); code != protocol.ErrNone {
		t.Fatal(code)
	}
	return a.poll("accept 0")
}

// A start offset beyond the end of an earlier leader epoch does not indicate lost records if an
// operator has set it since.
func TestAResetIsNotMistakenForLostRecords(t *testing.T) {
	r := newShareHarness(t, 0)
	r.mustProduce("led", batch("a"))
	r.newShareConsumer("a").wantPoll("0-0×1")
	r.crash(true)
	r.start()
	r.mustProduce("led", batch("b", "c", "d"))
	r.initializeShareState(2, 3)
	r.newShareConsumer("b").wantPoll("3-3×1")
}
