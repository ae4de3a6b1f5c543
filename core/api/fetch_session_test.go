package api_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// sessionFetchRequest returns a fetch with a session ID and epoch. Each topic has one partition and
// is written as NAME, NAME@OFFSET, or -NAME to forget it.
func sessionFetchRequest(version int16, id, epoch int32, topics ...string) *protocol.FetchRequest {
	m := protocol.NewFetchRequest()
	m.SessionId, m.SessionEpoch = id, epoch
	for _, text := range topics {
		name, forgotten := strings.CutPrefix(text, "-")
		name, at, _ := strings.Cut(name, "@")
		topic := protocol.FetchTopic{Topic: name}
		if version >= 13 {
			topic.Topic, topic.TopicId = "", idOf(name)
		}
		if forgotten {
			m.ForgottenTopicsData = append(m.ForgottenTopicsData, protocol.FetchForgottenTopic{
				Topic: topic.Topic, TopicId: topic.TopicId, Partitions: []int32{0},
			})
			continue
		}
		partition := protocol.NewFetchPartition()
		partition.PartitionMaxBytes = 1 << 20
		_, _ = fmt.Sscan(at, &partition.FetchOffset)
		topic.Partitions = []protocol.FetchPartition{partition}
		m.Topics = append(m.Topics, topic)
	}
	return m
}

// sessionFetch sends a fetch. It returns the session ID and either the top-level error or each
// topic's byte count or error.
func (r *harness) sessionFetch(version int16, m *protocol.FetchRequest) (int32, string) {
	r.t.Helper()
	response := r.request(m, version).(*protocol.FetchResponse)
	if response.ErrorCode != protocol.ErrNone {
		return response.SessionId, errorName(response.ErrorCode)
	}
	names := map[protocol.UUID]string{}
	for _, name := range []string{"led", "small", "halted", "elsewhere", "followed"} {
		names[idOf(name)] = name
	}
	text := []string{}
	for _, topic := range response.Responses {
		for _, p := range topic.Partitions {
			what := fmt.Sprintf("%s%s:%d", topic.Topic, names[topic.TopicId], p.Records.Len())
			if p.ErrorCode != protocol.ErrNone {
				what = topic.Topic + names[topic.TopicId] + ":" + errorName(p.ErrorCode)
			}
			text = append(text, what)
		}
	}
	return response.SessionId, strings.Join(text, " ")
}

func (r *harness) wantSessionFetch(version int16, m *protocol.FetchRequest, wantID int32, want string) {
	r.t.Helper()
	if id, got := r.sessionFetch(version, m); got != want || id != wantID {
		r.t.Errorf("session %d epoch %d: session %d, %q; want %d, %q", m.SessionId, m.SessionEpoch, id, got, wantID, want)
	}
}

func TestSessionReturnsOnlyChanges(t *testing.T) {
	for _, version := range []int16{7, 12, 13, 18} {
		r := newScriptedHarness(t)
		size := len(batch("a"))
		r.wantSessionFetch(version, sessionFetchRequest(version, 0, 0, "led", "small"), 1, "led:0 small:0")
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 1), 1, "")
		r.mustProduce("small", batch("a"))
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 2), 1, fmt.Sprintf("small:%d", size))
		// the fetch offset has not advanced
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 3), 1, fmt.Sprintf("small:%d", size))
		r.mustProduce("led", batch("a"))
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 4, "small@1"), 1, fmt.Sprintf("led:%d", size))
		r.mustProduce("small", batch("b"))
		// A partition that returned records moves to the end.
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 5), 1, fmt.Sprintf("small:%d led:%d", size, size))
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 6, "small@2", "-led"), 1, "")
		r.mustProduce("led", batch("c"))
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 7), 1, "")
		// re-added, so its offsets are reported
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 8, "led@2"), 1, "led:0")
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 9, "-led", "-small"), 0, "")
		r.wantSessionFetch(version, sessionFetchRequest(version, 1, 10), 0, "FETCH_SESSION_ID_NOT_FOUND")
	}
}

func TestSessionContinuesOnlyAtItsEpoch(t *testing.T) {
	r := newScriptedHarness(t)
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led"), 1, "led:0")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 2), 0, "INVALID_FETCH_SESSION_EPOCH")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 1), 1, "")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 1), 0, "INVALID_FETCH_SESSION_EPOCH")
	r.wantSessionFetch(12, sessionFetchRequest(12, 9, 1), 0, "FETCH_SESSION_ID_NOT_FOUND")
	r.wantSessionFetch(13, sessionFetchRequest(13, 1, 2), 0, "FETCH_SESSION_TOPIC_ID_ERROR")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 2), 1, "")
	// A full fetch closes the session that it names and opens a new one.
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 0, "led"), 2, "led:0")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 3), 0, "FETCH_SESSION_ID_NOT_FOUND")
	// With epoch -1 it opens none.
	r.wantSessionFetch(12, sessionFetchRequest(12, 2, -1, "led"), 0, "led:0")
	r.wantSessionFetch(12, sessionFetchRequest(12, 2, 1), 0, "FETCH_SESSION_ID_NOT_FOUND")
	// A fetch without partitions gets no session.
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0), 0, "")
}

func TestSessionAlwaysReturnsErrorsAndTheirEnd(t *testing.T) {
	r := newScriptedHarness(t)
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led@7", "elsewhere"), 1, "led:OFFSET_OUT_OF_RANGE elsewhere:NOT_LEADER_OR_FOLLOWER")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 1, "-elsewhere"), 1, "led:OFFSET_OUT_OF_RANGE")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 2, "led"), 1, "led:0")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 3), 1, "")
}

func TestASessionsFetchWaits(t *testing.T) {
	r := newScriptedHarness(t)
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led", "small"), 1, "led:0 small:0")
	m := sessionFetchRequest(12, 1, 1)
	m.MinBytes, m.MaxWaitMs = 1, 30_000
	q := r.send(m, 12)
	r.advance(time.Second)
	if q.done {
		t.Fatal("the fetch completed although nothing was produced")
	}
	r.mustProduce("led", batch("a"))
	r.waitUntil("the response", func() bool { return q.done })
	if response := q.response.(*protocol.FetchResponse); len(response.Responses) != 1 || response.Responses[0].Topic != "led" {
		t.Errorf("%+v", response)
	}
}

func TestSessionsGiveWay(t *testing.T) {
	r := newScriptedHarness(t, "max.incremental.fetch.session.cache.slots", "2")
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led"), 1, "led:0")
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led", "small"), 2, "led:0 small:0")
	// both sessions are too new to evict
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led", "small", "halted"), 0, "led:0 small:0 halted:0")
	r.advance(110 * time.Second)
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 1), 1, "")
	r.wantSessionFetch(12, sessionFetchRequest(12, 2, 1), 2, "")
	r.advance(20 * time.Second)
	// Both sessions are old and in use, and neither is smaller.
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led"), 0, "led:0")
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led", "small", "halted"), 3, "led:0 small:0 halted:0")
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 2), 0, "FETCH_SESSION_ID_NOT_FOUND") // the smaller one was evicted
	r.wantSessionFetch(12, sessionFetchRequest(12, 2, 2), 2, "")
	r.advance(121 * time.Second) // both sessions become stale
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led"), 4, "led:0")
	// the least recently used one was evicted
	r.wantSessionFetch(12, sessionFetchRequest(12, 3, 1), 0, "FETCH_SESSION_ID_NOT_FOUND")
	follower := sessionFetchRequest(12, 0, 0, "halted")
	follower.ReplicaId = 2
	if id, _ := r.sessionFetch(12, follower); id != 5 {
		t.Errorf("a follower's session is %d", id)
	}
}

// A fetch may be parked for longer than its session is protected from eviction. Eviction must
// complete the fetch, because nothing else would wake it.
func TestFetchCompletesWhenItsSessionIsEvicted(t *testing.T) {
	r := newScriptedHarness(t, "max.incremental.fetch.session.cache.slots", "1")
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "led"), 1, "led:0")
	m := sessionFetchRequest(12, 1, 1)
	m.MinBytes, m.MaxWaitMs = 1, 600_000
	responded := false
	r.clientMachine.Do(func() {
		r.peer().Send(m, 12, time.Hour).Then(func(_ *wire.Reply, err error) { responded = err == nil })
	})
	r.advance(121 * time.Second)
	if responded {
		t.Fatal("the fetch completed although nothing was produced")
	}
	r.wantSessionFetch(12, sessionFetchRequest(12, 0, 0, "small"), 2, "small:0")
	r.advance(time.Second)
	if !responded {
		t.Fatal("the fetch is still parked after its session was evicted")
	}
	r.wantSessionFetch(12, sessionFetchRequest(12, 1, 2), 0, "FETCH_SESSION_ID_NOT_FOUND")
}

// A removed session has no watchers, so a fetch of it would stay parked until MaxWaitMs.
func TestASessionThatIsRemovedDuringItsUpdateRejectsTheFetch(t *testing.T) {
	const partitions = 1000
	r := newManyPartitionHarness(t, partitions, largeMemoryConfigs...)
	m := largeRequests(partitions)["Fetch"].message.(*protocol.FetchRequest)
	m.SessionEpoch = 0
	large, other := r.peer(), r.peer()
	first := []*call{r.sendOver(large, 11, m)[0], r.sendOver(other, 3, protocol.NewApiVersionsRequest())[0]}
	r.waitUntil("the session", func() bool { return first[0].done && first[1].done })
	id := first[0].response.(*protocol.FetchResponse).SessionId

	r.machine.Node.CostBase = 10 * time.Millisecond // per step, and the update takes four
	m.SessionId, m.SessionEpoch, m.MinBytes, m.MaxWaitMs = id, 1, 1, 30_000
	q := r.sendOver(large, 11, m)[0]
	r.advance(15 * time.Millisecond)
	r.sendOver(other, 11, sessionFetchRequest(11, id, -1))
	r.advance(time.Second)
	if !q.done {
		t.Fatal("the fetch is still parked")
	}
	if code := q.response.(*protocol.FetchResponse).ErrorCode; code != protocol.ErrFetchSessionIdNotFound {
		t.Errorf("error: got %s, want FETCH_SESSION_ID_NOT_FOUND", code.Name())
	}
}
