package replica

import (
	"cmp"
	"math"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// fetchState is how a replica stands in the fetches to its leader.
type fetchState struct {
	fetcher             *fetcher                // nil: it follows nobody
	isDirty             bool                    // the next request may ask something else of it
	inSession           bool                    // the leader knows its row
	isDelayed           bool                    // it is left out for a while
	journalBusy         bool                    // the journal had no room for the last response, so the rest ends when it has
	leavingISR          bool                    // the row says that the replica lacks something; what comes is not for it
	lastSent            protocol.FetchPartition // as it was named last
	leaderHighWatermark record.Offset           // the leader's high watermark, as it was told last; this replica may have less
}

// delayedPartition is a partition that is left out until then, since it could not be fetched, or was copied too fast.
type delayedPartition struct {
	partition *Partition
	until     task.Instant
}

func (p *Partition) startFollowing(f *fetcher) {
	p.fetchState = fetchState{fetcher: f}
	p.markFetchDirty()
	f.wake.Raise()
}

// stopFollowing has the fetcher from the partition's leader go on without it: it may be waiting until this log is stable, and nobody else
// would tell it that it need not.
func (p *Partition) stopFollowing() {
	if f := p.fetchState.fetcher; f != nil {
		f.removeFromSession(p)
		p.fetchState = fetchState{}
		f.wake.Raise()
	}
}

// markFetchDirty has the next request look at what it asks of the partition. Call it when anything changed that a row says.
func (p *Partition) markFetchDirty() {
	if f := p.fetchState.fetcher; f != nil && !p.fetchState.isDirty && !p.fetchState.isDelayed {
		p.fetchState.isDirty = true
		f.dirty = append(f.dirty, p)
	}
}

// removeFromSession has the session go on without the partition.
func (f *fetcher) removeFromSession(p *Partition) {
	if p.fetchState.inSession {
		p.fetchState.inSession = false
		f.sessionSize--
		f.forgotten = append(f.forgotten, Key{p.Log.TopicID, p.ID})
	}
}

// delay leaves a partition out until then. The others are fetched meanwhile.
func (f *fetcher) delay(p *Partition, until task.Instant) {
	f.removeFromSession(p)
	p.fetchState.isDelayed = true
	at, _ := slices.BinarySearchFunc(f.delayed, until+1, func(r delayedPartition, t task.Instant) int { return cmp.Compare(r.until, t) })
	f.delayed = slices.Insert(f.delayed, at, delayedPartition{p, until})
}

// resumeDelayed has those partitions asked for again that have rested.
func (f *fetcher) resumeDelayed() {
	for len(f.delayed) > 0 && f.delayed[0].until <= f.manager.env.Loop.Now() {
		p := f.delayed[0].partition
		f.delayed = f.delayed[1:]
		if p.fetchState.fetcher == f && p.fetchState.isDelayed {
			p.fetchState.isDelayed = false
			p.markFetchDirty()
		}
	}
}

// awaitJournalSpace ends the partition's rest early if it only waits for room in the journal.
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
		if p.fetchState.fetcher != f || !p.fetchState.journalBusy {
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

// requestFullFetch has the next request name everything, and begin a session.
func (f *fetcher) requestFullFetch() { f.sessionEpoch = 0 }

// updateSession takes over what an answer says of the session, and says whether the request was served.
func (f *fetcher) updateSession(response *protocol.FetchResponse) bool {
	switch {
	case response.ErrorCode != protocol.ErrNone:
		began := f.sessionEpoch == 0
		f.sessionID, f.sessionEpoch = 0, 0
		return !began // one that the leader does not know any more begins anew at once
	case response.SessionId == 0: // there is no room for one
		f.sessionID, f.sessionEpoch = 0, 0
	case f.sessionEpoch == 1<<31-1:
		f.sessionEpoch = 1
	default:
		f.sessionID = response.SessionId
		f.sessionEpoch++
	}
	return true
}

// buildRequest returns what to ask, unless something is not stable yet: a follower asks at its stable end (rule S2), and says where its log
// starts, so it does not ask while a commit with either is still under way.
func (f *fetcher) buildRequest() (request *protocol.FetchRequest, durable bool) {
	if f.sessionEpoch == 0 {
		f.resetSession()
	}
	for _, p := range f.dirty {
		if p.fetchState.fetcher != f || !p.fetchState.isDirty {
			continue
		}
		p.resetIfCorrupt()
		if p.fetchOffset() < p.Log.End() || p.Log.DurableStart() < p.Log.Start() {
			return nil, false
		}
	}
	request, f.requestsISRLeave = f.newRequest(), false
	if isComplete := f.addSessionChanges(request); !isComplete || f.awaitsJournalSpace {
		request.MaxWaitMs = min(request.MaxWaitMs, shortFetchWaitMs)
	}
	return request, true
}

// shortFetchWaitMs bounds how long the leader parks a fetch while other partitions wait for the next one.
const shortFetchWaitMs = 20

// addSessionChanges adds as many changes of the session as fit into one request (rule T7), and reports whether
// all did. The others are first in the next request. Without a session the partitions take turns.
func (f *fetcher) addSessionChanges(request *protocol.FetchRequest) (isComplete bool) {
	const rowMax = 2 // elements: a topic and a partition
	room := wire.ElementsMax(f.manager.env.Limits, protocol.KeyFetch, f.manager.options.FrameBytesMax)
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

// resetSession has everything named again.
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
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(o.FetchWaitMax.Milliseconds()), 1, int32(o.FetchBytesMax)
	request.SessionId, request.SessionEpoch = f.sessionID, f.sessionEpoch
	return request
}

// addPartition adds the partition's row to the request, unless the leader knows it, and returns how many elements it added.
func (f *fetcher) addPartition(request *protocol.FetchRequest, p *Partition) (elements int) {
	row := protocol.NewFetchPartition()
	row.Partition, row.CurrentLeaderEpoch, row.FetchOffset = p.ID, int32(p.epoch), int64(p.fetchOffset())
	row.LastFetchedEpoch, row.LogStartOffset = int32(p.Log.Epochs().Latest()), int64(p.Log.DurableStart())
	row.PartitionMaxBytes, row.HighWatermark = p.maxFetchBytes(), int64(p.highWatermark)
	if p.fetchState.leavingISR = p.wantsToLeaveISR(); p.fetchState.leavingISR {
		row.FetchOffset = int64(p.highWatermark - 1)
		f.requestsISRLeave = true
		p.markFetchDirty() // it stays so until this replica is out of sync
	}
	if p.fetchState.leavingISR || p.diskFull { // one batch is enough to see whether that is over
		row.PartitionMaxBytes = 1
	}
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
