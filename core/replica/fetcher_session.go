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

// following is how a replica stands in the fetches to its leader.
type following struct {
	by        *fetcher                // nil: it follows nobody
	isTouched bool                    // the next request may ask something else of it
	isNamed   bool                    // the leader knows its row
	isResting bool                    // it is left out for a while
	isBusy    bool                    // the journal had no room for the last response, so the rest ends when it has
	leaves    bool                    // the row says that the replica lacks something; what comes is not for it
	row       protocol.FetchPartition // as it was named last
	committed record.Offset           // the leader's high watermark, as it was told last; this replica may have less
}

// rest is a partition that is left out until then, since it could not be fetched, or was copied too fast.
type rest struct {
	partition *Partition
	until     task.Instant
}

func (p *Partition) follow(f *fetcher) {
	p.following = following{by: f}
	p.touch()
	f.wake.Raise()
}

// stopFollowing has the fetcher from the partition's leader go on without it: it may be waiting until this log is stable, and nobody else
// would tell it that it need not.
func (p *Partition) stopFollowing() {
	if f := p.following.by; f != nil {
		f.leaveOut(p)
		p.following = following{}
		f.wake.Raise()
	}
}

// touch has the next request look at what it asks of the partition. Call it when anything changed that a row says.
func (p *Partition) touch() {
	if f := p.following.by; f != nil && !p.following.isTouched && !p.following.isResting {
		p.following.isTouched = true
		f.touched = append(f.touched, p)
	}
}

// leaveOut has the session go on without the partition.
func (f *fetcher) leaveOut(p *Partition) {
	if p.following.isNamed {
		p.following.isNamed = false
		f.named--
		f.left = append(f.left, Key{p.Log.TopicID, p.ID})
	}
}

// rest leaves a partition out until then. The others are fetched meanwhile.
func (f *fetcher) rest(p *Partition, until task.Instant) {
	f.leaveOut(p)
	p.following.isResting = true
	at, _ := slices.BinarySearchFunc(f.resting, until+1, func(r rest, t task.Instant) int { return cmp.Compare(r.until, t) })
	f.resting = slices.Insert(f.resting, at, rest{p, until})
}

// endRests has those partitions asked for again that have rested.
func (f *fetcher) endRests() {
	for len(f.resting) > 0 && f.resting[0].until <= f.manager.env.Loop.Now() {
		p := f.resting[0].partition
		f.resting = f.resting[1:]
		if p.following.by == f && p.following.isResting {
			p.following.isResting = false
			p.touch()
		}
	}
}

// awaitRoomFor ends the partition's rest early if it only waits for room in the journal.
func (f *fetcher) awaitRoomFor(p *Partition) {
	if p.following.isBusy && !f.awaitsRoom {
		f.awaitsRoom = true
		p.AwaitRoom(f.roomMayExist)
	}
}

func (f *fetcher) roomMayExist() {
	f.awaitsRoom = false
	f.resting = slices.DeleteFunc(f.resting, func(r rest) bool {
		p := r.partition
		if p.following.by != f || !p.following.isBusy {
			return false
		}
		p.following.isResting = false
		p.touch()
		return true
	})
	f.wake.Raise()
}

func (f *fetcher) nextRestEnds() task.Instant {
	if len(f.resting) == 0 {
		return task.Never
	}
	return f.resting[0].until
}

// begin has the next request name everything, and begin a session.
func (f *fetcher) begin() { f.epoch = 0 }

// goOn takes over what an answer says of the session, and says whether the request was served.
func (f *fetcher) goOn(response *protocol.FetchResponse) bool {
	switch {
	case response.ErrorCode != protocol.ErrNone:
		began := f.epoch == 0
		f.session, f.epoch = 0, 0
		return !began // one that the leader does not know any more begins anew at once
	case response.SessionId == 0: // there is no room for one
		f.session, f.epoch = 0, 0
	case f.epoch == 1<<31-1:
		f.epoch = 1
	default:
		f.session = response.SessionId
		f.epoch++
	}
	return true
}

// request returns what to ask, unless something is not stable yet: a follower asks at its stable end (rule S2), and says where its log
// starts, so it does not ask while a commit with either is still under way.
func (f *fetcher) request() (request *protocol.FetchRequest, stable bool) {
	if f.epoch == 0 {
		f.forgetSession()
	}
	for _, p := range f.touched {
		if p.following.by != f || !p.following.isTouched {
			continue
		}
		p.mend()
		if p.fetchOffset() < p.Log.End() || p.Log.StableStart() < p.Log.Start() {
			return nil, false
		}
	}
	request, f.leaving = f.newRequest(), false
	if isComplete := f.fill(request); !isComplete || f.awaitsRoom {
		request.MaxWaitMs = min(request.MaxWaitMs, shortFetchWaitMs)
	}
	return request, true
}

// shortFetchWaitMs bounds how long the leader parks a fetch while other partitions wait for the next one.
const shortFetchWaitMs = 20

// fill adds as many changes of the session as fit into one request (rule T7), and reports whether
// all did. The others are first in the next request. Without a session the partitions take turns.
func (f *fetcher) fill(request *protocol.FetchRequest) (isComplete bool) {
	const rowMax = 2 // elements: a topic and a partition
	room := wire.ElementsMax(f.manager.env.Limits, protocol.KeyFetch, f.manager.options.FrameBytesMax)
	if mutant.On(mutant.FetchUnsplit) {
		room = math.MaxInt
	}
	reserved := min(rowMax*len(f.left), room/2) // for forgotten partitions
	touched := f.touched
	f.touched = nil
	for ; len(touched) > 0 && room-reserved >= rowMax; touched = touched[1:] {
		if p := touched[0]; p.following.by == f && p.following.isTouched {
			p.following.isTouched = false
			room -= f.name(request, p)
		}
	}
	f.touched = append(touched, f.touched...)
	for ; len(f.left) > 0 && room >= rowMax; f.left = f.left[1:] {
		key := f.left[0]
		if p := f.manager.partitions[key]; p == nil || p.following.by != f || !p.following.isNamed {
			request.ForgottenTopicsData = append(request.ForgottenTopicsData, protocol.FetchForgottenTopic{
				TopicId: key.Topic, Partitions: []int32{key.Partition},
			})
			room -= rowMax
		}
	}
	return len(touched)+len(f.left) == 0
}

// forgetSession has everything named again.
func (f *fetcher) forgetSession() {
	f.named, f.left = 0, nil
	for _, p := range f.manager.byNumber.All {
		if p.following.by == f {
			p.following.isNamed = false
			p.touch()
		}
	}
}

func (p *Partition) fetchOffset() record.Offset {
	if mutant.On(mutant.FollowerReportsWrittenEnd) {
		return p.Log.End()
	}
	return p.Log.StableEnd()
}

func (f *fetcher) newRequest() *protocol.FetchRequest {
	o := &f.manager.options
	request := protocol.NewFetchRequest()
	request.ReplicaState = protocol.FetchReplicaState{ReplicaId: f.manager.self, ReplicaEpoch: -1}
	if o.BrokerEpochOf != nil {
		request.ReplicaState.ReplicaEpoch = o.BrokerEpochOf(f.manager.self)
	}
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(o.FetchWaitMax.Milliseconds()), 1, int32(o.FetchBytesMax)
	request.SessionId, request.SessionEpoch = f.session, f.epoch
	return request
}

// name adds the partition's row to the request, unless the leader knows it, and returns how many elements it added.
func (f *fetcher) name(request *protocol.FetchRequest, p *Partition) (elements int) {
	row := protocol.NewFetchPartition()
	row.Partition, row.CurrentLeaderEpoch, row.FetchOffset = p.ID, int32(p.epoch), int64(p.fetchOffset())
	row.LastFetchedEpoch, row.LogStartOffset = int32(p.Log.Epochs().Latest()), int64(p.Log.StableStart())
	row.PartitionMaxBytes, row.HighWatermark = p.copiedAtOnce(), int64(p.highWater)
	if p.following.leaves = p.asksToLeave(); p.following.leaves {
		row.FetchOffset = int64(p.highWater - 1)
		f.leaving = true
		p.touch() // it stays so until this replica is out of sync
	}
	if p.following.leaves || p.lacksRoom { // one batch is enough to see whether that is over
		row.PartitionMaxBytes = 1
	}
	if p.following.isNamed && row == p.following.row {
		return 0
	}
	if !p.following.isNamed {
		p.following.isNamed = true
		f.named++
	}
	p.following.row = row
	if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicId != p.Log.TopicID {
		request.Topics = append(request.Topics, protocol.FetchTopic{TopicId: p.Log.TopicID})
		elements++
	}
	topic := &request.Topics[len(request.Topics)-1]
	topic.Partitions = append(topic.Partitions, row)
	return elements + 1
}
