package replica

import (
	"cmp"
	"math"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// fetchState is a follower replica's state in its fetcher's session.
type fetchState struct {
	fetcher   *fetcher // nil unless the replica is a follower
	isDirty   bool     // the partition's fetch parameters may have changed
	inSession bool     // the leader's session contains it
	isDelayed bool     // the partition is temporarily excluded from fetches
	catchUp   catchUpState
	// the journal was full for the last response; the delay ends when it has space
	journalBusy bool
	// the replica fetches below the high watermark to leave the ISR, and ignores the response
	leavingISR          bool
	leaderCleanup       cleanupReport
	lastSent            protocol.FetchPartition
	leaderHighWatermark record.Offset // as last received; may exceed this replica's log end
	bootstrap           *Bootstrap    // set while the log ends below the leader's local start offset

	matchesLeader    bool          // the last response showed that the log is a prefix of the leader's
	leaderEpochStart record.Offset // from that response, or -1

	copy              logCopy
	comparedOn        int         // the fetcher's connection on which the content has matched, or 0
	comparison        *comparison // nil unless batches must be read for that
	failedComparisons int
	transactionSearch *comparison // see mayResumeCopy
	searchedAtPurges  int64       // the leader's count of purges before that search
}

// delayedPartition is a partition that is not fetched until the given time, because of an error or
// throttling.
type delayedPartition struct {
	partition *Partition
	until     task.Instant
}

func (p *Partition) startFollowing(f *fetcher) {
	p.fetchState, f.lastAddition = fetchState{fetcher: f}, f.manager.env.Loop.Now()
	p.markFetchDirty()
	f.abandonStaleFetch()
	f.wake.Raise()
}

// stopFollowing removes the partition from its fetcher. It also wakes the fetcher, which may be
// waiting for this log to become durable.
func (p *Partition) stopFollowing() {
	if f := p.fetchState.fetcher; f != nil {
		f.removeFromSession(p)
		p.fetchState = fetchState{}
		f.wake.Raise()
	}
}

// markFetchDirty makes the next request recompute the partition's fetch parameters. Call it
// whenever one of them may have changed.
func (p *Partition) markFetchDirty() {
	if f := p.fetchState.fetcher; f != nil && !p.fetchState.isDirty && !p.fetchState.isDelayed {
		p.fetchState.isDirty = true
		f.dirty = append(f.dirty, p)
	}
}

// removeFromSession removes the partition from the fetch session.
func (f *fetcher) removeFromSession(p *Partition) {
	if p.fetchState.inSession {
		p.fetchState.inSession = false
		f.sessionSize--
		f.forgotten = append(f.forgotten, Key{p.Log.TopicID, p.ID})
	}
}

// suspend excludes a partition from fetches, until a later delay ends. A change that arrived during
// the last fetch must not return it to the session meanwhile, because further changes would be ignored.
func (f *fetcher) suspend(p *Partition) {
	f.removeFromSession(p)
	p.fetchState.isDelayed, p.fetchState.isDirty = true, false
}

// delay excludes a partition from fetches until the given time. Other partitions are unaffected.
func (f *fetcher) delay(p *Partition, until task.Instant) {
	f.suspend(p)
	at, _ := slices.BinarySearchFunc(f.delayed, until+1, func(r delayedPartition, t task.Instant) int { return cmp.Compare(r.until, t) })
	f.delayed = slices.Insert(f.delayed, at, delayedPartition{p, until})
}

// resumeDelayed resumes the partitions whose delay has expired.
func (f *fetcher) resumeDelayed() {
	for len(f.delayed) > 0 && f.delayed[0].until <= f.manager.env.Loop.Now() {
		p := f.delayed[0].partition
		f.delayed = f.delayed[1:]
		if p.fetchState.fetcher == f && p.fetchState.isDelayed && !p.fetchState.catchUp.isSuspended() {
			p.fetchState.isDelayed = false
			p.markFetchDirty()
		}
	}
}

// awaitJournalSpace ends the partition's delay early if it is only waiting for journal space.
func (f *fetcher) awaitJournalSpace(p *Partition) {
	if p.fetchState.journalBusy && !f.awaitsJournalSpace {
		f.awaitsJournalSpace = true
		p.AwaitJournalSpace(f.onJournalSpace)
	}
}

func (f *fetcher) onJournalSpace() {
	f.awaitsJournalSpace = false
	f.delayed = slices.DeleteFunc(f.delayed, func(r delayedPartition) bool {
		p := r.partition
		if p.fetchState.fetcher != f || !p.fetchState.journalBusy || p.fetchState.catchUp.isSuspended() {
			return false
		}
		p.fetchState.isDelayed = false
		p.markFetchDirty()
		return true
	})
	f.wake.Raise()
}

func (f *fetcher) nextResume() task.Instant {
	if len(f.delayed) == 0 {
		return task.Never
	}
	return f.delayed[0].until
}

// requestFullFetch makes the next request a full fetch that creates a new session.
func (f *fetcher) requestFullFetch() { f.sessionEpoch = 0 }

// updateSession updates the session ID and epoch from a response. It returns false if the fetcher
// should back off.
func (f *fetcher) updateSession(response *protocol.FetchResponse) bool {
	switch {
	case response.ErrorCode != protocol.ErrNone:
		began := f.sessionEpoch == 0
		f.sessionID, f.sessionEpoch = 0, 0
		return !began // an evicted session is recreated immediately
	case response.SessionId == 0: // the leader's session cache is full
		f.sessionID, f.sessionEpoch = 0, 0
	case f.sessionEpoch == 1<<31-1:
		f.sessionEpoch = 1
	default:
		f.sessionID = response.SessionId
		f.sessionEpoch++
	}
	return true
}

// buildRequest returns the next request, or false while a log's offsets or caught-up epoch are not
// durable yet. A follower reports only durable offsets (rule S2).
func (f *fetcher) buildRequest() (request *protocol.FetchRequest, durable bool) {
	if f.sessionEpoch == 0 {
		f.resetSession()
	}
	for _, p := range f.dirty {
		if p.fetchState.fetcher != f || !p.fetchState.isDirty {
			continue
		}
		p.clearForBootstrap()
		if p.fetchOffset() < p.Log.End() || p.Log.DurableStart() < p.Log.Start() {
			return nil, false
		}
		if p.Log.DurableEnd() == p.Log.End() && p.isStoringEpoch() {
			return nil, false
		}
	}
	request, f.requestsISRLeave = f.newRequest(), false
	isComplete := f.addSessionChanges(request)
	if !isComplete || f.awaitsJournalSpace || f.settingAside+f.comparers() > 0 || !f.catchUp.isEmpty() {
		request.MaxWaitMs = min(request.MaxWaitMs, shortFetchWaitMs)
	}
	request.MaxWaitMs = f.throttledFetchWaitMs(request.MaxWaitMs)
	return request, true
}

// shortFetchWaitMs bounds how long the leader parks a fetch while other partitions wait for the
// next one.
const shortFetchWaitMs = 20

// addSessionChanges adds as many changes of the session as fit into one request (rule T7), and
// reports whether all did. The others are first in the next request. Without a session the
// partitions take turns.
func (f *fetcher) addSessionChanges(request *protocol.FetchRequest) (isComplete bool) {
	const rowMax = 2 // elements: a topic and a partition
	room := wire.ElementsMax(f.manager.env.Knobs, protocol.KeyFetch, f.manager.options.FrameBytesMax)
	if mutant.On(mutant.FetchUnsplit) {
		room = math.MaxInt
	}
	reserved := min(rowMax*len(f.forgotten), room/2) // for forgotten partitions
	touched := f.dirty
	f.dirty = nil
	for ; len(touched) > 0 && room-reserved >= rowMax; touched = touched[1:] {
		if p := touched[0]; p.fetchState.fetcher == f && p.fetchState.isDirty {
			p.fetchState.isDirty = false
			room -= f.addPartition(request, p)
		}
	}
	f.dirty = append(touched, f.dirty...)
	for ; len(f.forgotten) > 0 && room >= rowMax; f.forgotten = f.forgotten[1:] {
		key := f.forgotten[0]
		if p := f.manager.partitions[key]; p == nil || p.fetchState.fetcher != f || !p.fetchState.inSession {
			request.ForgottenTopicsData = append(request.ForgottenTopicsData, protocol.FetchForgottenTopic{
				TopicId: key.Topic, Partitions: []int32{key.Partition},
			})
			room -= rowMax
		}
	}
	return len(touched)+len(f.forgotten) == 0
}

// resetSession marks all partitions for inclusion in a full fetch.
func (f *fetcher) resetSession() {
	f.sessionSize, f.forgotten = 0, nil
	for _, p := range f.manager.byNumber.All {
		if p.fetchState.fetcher == f {
			p.fetchState.inSession = false
			p.markFetchDirty()
		}
	}
}

func (p *Partition) fetchOffset() record.Offset {
	if mutant.On(mutant.FollowerReportsWrittenEnd) {
		return p.Log.End()
	}
	return p.Log.DurableEnd()
}

func (f *fetcher) newRequest() *protocol.FetchRequest {
	o := &f.manager.options
	request := protocol.NewFetchRequest()
	request.ReplicaState = protocol.FetchReplicaState{ReplicaId: f.manager.self, ReplicaEpoch: -1}
	if o.BrokerEpochOf != nil {
		request.ReplicaState.ReplicaEpoch = o.BrokerEpochOf(f.manager.self)
	}
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(f.manager.fetchWait().Milliseconds()), 1, int32(o.FetchBytesMax)
	request.WallClockMs = int64(f.manager.env.Clock.Wall())
	request.FullStateKinds = o.Budget.FullKinds()
	request.SessionId, request.SessionEpoch = f.sessionID, f.sessionEpoch
	return request
}

// addPartition adds the partition to the request unless the session already has the same
// parameters, and returns the number of array elements added.
func (f *fetcher) addPartition(request *protocol.FetchRequest, p *Partition) (elements int) {
	row := protocol.NewFetchPartition()
	row.Partition, row.CurrentLeaderEpoch, row.FetchOffset = p.ID, int32(p.epoch), int64(p.fetchOffset())
	assert.AtMost(row.FetchOffset, int64(p.Log.DurableEnd()), p.Log.Name, "a fetch acknowledges only durable records")
	row.LastFetchedEpoch, row.LogStartOffset = int32(p.Log.Epochs().Latest()), int64(p.Log.DurableStart())
	row.PartitionMaxBytes, row.HighWatermark = p.maxFetchBytes(), int64(p.highWatermark)
	row.NeedsEpochStart = !p.hasStoredEpoch() || p.needsComparison()
	row.NeedsCompleteLog = p.fetchState.copy.needsCompleteLog && !p.isBlank()
	row.CleanEnd = p.cleanEndToConfirm()
	if p.fetchState.leavingISR = p.wantsToLeaveISR(); p.fetchState.leavingISR {
		row.FetchOffset = int64(p.highWatermark - 1)
		f.requestsISRLeave = true
		p.markFetchDirty() // repeat until this replica is out of the ISR
	}
	if p.fetchState.leavingISR || p.diskFull { // one batch is enough to see whether the condition persists
		row.PartitionMaxBytes = 1
	}
	row.Cleanup = protocol.FetchFollowerCleanup(p.Log.Config().CleanupLimits())
	row.StartBySize = p.reportedStartBySize()
	if p.fetchState.inSession && row == p.fetchState.lastSent {
		return 0
	}
	if !p.fetchState.inSession {
		p.fetchState.inSession = true
		f.sessionSize++
	}
	p.fetchState.lastSent = row
	if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicId != p.Log.TopicID {
		request.Topics = append(request.Topics, protocol.FetchTopic{TopicId: p.Log.TopicID})
		elements++
	}
	topic := &request.Topics[len(request.Topics)-1]
	topic.Partitions = append(topic.Partitions, row)
	return elements + 1
}
