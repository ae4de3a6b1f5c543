package queues

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/scenario"
)

// line is one queue for a directed passage, which says itself what each fetch must bring.
type line struct {
	*scenario.Run
	*queue
	sessions []*session
}

// newLine has a group begin with the first record of a partition.
func newLine(r *scenario.Run, name string, p *partition) *line {
	l := &line{Run: r, queue: &queue{partition: p, group: newGroup(r, name)}}
	l.group.set(r, "share.auto.offset.reset", "earliest")
	enter(r, name, []string{p.topic}, r.Image().Topics.At(p.topic).Partitions.Len())()
	return l
}

// session returns a session with the partition's leader, which begins with its first fetch.
func (l *line) session(member string) *session {
	l.sessions = append(l.sessions, newSession(l.Run, l.group, member, l.leader(l.Run)))
	return l.sessions[len(l.sessions)-1]
}

// poll sends a fetch that waits, and does not wait for the answer.
func (l *line) poll(s *session, most int, wait time.Duration) *scenario.Sent {
	request := s.fetchRequest(s.nextEpoch(), []*queue{l.queue}, nil)
	request.MaxRecords, request.MaxWaitMs = int32(most), int32(wait.Milliseconds())
	return s.conn.Send(request, scenario.Latest)
}

// got returns what a fetch has brought.
func (l *line) got(sent *scenario.Sent) []delivery {
	answer := scenario.Answer[*protocol.ShareFetchResponse](sent)
	l.Expect(answer)
	if row := rowOf(answer, l.queue); row != nil {
		return deliveriesIn(row)
	}
	return nil
}

// expect requires that a fetch brings the offsets from first to last with this count, and returns when it got them.
func (l *line) expect(sent *scenario.Sent, first, last int64, count int16) window {
	var want []delivery
	for offset := first; offset <= last; offset++ {
		want = append(want, delivery{offset, count})
	}
	scenario.Same(l.Run, "the offsets and counts of a fetch", l.got(sent), want)
	return window{sent.At, sent.Ended}
}

// take has a session fetch the offsets from first to last, which are in one batch.
func (l *line) take(s *session, first, last int64, count int16) window {
	return l.expect(l.poll(s, int(last-first+1), patientWait), first, last, count)
}

// say has acknowledgements count, and returns when they did.
func (l *line) say(s *session, first, last int64, kind int8) window {
	sent := s.say(acksOf(l.queue, first, last, kind))
	l.Expect(scenario.Answer[*protocol.ShareAcknowledgeResponse](sent))
	return window{sent.At, sent.Ended}
}

// wakeTime is how long a fetch may take to hear of what it waits for.
const wakeTime = 300 * time.Millisecond

// inTime requires that an answer came within a window, or soon after it.
func (l *line) inTime(what string, at task.Instant, due window) {
	if at < due.from || at > due.to.Add(wakeTime) {
		l.Wrong("%s comes %v after the earliest time for it, and may take %v", what, at.Sub(due.from), due.to.Sub(due.from)+wakeTime)
	}
}

// during returns when something happened that the scenario does.
func (l *line) during(do func()) window {
	began := l.Now()
	do()
	return window{began, l.Now()}
}

// awaitStart waits until the share state begins at an offset.
func (l *line) awaitStart(start int64) {
	l.Within(scenario.Patience, func() string {
		return differs("the start of the share state", readStored(l.Run, l.queue).StartOffset, start)
	})
}

// hangUp ends all sessions.
func (l *line) hangUp() {
	for _, s := range l.sessions {
		s.conn.Close()
	}
	l.Sleep(margin)
}
