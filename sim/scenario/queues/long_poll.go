package queues

// The passages here have fetches wait. Each has a group and a topic of its own.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const sessionsMax = 4

func forWaiting(d *scenario.Draws) scenario.Setup {
	return withLocks(scenario.Setup{Brokers: 1, Steady: true}).With("group.share.max.share.sessions", strconv.Itoa(sessionsMax), "log.cleaner.backoff.ms", "100",
		"share.retry.backoff.ms", scenario.Pick(d, "0", "700"), "share.retry.backoff.max.ms", "2000")
}

func waiting(r *scenario.Run) {
	passages := []func(*line){comesBack, comesBack, roomAgain, sharesBatch, enoughBytes, takesTurns, standsStill, fillsSessions, afterMarkers, compacted}
	for i, passage := range scenario.Shuffled(r, passages)[:7] {
		name := fmt.Sprint("line", i)
		l := newLine(r, name, makeTopic(r, name, 1)[0])
		passage(l)
		l.hangUp()
	}
}

// comesBack has a record come back again and again, in all ways. A fetch that waits must get it when its wait for the next try is over.
func comesBack(l *line) {
	l.group.setLock(l.Run, drawSpan(l.Run, 1000, 3000))
	l.write(l.Run, 1, 0)
	has := l.session("first")
	got := l.take(has, 0, 0, 1)
	for count := int16(1); count < l.group.triesMax; count++ {
		next := l.session(fmt.Sprint("next", count))
		sent := l.poll(next, 5, patientWait)
		l.Sleep(drawSpan(l.Run, 50, 400))
		back := l.giveBack(has, got)
		l.expect(sent, 0, 0, count+1)
		due := back.after(min(l.group.retry<<(count-1), l.group.retryMax))
		l.inTime("a record that came back", sent.Ended, due)
		has.conn.Close()
		has, got = next, window{due.from, sent.Ended}
	}
}

// giveBack has the first record come back in a drawn way, and returns when it does.
func (l *line) giveBack(s *session, got window) window {
	way := l.Below(5)
	l.Step("the record comes back in way %d", way)
	switch way {
	case 0:
		return l.say(s, 0, 0, release)
	case 1:
		return l.say(s, 0, 0, renew).after(l.group.lock)
	case 2:
		return l.during(s.conn.Close)
	case 3:
		request := s.fetchRequest(s.nextEpoch(), nil, nil)
		request.ForgottenTopicsData = []protocol.ShareFetchForgottenTopic{{TopicId: l.id, Partitions: []int32{l.index}}}
		l.got(s.conn.Send(request, scenario.Latest)) // the lock outlasts the forgotten partition
	}
	return got.after(l.group.lock)
}

// roomAgain has a group hold all the records it may. A fetch that waits gets as many as are finished, and a released one without its wait.
func roomAgain(l *line) {
	most, done := int64(l.Between(100, 104)), int64(l.Between(1, 5))
	l.group.setLocks(l.Run, int(most))
	l.write(l.Run, 120, 0)
	has, next := l.session("has"), l.session("next")
	l.expect(l.poll(has, 200, patientWait), 0, most-1, 1)
	sent := l.poll(next, 200, patientWait)
	l.Sleep(margin)
	room := l.say(has, 10, 9+done, scenario.Pick(l, accept, reject, gap))
	l.inTime("a record for which there is room again", l.expect(sent, most, most+done-1, 1).to, room)
	back := l.say(has, 3, 3, release)
	l.inTime("the only record that can be given out", l.take(next, 3, 3, 2).to, back)
}

// sharesBatch has several fetches wait for one batch. Each gets its part at once.
func sharesBatch(l *line) {
	var all []*scenario.Sent
	for i := range l.Between(2, sessionsMax) {
		all = append(all, l.poll(l.session(fmt.Sprint("one", i)), 100, patientWait))
	}
	l.Sleep(wakeTime)
	count := l.Between(len(all), 20)
	written := l.during(func() { l.write(l.Run, count, 0) })
	var offsets []int64
	for _, sent := range all {
		got := l.got(sent)
		if l.inTime("a part of a batch", sent.Ended, written); len(got) < count/len(all) || len(got) > (count+len(all)-1)/len(all) {
			l.Wrong("one of %d members that wait gets %d of %d records", len(all), len(got), count)
		}
		for _, d := range got {
			offsets = append(offsets, d.Offset)
		}
	}
	slices.Sort(offsets)
	scenario.Same(l.Run, "the offsets of all members", offsets, l.open())
}

// enoughBytes has a fetch wait for some bytes. A batch that has them ends it at once, and a smaller one does not.
func enoughBytes(l *line) {
	s, wait := l.session("greedy"), drawSpan(l.Run, 1000, 3000)
	request := s.fetchRequest(s.nextEpoch(), []*queue{l.queue}, nil)
	request.MinBytes, request.MaxWaitMs = 400, int32(wait.Milliseconds())
	sent := s.conn.Send(request, scenario.Latest)
	due := window{sent.At, sent.At}.after(wait)
	if l.Sleep(wakeTime); l.OneIn(2) {
		due = l.during(func() { l.write(l.Run, 150, 0) })
	} else {
		l.write(l.Run, 1, 0)
	}
	l.inTime("a fetch that waits for bytes", l.expect(sent, 0, l.end()-1, 1).to, due)
}

// takesTurns has a member take single records of several partitions. None of them may wait until the others are empty.
func takesTurns(l *line) {
	count := l.Between(2, 4)
	l.GrowTopic(l.topic, int32(count))
	enter(l.Run, l.group.name, []string{l.topic}, count)()
	var unserved []*queue
	for i := range int32(count) {
		unserved = append(unserved, &queue{partition: &partition{topic: l.topic, id: l.id, index: i}})
		unserved[i].write(l.Run, 30, 0)
	}
	s := l.session("fair")
	for range 3 * count {
		request := s.fetchRequest(s.nextEpoch(), unserved, nil)
		request.MaxRecords, request.MaxWaitMs = 1, int32(patientWait.Milliseconds())
		answer := scenario.Ask[*protocol.ShareFetchResponse](s.conn, request, scenario.Latest)
		unserved = slices.DeleteFunc(unserved, func(q *queue) bool { return rowOf(answer, q) != nil && len(rowOf(answer, q).AcquiredRecords) > 0 })
		l.Sleep(margin)
	}
	scenario.Same(l.Run, "how many partitions never had their turn", len(unserved), 0)
}

// standsStill has the broker stand still beyond the end of two locks. Members could not be heard, so the time from the end of the first lock on
// does not count, and the second lock is not over yet.
func standsStill(l *line) {
	l.group.setLock(l.Run, time.Second)
	l.write(l.Run, 2, 0)
	s, pause := l.session("slow"), drawSpan(l.Run, 2500, 4000)
	l.take(s, 0, 0, 1)
	l.Sleep(2 * wakeTime)
	l.take(s, 1, 1, 1)
	l.Step("the broker stands still for %v", pause)
	l.Freeze(s.conn.Broker)
	l.Sleep(pause)
	l.Thaw(s.conn.Broker)
	l.Sleep(wakeTime)
	l.say(s, 1, 1, accept)
	l.take(l.session("next"), 0, 0, 2)
}

// fillsSessions begins as many sessions as the broker takes. Only one that ends or is replaced makes room.
func fillsSessions(l *line) {
	for i := range sessionsMax {
		l.got(l.poll(l.session(fmt.Sprint("one", i)), 1, 0))
	}
	l.Expect(scenario.Answer[*protocol.ShareFetchResponse](l.poll(l.session("more"), 1, 0)), protocol.ErrShareSessionLimitReached)
	l.got(l.poll(l.session("one0"), 1, 0))
	l.sessions[0].conn.Close() // its session was replaced by one on another connection
	l.sessions[1].conn.Close()
	l.Sleep(margin)
	l.got(l.poll(l.sessions[sessionsMax+1], 1, 0))
	l.got(l.poll(l.sessions[2], 1, 0))
	l.got(l.poll(l.session("more"), 1, 0))
}

// afterMarkers has a fetch of committed records wait behind many aborted batches, until the transaction after them commits.
func afterMarkers(l *line) {
	l.group.set(l.Run, "share.isolation.level", "read_committed")
	for range scenario.Pick(l, 1, 20) {
		l.writeUndecided(l.Run, 1)
	}
	l.decide(l.Run, false)
	first, s := l.end(), l.session("careful")
	l.writeUndecided(l.Run, 3)
	request := s.fetchRequest(s.nextEpoch(), []*queue{l.queue}, nil)
	request.MaxBytes, request.MaxWaitMs = scenario.Pick[int32](l, 1, 1<<20), int32(patientWait.Milliseconds())
	sent := s.conn.Send(request, scenario.Latest)
	l.awaitStart(first)
	committed := l.during(func() { l.decide(l.Run, true) })
	l.inTime("a committed record", l.expect(sent, first, first+2, 1).to, committed)
}
