package queues

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// fixture is one share partition for a scripted test case, which states what each fetch must
// return.
type fixture struct {
	*scenario.Run
	*sharePartition
	sessions []*session
}

// newFixture starts a group at the first record of a partition.
func newFixture(r *scenario.Run, name string, p *partition) *fixture {
	l := &fixture{Run: r, sharePartition: &sharePartition{partition: p, group: newGroup(r, name)}}
	l.group.setConfig(r, "share.auto.offset.reset", "earliest")
	joinGroup(r, name, []string{p.topic}, r.Image().Topics.At(p.topic).Partitions.Len())()
	return l
}

// newSession returns a session with the partition leader. Its first fetch opens it.
func (l *fixture) newSession(member string) *session {
	l.sessions = append(l.sessions, newSession(l.Run, l.group, member, l.leader(l.Run)))
	return l.sessions[len(l.sessions)-1]
}

// poll sends a long-polling fetch without waiting for the response.
func (l *fixture) poll(s *session, maxRecords int, wait time.Duration) *scenario.Sent {
	request := s.fetchRequest(s.nextEpoch(), []*sharePartition{l.sharePartition}, nil)
	request.MaxRecords, request.MaxWaitMs = int32(maxRecords), int32(wait.Milliseconds())
	return s.conn.Send(request, scenario.Latest)
}

// deliveries returns the records that a fetch acquired.
func (l *fixture) deliveries(sent *scenario.Sent) []delivery {
	response := scenario.Await[*protocol.ShareFetchResponse](sent)
	l.Expect(response)
	if row := rowOf(response, l.sharePartition); row != nil {
		return deliveriesIn(row)
	}
	return nil
}

// expect requires that a fetch acquires the offsets from first to last with this delivery count,
// and returns when it did.
func (l *fixture) expect(sent *scenario.Sent, first, last int64, count int16) window {
	var want []delivery
	for offset := first; offset <= last; offset++ {
		want = append(want, delivery{offset, count})
	}
	scenario.Same(l.Run, "fetched offsets and delivery counts", l.deliveries(sent), want)
	return window{sent.At, sent.Ended}
}

// fetchRange fetches the offsets from first to last, which must be in one batch.
func (l *fixture) fetchRange(s *session, first, last int64, count int16) window {
	return l.expect(l.poll(s, int(last-first+1), longWait), first, last, count)
}

// acknowledgeRange acknowledges a range, requires success, and returns when it took effect.
func (l *fixture) acknowledgeRange(s *session, first, last int64, kind int8) window {
	sent := s.sendAcks(acksOf(l.sharePartition, first, last, kind))
	l.Expect(scenario.Await[*protocol.ShareAcknowledgeResponse](sent))
	return window{sent.At, sent.Ended}
}

// maxWakeDelay is how long a waiting fetch may take to complete after its event.
const maxWakeDelay = 300 * time.Millisecond

// expectWithin requires that a response arrived within the time range due, or shortly after.
func (l *fixture) expectWithin(what string, at task.Instant, due window) {
	if at < due.from || at > due.to.Add(maxWakeDelay) {
		l.Wrong("%s: arrived %v after the earliest possible time, want at most %v", what, at.Sub(due.from), due.to.Sub(due.from)+maxWakeDelay)
	}
}

// timed runs do and returns the time range in which it ran.
func (l *fixture) timed(do func()) window {
	start := l.Now()
	do()
	return window{start, l.Now()}
}

// awaitStart waits until the persisted start offset is start.
func (l *fixture) awaitStart(start int64) {
	l.Within(scenario.RecoveryTimeout, func() string {
		return diff("persisted start offset", readPersisted(l.Run, l.sharePartition).StartOffset, start)
	})
}

// closeSessions closes all sessions.
func (l *fixture) closeSessions() {
	for _, s := range l.sessions {
		s.conn.Close()
	}
	l.Sleep(responseTime)
}
