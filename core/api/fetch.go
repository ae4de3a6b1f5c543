package api

import (
	"errors"
	"math"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// fetch sends batches to consumers and followers, waiting for enough of them.
//
// Key 1, versions 4–18 (flexible from 12).
//
//   - A consumer sees what is below the high watermark and stable here (rule S4); a follower everything (rule S5).
//   - A consumer of committed records sees what is below the last stable offset, and is told which transactions there were aborted.
//   - A follower's fetch offset is its stable end (rule S2); a diverging epoch is answered without records (KIP-595).
//   - From version 18 a follower says which high watermark it knows, and is answered when there is a newer one (KIP-1166).
//   - Who asks a broker that does not lead is told who does, and from version 16 where that is (KIP-951).
//   - From version 7 a fetch may belong to a session, and then names only what has changed (KIP-227, see fetchContext). Where
//     there is no room for one, session id 0 says so.
//   - A consumer that had more than its quota allows gets an answer without partitions, which says how long it should wait (KIP-219).
//   - From version 11 a consumer names its rack, and may be sent to a follower there (KIP-392, see nearest.go).
func (h *Handlers) fetch(t *task.Task, r *wire.Request, m *protocol.FetchRequest) {
	f := &fetch{handlers: h, request: r, message: m, replica: m.ReplicaState.ReplicaId, inTurns: t != nil, most: math.MaxInt}
	if r.Header.RequestApiVersion < 15 {
		f.replica = m.ReplicaId
	}
	fails := h.options.Faults != nil && !f.isFollower() && h.options.Faults.Any()
	if fails && m.SessionEpoch > sessionEpochFirst {
		h.refuseSession(r, protocol.ErrFetchSessionIdNotFound) // the client begins anew, and names all partitions
		return
	}
	var err error
	if f.context, err = h.sessions.enter(t, m, r.Header.RequestApiVersion, f.replica, r.Connection().Principal()); err != nil {
		h.refuseSession(r, err)
		return
	}
	f.context.begin = f.context.begin && !fails
	if f.context.incremental {
		f.context.session.fetch = f
	}
	f.deadline = h.env.Loop.Now().Add(time.Duration(m.MaxWaitMs) * time.Millisecond)
	f.lookIn(t)
}

// refuseSession has the client begin a new session.
func (h *Handlers) refuseSession(r *wire.Request, err error) {
	h.env.Probe.Sometimes(env.MarkFetchFailed)
	answer := &protocol.FetchResponse{}
	answer.ErrorCode, _ = codeOf(err)
	r.Answer(answer, nil)
}

// fetch is one request until it is answered.
type fetch struct {
	handlers *Handlers
	request  *wire.Request
	message  *protocol.FetchRequest // with those partitions of its session that are due
	context  *fetchContext
	replica  int32 // of a follower; -1 for a consumer
	deadline task.Instant
	watcher  *replica.Watcher
	timer    *task.Timer
	loading  int // loads on their way: until they are done nothing else makes it look
	broken   []brokenRead
	row      *sessionPartition // that is being read, in a session
	most     int               // bytes of records that the client's quota leaves it
	crowded  bool              // it waits until clients have read more of their answers
	inTurns  bool              // it has very many partitions
	looking  bool              // in turns
	missed   bool              // something moved meanwhile

	response protocol.FetchResponse
	slices   []*storage.Slice
	bytes    int
	urgent   bool // there is something to say besides records
	cold     []coldRead
}

// brokenRead is a load that failed.
type brokenRead struct {
	partition *replica.Partition
	err       error
}

// coldRead is the first batch of a partition that is not in memory.
type coldRead struct {
	partition *replica.Partition
	offset    record.Offset
}

// look reads what there is and answers if that is enough; else it parks until something moves, or loads what is cold.
func (f *fetch) look() {
	switch {
	case f.loading > 0 || f.request.Answered():
	case f.looking:
		f.missed = true
	case f.inTurns || f.context.incremental && f.context.session.dueNow() > f.handlers.turns.most:
		f.looking = true
		f.handlers.turns.begin(f.lookIn)
	default:
		f.lookIn(nil)
	}
}

// lookIn does that. With a task it takes turns, and watches each partition from the moment at which it reads it.
func (f *fetch) lookIn(t *task.Task) {
	f.looking, f.missed = t != nil, false
	if f.request.Closed() {
		f.handlers.env.Probe.Sometimes(env.MarkFetchAbandoned)
		f.done(nil)
		return
	}
	if f.crowded || f.request.Crowded(f.roomier) {
		f.crowded, f.looking = true, false
		return
	}
	if !f.isFollower() {
		var wait time.Duration
		if f.most, wait = f.handlers.quotas.mayFetch(f.request); wait > 0 {
			f.throttle(wait)
			return
		}
	}
	switch {
	case f.context.incremental:
		f.message.Topics = f.context.look()
	case t != nil:
		f.watcher = f.newWatcher()
	}
	f.read(t)
	least := min(int(f.message.MinBytes), f.most)
	late := f.handlers.env.Loop.Now() >= f.deadline
	if mutant.On(mutant.ExpiredFetchSpins) {
		late = false
	}
	switch {
	case f.urgent || len(f.cold) == 0 && (late || least <= 0 || len(f.message.Topics) == 0 && !f.context.incremental),
		f.bytes > 0 && f.bytes >= least:
		if late && f.bytes == 0 {
			f.handlers.env.Probe.Sometimes(env.MarkFetchTimedOut)
		}
		f.answer(t)
	case len(f.cold) > 0 && f.bytes == 0:
		f.looking = false
		f.context.stay(&f.response)
		f.load()
	case len(f.cold) > 0: // what is in memory goes now; the rest next time
		f.answer(t)
	default:
		f.context.stay(&f.response)
		f.drop()
		f.park()
	}
}

// read builds the response from what is in memory.
func (f *fetch) read(t *task.Task) {
	f.response.Responses, f.response.NodeEndpoints = make([]protocol.FetchableTopicResponse, len(f.message.Topics)), nil
	f.bytes, f.urgent, f.cold = 0, false, f.cold[:0]
	left, n := min(int(f.message.MaxBytes), f.handlers.options.FetchBytesMax, f.most), 0
	for i := range f.message.Topics {
		topic := &f.message.Topics[i]
		answer := &f.response.Responses[i]
		answer.Topic, answer.TopicId = topic.Topic, topic.TopicId
		answer.Partitions = make([]protocol.FetchPartitionData, len(topic.Partitions))
		for k := range topic.Partitions {
			asked, row := &topic.Partitions[k], &answer.Partitions[k]
			row.Default()
			row.PartitionIndex, row.Records.Bytes = asked.Partition, []byte{}
			row.HighWatermark, row.LastStableOffset, row.LogStartOffset = -1, -1, -1
			if f.context.incremental {
				f.row = f.context.looked[n]
				n++
			}
			if err := f.partition(topic, asked, row, left-f.bytes); err != nil {
				f.handlers.env.Probe.Sometimes(env.MarkFetchFailed)
				row.ErrorCode, _ = codeOf(err)
				f.urgent = true
			}
			f.handlers.turns.handled(t, 1)
		}
	}
}

// partition fills one row.
func (f *fetch) partition(topic *protocol.FetchTopic, asked *protocol.FetchPartition, row *protocol.FetchPartitionData,
	bytesMax int,
) error {
	p, err := f.handlers.find(f.asker(), f.needs(), topic.Topic, topic.TopicId, asked.Partition)
	if err != nil {
		f.nameLeader(topic, row)
		return err
	}
	switch {
	case f.row != nil:
		f.row.watch(p)
	case f.inTurns:
		f.watch(p)
	}
	if err := f.check(p, asked.CurrentLeaderEpoch); err != nil {
		f.nameLeader(topic, row)
		return err
	}
	offset, limit := record.Offset(asked.FetchOffset), p.VisibleEnd()
	if f.isFollower() {
		limit = p.Log.End()
		if err := p.CheckFollower(f.replica, f.message.ReplicaState.ReplicaEpoch); err != nil {
			return err
		}
	} else if f.isCommitted() {
		limit = p.CommittedEnd()
	}
	if mutant.On(mutant.ReadPastHighWatermark) && !f.isFollower() {
		limit = p.Log.StableEnd()
	}
	if mutant.On(mutant.WokenReadsAll) && f.isCommitted() && f.timer != nil {
		limit = p.VisibleEnd()
	}
	if mutant.On(mutant.DivergedFollowerCounted) && f.isFollower() {
		p.FollowerFetched(f.replica, offset, record.Offset(asked.LogStartOffset))
	}
	// Divergence is looked for before the end is: a follower whose log is longer than ours must learn where to cut it.
	diverges, known := false, true
	if offset >= p.Log.Start() {
		diverges, known = f.diverges(p, asked, row)
	}
	if diverges {
		f.urgent = true
		return nil
	}
	if offset < p.Log.Start() || offset > p.Log.End() || !known {
		f.fillEnds(p, row)
		return protocol.ErrOffsetOutOfRange
	}
	if f.isFollower() {
		p.FollowerFetched(f.replica, offset, record.Offset(asked.LogStartOffset))
		if f.row != nil {
			p.FollowerStays(f.context.session.following)
		}
		// Records that are gone are news, so that the follower drops them too and says so. A high watermark is news only if the follower
		// can use it: its own does not pass what it has.
		logStartAdvanced := asked.LogStartOffset >= 0 && asked.LogStartOffset < int64(p.Log.Start())
		watermarkAdvanced := asked.HighWatermark >= 0 && int64(min(p.HighWatermark(), offset)) > asked.HighWatermark
		if mutant.On(mutant.WatermarkWithRecords) {
			watermarkAdvanced = false
		}
		if logStartAdvanced || watermarkAdvanced {
			f.urgent = true
			if f.row != nil {
				f.row.highWatermark = -1 // it was told before it could use it, and is told again
			}
		}
	}
	f.fillEnds(p, row)
	if nearer, has := f.nearest(p, offset); has {
		row.PreferredReadReplica = nearer
		f.urgent = true
		return nil
	}
	if f.row != nil {
		// A follower that is not in sync is looked at with each fetch: others decide when it may be.
		f.row.isSettled = offset >= limit && (!f.isFollower() || p.IsInSync(f.replica))
	}
	return f.records(p, asked, row, offset, limit, min(bytesMax, int(asked.PartitionMaxBytes)))
}

// nameLeader tells the client whom to ask, and where (KIP-951).
func (f *fetch) nameLeader(topic *protocol.FetchTopic, row *protocol.FetchPartitionData) {
	known, err := f.handlers.known(f.request, f.needs(), topic.Topic, topic.TopicId, row.PartitionIndex)
	if err != nil || f.request.Header.RequestApiVersion < 12 {
		return
	}
	row.CurrentLeader = protocol.FetchLeaderIdAndEpoch{LeaderId: known.Leader, LeaderEpoch: known.LeaderEpoch}
	if node, reached := f.handlers.nodeOf(f.request, known.Leader); reached && f.request.Header.RequestApiVersion >= 16 {
		f.response.NodeEndpoints = withNode(f.response.NodeEndpoints, node)
	}
}

func (f *fetch) isFollower() bool { return f.replica >= 0 }

// needs is the right that the fetch needs, at each look. Who says that he is a broker sees what nobody else does.
func (f *fetch) needs() Operation {
	if f.isFollower() {
		return OperationClusterAction
	}
	return OperationRead
}

// asker is whose rights count now.
func (f *fetch) asker() *wire.Request {
	if mutant.On(mutant.AskedAtArrival) && f.timer != nil {
		return nil // everything is allowed to this broker itself
	}
	return f.request
}

// isCommitted says whether the fetch is of a consumer that wants no records of open or aborted transactions.
func (f *fetch) isCommitted() bool {
	return f.message.IsolationLevel == isolationCommitted && !f.isFollower()
}

const isolationCommitted = 1

func (f *fetch) fillEnds(p *replica.Partition, row *protocol.FetchPartitionData) {
	row.HighWatermark, row.LastStableOffset, row.LogStartOffset = int64(p.VisibleEnd()), int64(p.CommittedEnd()), int64(p.Log.Start())
	if f.message.IsolationLevel == isolationCommitted {
		row.AbortedTransactions = []protocol.FetchAbortedTransaction{}
	}
}

// diverges says whether the fetcher's log holds an epoch that ended earlier here, and where (KIP-595). It is not known of an epoch
// that is newer than any here: no records may be added to those of such a history.
func (f *fetch) diverges(p *replica.Partition, asked *protocol.FetchPartition, row *protocol.FetchPartitionData) (diverges, known bool) {
	if asked.LastFetchedEpoch < 0 {
		return false, true
	}
	epoch, end := p.Log.Epochs().EndOf(record.LeaderEpoch(asked.LastFetchedEpoch), p.Log.End())
	if f.isFollower() && asked.LogStartOffset < int64(p.Log.Start()) {
		epoch, end = p.Log.Epochs().EndForFollower(record.LeaderEpoch(asked.LastFetchedEpoch), p.Log.Start(), p.Log.End())
	}
	if epoch == record.LeaderEpoch(asked.LastFetchedEpoch) && int64(end) >= asked.FetchOffset || epoch < 0 {
		return false, epoch >= 0
	}
	row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: int32(epoch), EndOffset: int64(end)}
	row.HighWatermark, row.LastStableOffset = -1, -1
	return true, true
}

// records reads batches into the row.
func (f *fetch) records(p *replica.Partition, asked *protocol.FetchPartition, row *protocol.FetchPartitionData,
	offset, limit record.Offset, bytesMax int,
) error {
	if offset >= limit || bytesMax <= 0 && f.bytes > 0 {
		return nil
	}
	if f.isFollower() {
		most := p.MayCopy(f.replica)
		if most == 0 {
			return nil
		}
		bytesMax = min(bytesMax, most)
	}
	if mutant.On(mutant.BatchSentAgain) && !f.isFollower() && offset > p.Log.Start() {
		offset--
	}
	slice := &storage.Slice{ToSend: true, MergesEmpty: !f.isFollower()}
	err := p.Log.Read(slice, offset, limit, bytesMax, f.bytes == 0)
	if errors.Is(err, storage.ErrNotInMemory) {
		for _, b := range f.broken {
			if mutant.On(mutant.UnreadIsEmpty) && b.partition == p {
				return nil
			}
			if b.partition == p {
				return b.err
			}
		}
		if len(f.cold) < f.handlers.coldReadsMax {
			f.cold = append(f.cold, coldRead{p, offset})
		}
		return nil
	}
	f.slices = append(f.slices, slice)
	if err != nil {
		return err
	}
	// There is more, so this is as much as there will be, whatever the least was that was asked for.
	f.urgent = f.urgent || slice.More && slice.Bytes > 0
	if slice.Bytes > 0 {
		row.Records = protocol.Records{Parts: slice.Parts}
		f.bytes += slice.Bytes
		if f.isCommitted() {
			end := slice.End
			if mutant.On(mutant.AbortedListShort) {
				end = offset + 1
			}
			for _, a := range p.Log.AbortedIn(offset, end) {
				row.AbortedTransactions = append(row.AbortedTransactions, protocol.FetchAbortedTransaction{
					ProducerId: a.Producer, FirstOffset: int64(a.First),
				})
			}
		}
	} else if end := min(p.Log.MissingTo(offset), limit); end > offset && !f.isFollower() {
		// Nothing is left up to the end. Without a batch that says so the client would never come there.
		row.Records.Bytes = record.Empty(offset, end, p.Log.Epochs().At(offset))
		f.bytes += len(row.Records.Bytes)
		f.urgent = true
	}
	return nil
}

// answer sends what was read. The memory stays pinned until it has left. What was not in memory is loaded for the next fetch, which may be as
// urgent as this one.
func (f *fetch) answer(t *task.Task) {
	for _, c := range f.cold {
		c.partition.Log.LoadToSend(c.offset)
	}
	slices := f.slices
	f.slices = nil
	f.context.leave(t, &f.response)
	f.count(t)
	if !f.isFollower() {
		f.handlers.quotas.fetched(f.request, f.bytes)
	}
	release := func() { releaseAll(slices) }
	if len(slices) > 2*f.handlers.turns.most {
		h := f.handlers
		release = func() { h.releaseInTurns(slices) }
	}
	f.done(release)
}

func releaseAll(slices []*storage.Slice) {
	for _, s := range slices {
		s.Release()
	}
}

// releaseInTurns gives up twice as many slices in a step as that reads.
func (h *Handlers) releaseInTurns(slices []*storage.Slice) {
	n := min(len(slices), 2*h.turns.most)
	releaseAll(slices[:n])
	if n < len(slices) {
		h.turns.next(func() { h.releaseInTurns(slices[n:]) })
	}
}

// count counts what leaves.
func (f *fetch) count(t *task.Task) {
	if mutant.On(mutant.SessionsNotCounted) && f.context.incremental {
		return
	}
	for i := range f.response.Responses {
		topic := &f.response.Responses[i]
		for k := range topic.Partitions {
			row := &topic.Partitions[k]
			if n := row.Records.Len(); n > 0 {
				if p, err := f.handlers.find(f.request, f.needs(), topic.Topic, topic.TopicId, row.PartitionIndex); err == nil {
					p.CountFetched(n, f.isFollower())
					if f.isFollower() {
						p.CountCopied(f.replica, n)
					}
				}
				f.handlers.turns.handled(t, 1)
			}
		}
	}
}

func (f *fetch) done(release func()) {
	f.timer.Stop()
	f.watcher.GiveUp()
	if s := f.context.session; s != nil && s.fetch == f {
		s.fetch = nil
	}
	f.request.Answer(&f.response, release)
}

// drop gives up what was read: it was not enough.
func (f *fetch) drop() {
	f.handlers.releaseInTurns(f.slices)
	f.slices = nil
}

// park waits until one of the partitions moves, or the time is up.
func (f *fetch) park() {
	f.looking = false
	if f.missed {
		f.again()
		return
	}
	probe := f.handlers.env.Probe
	probe.Sometimes(env.MarkFetchParked)
	if !f.inTurns && !f.context.incremental { // else it watches since it looked
		f.watcher = f.newWatcher()
		for i := range f.message.Topics {
			topic := &f.message.Topics[i]
			for k := range topic.Partitions {
				if p, err := f.handlers.find(f.request, f.needs(), topic.Topic, topic.TopicId, topic.Partitions[k].Partition); err == nil {
					f.watch(p)
				}
			}
		}
	}
	if mutant.On(mutant.ExpiredFetchSpins) {
		f.timer = nil
	}
	if f.timer == nil {
		f.timer = f.handlers.env.Loop.At(f.deadline, f.again)
		f.request.WhenPressed(f.hurry)
	}
	if probe.Chance(env.SiteFetchSpurious) {
		f.handlers.env.Loop.Later(f.again)
	}
}

func (f *fetch) newWatcher() *replica.Watcher {
	return &replica.Watcher{Notify: func() {
		f.handlers.env.Probe.Sometimes(env.MarkFetchWoken)
		f.again()
	}}
}

// watch has the fetch look again when something moves there.
func (f *fetch) watch(p *replica.Partition) {
	if f.isFollower() {
		p.WatchAppends(f.watcher)
	} else {
		p.Watch(f.watcher)
	}
}

func (f *fetch) again() {
	f.watcher.GiveUp()
	f.look()
}

// wake is again for a fetch of a session, when partitions have become due.
func (f *fetch) wake() {
	f.handlers.env.Probe.Sometimes(env.MarkFetchWoken)
	f.look()
}

// hurry answers with what there is, instead of waiting for more.
func (f *fetch) hurry() {
	f.deadline = f.handlers.env.Loop.Now()
	f.again()
}

// roomier looks again, as there may be room for an answer.
func (f *fetch) roomier() {
	f.crowded = false
	f.look()
}

// load brings the first batches of cold partitions into memory, side by side, and looks again.
func (f *fetch) load() {
	f.drop()
	f.loading, f.broken = len(f.cold), f.broken[:0]
	for _, c := range f.cold {
		c.partition.Log.LoadToSend(c.offset).Then(func(_ task.Done, err error) {
			if err != nil {
				f.broken = append(f.broken, brokenRead{c.partition, err})
			}
			if f.loading--; f.loading == 0 {
				f.look()
			}
		})
	}
}

func refuseFetch(m *protocol.FetchRequest, err error) *protocol.FetchResponse {
	code, _ := codeOf(err)
	return &protocol.FetchResponse{ErrorCode: code, Responses: rowsFor(m.Topics, func(t *protocol.FetchTopic) protocol.FetchableTopicResponse {
		return protocol.FetchableTopicResponse{Topic: t.Topic, TopicId: t.TopicId, Partitions: rowsFor(t.Partitions,
			func(p *protocol.FetchPartition) protocol.FetchPartitionData {
				row := protocol.NewFetchPartitionData()
				row.PartitionIndex, row.ErrorCode, row.Records.Bytes = p.Partition, code, []byte{}
				row.HighWatermark, row.LastStableOffset, row.LogStartOffset = -1, -1, -1
				return row
			})}
	})}
}

// fitFetch: from version 13 on clients look at the error of the whole alone.
func fitFetch(version int16, answer *protocol.FetchResponse) {
	if version >= 13 {
		answer.Responses = nil
	}
}

func namesInFetch(m *protocol.FetchRequest, name naming) {
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Topic, t.TopicId, rowsFor(t.Partitions, func(p *protocol.FetchPartition) int32 { return p.Partition }))
	}
}
