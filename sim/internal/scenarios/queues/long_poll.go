package queues

// The test cases in this file cover long-polling fetches. Each has its own group and topic.

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

const maxSessions = 4

func longPollSetup(d *scenario.Draws) scenario.Setup {
	return withLockBounds(scenario.Setup{Brokers: 1, NoBuggify: true}).With("group.share.max.share.sessions", strconv.Itoa(maxSessions), "log.cleaner.backoff.ms", "100",
		"share.retry.backoff.ms", scenario.Pick(d, "0", "700"), "share.retry.backoff.max.ms", "2000")
}

func longPolls(r *scenario.Run) {
	testCases := []func(*fixture){redelivery, redelivery, lockLimitFreed, batchSplitAmongFetches, minBytes, partitionFairness, brokerStall, sessionLimit, afterMarkers, compactedLog}
	for i, testCase := range scenario.Shuffled(r, testCases)[:7] {
		name := fmt.Sprint("line", i)
		l := newFixture(r, name, createTopic(r, name, 1)[0])
		testCase(l)
		l.closeSessions()
	}
}

// redelivery releases a record repeatedly, in every possible way. A waiting fetch must receive it
// when its backoff ends.
func redelivery(l *fixture) {
	l.group.setLockDuration(l.Run, randomDuration(l.Run, 1000, 3000))
	l.write(l.Run, 1, 0)
	has := l.newSession("first")
	got := l.fetchRange(has, 0, 0, 1)
	for count := int16(1); count < l.group.deliveryLimit; count++ {
		next := l.newSession(fmt.Sprint("next", count))
		sent := l.poll(next, 5, longWait)
		l.Sleep(randomDuration(l.Run, 50, 400))
		back := l.releaseRandomly(has, got)
		l.expect(sent, 0, 0, count+1)
		due := back.after(min(l.group.retryBackoff<<(count-1), l.group.maxRetryBackoff))
		l.expectWithin("redelivered record", sent.Ended, due)
		has.conn.Close()
		has, got = next, window{due.from, sent.Ended}
	}
}

// releaseRandomly releases the first record in a random way, and returns when that happens.
func (l *fixture) releaseRandomly(s *session, got window) window {
	way := l.Below(5)
	l.Step("release the record by method %d", way)
	switch way {
	case 0:
		return l.acknowledgeRange(s, 0, 0, release)
	case 1:
		return l.acknowledgeRange(s, 0, 0, renew).after(l.group.lockDuration)
	case 2:
		return l.timed(s.conn.Close)
	case 3:
		request := s.fetchRequest(s.nextEpoch(), nil, nil)
		request.ForgottenTopicsData = []protocol.ShareFetchForgottenTopic{{TopicId: l.id, Partitions: []int32{l.index}}}
		l.deliveries(s.conn.Send(request, scenario.Latest)) // forgetting the partition does not release the lock
	}
	return got.after(l.group.lockDuration)
}

// lockLimitFreed makes a group reach its record lock limit. A waiting fetch receives as many
// records as are completed, and a released record without its backoff.
func lockLimitFreed(l *fixture) {
	limit, done := int64(l.Between(100, 104)), int64(l.Between(1, 5))
	l.group.setMaxRecordLocks(l.Run, int(limit))
	l.write(l.Run, 120, 0)
	has, next := l.newSession("has"), l.newSession("next")
	l.expect(l.poll(has, 200, longWait), 0, limit-1, 1)
	sent := l.poll(next, 200, longWait)
	l.Sleep(responseTime)
	room := l.acknowledgeRange(has, 10, 9+done, scenario.Pick(l, accept, reject, gap))
	l.expectWithin("record after the lock limit was freed", l.expect(sent, limit, limit+done-1, 1).to, room)
	back := l.acknowledgeRange(has, 3, 3, release)
	l.expectWithin("only deliverable record", l.fetchRange(next, 3, 3, 2).to, back)
}

// batchSplitAmongFetches makes several fetches wait for one batch. Each receives its share
// immediately.
func batchSplitAmongFetches(l *fixture) {
	var all []*scenario.Sent
	for i := range l.Between(2, maxSessions) {
		all = append(all, l.poll(l.newSession(fmt.Sprint("one", i)), 100, longWait))
	}
	l.Sleep(maxWakeDelay)
	count := l.Between(len(all), 20)
	written := l.timed(func() { l.write(l.Run, count, 0) })
	var offsets []int64
	for _, sent := range all {
		got := l.deliveries(sent)
		if l.expectWithin("share of a batch", sent.Ended, written); len(got) < count/len(all) || len(got) > (count+len(all)-1)/len(all) {
			l.Wrong("one of %d waiting members got %d of %d records", len(all), len(got), count)
		}
		for _, d := range got {
			offsets = append(offsets, d.Offset)
		}
	}
	slices.Sort(offsets)
	scenario.Same(l.Run, "offsets of all members", offsets, l.unfinished())
}

// minBytes sends a fetch with MinBytes. A large enough batch completes it immediately, and a
// smaller one does not.
func minBytes(l *fixture) {
	s, wait := l.newSession("greedy"), randomDuration(l.Run, 1000, 3000)
	request := s.fetchRequest(s.nextEpoch(), []*sharePartition{l.sharePartition}, nil)
	request.MinBytes, request.MaxWaitMs = 400, int32(wait.Milliseconds())
	sent := s.conn.Send(request, scenario.Latest)
	due := window{sent.At, sent.At}.after(wait)
	if l.Sleep(maxWakeDelay); l.OneIn(2) {
		due = l.timed(func() { l.write(l.Run, 150, 0) })
	} else {
		l.write(l.Run, 1, 0)
	}
	l.expectWithin("fetch with MinBytes", l.expect(sent, 0, l.end()-1, 1).to, due)
}

// partitionFairness fetches single records from several partitions. No partition may starve until
// the others are empty.
func partitionFairness(l *fixture) {
	count := l.Between(2, 4)
	l.GrowTopic(l.topic, int32(count))
	joinGroup(l.Run, l.group.name, []string{l.topic}, count)()
	var unserved []*sharePartition
	for i := range int32(count) {
		unserved = append(unserved, &sharePartition{partition: &partition{topic: l.topic, id: l.id, index: i}})
		unserved[i].write(l.Run, 30, 0)
	}
	s := l.newSession("fair")
	for range 3 * count {
		request := s.fetchRequest(s.nextEpoch(), unserved, nil)
		request.MaxRecords, request.MaxWaitMs = 1, int32(longWait.Milliseconds())
		response := scenario.Call[*protocol.ShareFetchResponse](s.conn, request, scenario.Latest)
		unserved = slices.DeleteFunc(unserved, func(q *sharePartition) bool {
			return rowOf(response, q) != nil && len(rowOf(response, q).AcquiredRecords) > 0
		})
		l.Sleep(responseTime)
	}
	scenario.Same(l.Run, "number of starved partitions", len(unserved), 0)
}

// brokerStall pauses the broker past the deadlines of two locks. It could not receive
// acknowledgements, so the time after the first deadline does not count, and the second lock must
// still be held.
func brokerStall(l *fixture) {
	l.group.setLockDuration(l.Run, time.Second)
	l.write(l.Run, 2, 0)
	s, pause := l.newSession("slow"), randomDuration(l.Run, 2500, 4000)
	l.fetchRange(s, 0, 0, 1)
	l.Sleep(2 * maxWakeDelay)
	l.fetchRange(s, 1, 1, 1)
	l.Step("pause the broker for %v", pause)
	l.Freeze(s.conn.Broker)
	l.Sleep(pause)
	l.Thaw(s.conn.Broker)
	l.Sleep(maxWakeDelay)
	l.acknowledgeRange(s, 1, 1, accept)
	l.fetchRange(l.newSession("next"), 0, 0, 2)
}

// sessionLimit opens the maximum number of sessions. Only closing or replacing one frees a slot.
func sessionLimit(l *fixture) {
	for i := range maxSessions {
		l.deliveries(l.poll(l.newSession(fmt.Sprint("one", i)), 1, 0))
	}
	l.Expect(scenario.Await[*protocol.ShareFetchResponse](l.poll(l.newSession("more"), 1, 0)), protocol.ErrShareSessionLimitReached)
	l.deliveries(l.poll(l.newSession("one0"), 1, 0))
	l.sessions[0].conn.Close() // this connection's session was replaced by one on another connection
	l.sessions[1].conn.Close()
	l.Sleep(responseTime)
	l.deliveries(l.poll(l.sessions[maxSessions+1], 1, 0))
	l.deliveries(l.poll(l.sessions[2], 1, 0))
	l.deliveries(l.poll(l.newSession("more"), 1, 0))
}

// afterMarkers makes a read_committed fetch wait behind many aborted batches, until the next
// transaction commits.
func afterMarkers(l *fixture) {
	l.group.setConfig(l.Run, "share.isolation.level", "read_committed")
	for range scenario.Pick(l, 1, 20) {
		l.writeTransactional(l.Run, 1)
	}
	l.endTransaction(l.Run, false)
	first, s := l.end(), l.newSession("careful")
	l.writeTransactional(l.Run, 3)
	request := s.fetchRequest(s.nextEpoch(), []*sharePartition{l.sharePartition}, nil)
	request.MaxBytes, request.MaxWaitMs = scenario.Pick[int32](l, 1, 1<<20), int32(longWait.Milliseconds())
	sent := s.conn.Send(request, scenario.Latest)
	l.awaitStart(first)
	committed := l.timed(func() { l.endTransaction(l.Run, true) })
	l.expectWithin("committed record", l.expect(sent, first, first+2, 1).to, committed)
}
