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
//   - From version 11 a consumer names its rack, and may be sent to a follower there (KIP-392, see fetch_read_replica.go).
func (h *Handlers) fetch(t *task.Task, r *wire.Request, m *protocol.FetchRequest) {
	f := &fetchOp{handlers: h, request: r, message: m, replicaID: m.ReplicaState.ReplicaId, isSliced: t != nil, quotaBytes: math.MaxInt}
	if r.Header.RequestApiVersion < 15 {
		f.replicaID = m.ReplicaId
	}
	fails := h.options.Faults != nil && !f.isFollower() && h.options.Faults.Any()
	if fails && m.SessionEpoch > initialSessionEpoch {
		h.rejectFetchSession(r, protocol.ErrFetchSessionIdNotFound) // the client begins anew, and names all partitions
		return
	}
	var err error
	if f.context, err = h.fetchSessions.newContext(t, m, r.Header.RequestApiVersion, f.replicaID, r.Connection().Principal()); err != nil {
		h.rejectFetchSession(r, err)
		return
	}
	f.context.createsSession = f.context.createsSession && !fails
	if f.context.incremental {
		f.context.session.inFlight = f
	}
	f.deadline = h.env.Loop.Now().Add(time.Duration(m.MaxWaitMs) * time.Millisecond)
	f.tryCompleteIn(t)
}

// rejectFetchSession has the client begin a new session.
func (h *Handlers) rejectFetchSession(r *wire.Request, err error) {
	h.env.Probe.Sometimes(env.ProbeFetchFailed)
	response := &protocol.FetchResponse{}
	response.ErrorCode, _ = errorCode(err)
	r.Respond(response, nil)
}

// fetchOp is one request until it is answered.
type fetchOp struct {
	handlers         *Handlers
	request          *wire.Request
	message          *protocol.FetchRequest // with those partitions of its session that are due
	context          *fetchContext
	replicaID        int32 // of a follower; -1 for a consumer
	deadline         task.Instant
	watcher          *replica.Watcher
	timer            *task.Timer
	pendingLoads     int // loads on their way: until they are done nothing else makes it look
	failedLoads      []failedLoad
	sessionPartition *cachedPartition // that is being read, in a session
	quotaBytes       int              // bytes of records that the client's quota leaves it
	awaitsBacklog    bool             // it waits until clients have read more of their answers
	isSliced         bool             // it has very many partitions
	isReading        bool             // in turns
	missedWakeup     bool             // something moved meanwhile

	response    protocol.FetchResponse
	slices      []*storage.Slice
	bytes       int
	mustRespond bool // there is something to say besides records
	cold        []coldRead
}

// failedLoad is a load that failed.
type failedLoad struct {
	partition *replica.Partition
	err       error
}

// coldRead is the first batch of a partition that is not in memory.
type coldRead struct {
	partition *replica.Partition
	offset    record.Offset
}

// tryComplete reads what there is and answers if that is enough; else it parks until something moves, or loads what is cold.
func (f *fetchOp) tryComplete() {
	switch {
	case f.pendingLoads > 0 || f.request.Responded():
	case f.isReading:
		f.missedWakeup = true
	case f.isSliced || f.context.incremental && f.context.session.dirtyCount() > f.handlers.slicer.budget:
		f.isReading = true
		f.handlers.slicer.start(f.tryCompleteIn)
	default:
		f.tryCompleteIn(nil)
	}
}

// tryCompleteIn does that. With a task it takes turns, and watches each partition from the moment at which it reads it.
func (f *fetchOp) tryCompleteIn(t *task.Task) {
	f.isReading, f.missedWakeup = t != nil, false
	if f.request.Closed() {
		f.handlers.env.Probe.Sometimes(env.ProbeFetchAbandoned)
		f.complete(nil)
		return
	}
	if f.awaitsBacklog || f.request.AwaitBacklog(f.onBacklogDrained) {
		f.awaitsBacklog, f.isReading = true, false
		return
	}
	if !f.isFollower() {
		var wait time.Duration
		if f.quotaBytes, wait = f.handlers.quotas.fetchAllowance(f.request); wait > 0 {
			f.throttle(wait)
			return
		}
	}
	switch {
	case f.context.incremental:
		f.message.Topics = f.context.dirtyTopics()
	case t != nil:
		f.watcher = f.newWatcher()
	}
	f.read(t)
	minBytes := min(int(f.message.MinBytes), f.quotaBytes)
	late := f.handlers.env.Loop.Now() >= f.deadline
	if mutant.On(mutant.ExpiredFetchSpins) {
		late = false
	}
	switch {
	case f.mustRespond || len(f.cold) == 0 && (late || minBytes <= 0 || len(f.message.Topics) == 0 && !f.context.incremental),
		f.bytes > 0 && f.bytes >= minBytes:
		if late && f.bytes == 0 {
			f.handlers.env.Probe.Sometimes(env.ProbeFetchTimedOut)
		}
		f.respond(t)
	case len(f.cold) > 0 && f.bytes == 0:
		f.isReading = false
		f.context.finishUnsent(&f.response)
		f.loadCold()
	case len(f.cold) > 0: // what is in memory goes now; the rest next time
		f.respond(t)
	default:
		f.context.finishUnsent(&f.response)
		f.releaseReads()
		f.park()
	}
}

// read builds the response from what is in memory.
func (f *fetchOp) read(t *task.Task) {
	f.response.Responses, f.response.NodeEndpoints = make([]protocol.FetchableTopicResponse, len(f.message.Topics)), nil
	f.bytes, f.mustRespond, f.cold = 0, false, f.cold[:0]
	left, n := min(int(f.message.MaxBytes), f.handlers.options.FetchBytesMax, f.quotaBytes), 0
	for i := range f.message.Topics {
		topic := &f.message.Topics[i]
		response := &f.response.Responses[i]
		response.Topic, response.TopicId = topic.Topic, topic.TopicId
		response.Partitions = make([]protocol.FetchPartitionData, len(topic.Partitions))
		for k := range topic.Partitions {
			requested, row := &topic.Partitions[k], &response.Partitions[k]
			row.Default()
			row.PartitionIndex, row.Records.Bytes = requested.Partition, []byte{}
			row.HighWatermark, row.LastStableOffset, row.LogStartOffset = -1, -1, -1
			if f.context.incremental {
				f.sessionPartition = f.context.reading[n]
				n++
			}
			if err := f.readPartition(topic, requested, row, left-f.bytes); err != nil {
				f.handlers.env.Probe.Sometimes(env.ProbeFetchFailed)
				row.ErrorCode, _ = errorCode(err)
				f.mustRespond = true
			}
			f.handlers.slicer.charge(t, 1)
		}
	}
}

// readPartition fills one row.
func (f *fetchOp) readPartition(topic *protocol.FetchTopic, requested *protocol.FetchPartition, row *protocol.FetchPartitionData,
	bytesMax int,
) error {
	p, err := f.handlers.findReplica(f.authRequest(), f.operation(), topic.Topic, topic.TopicId, requested.Partition)
	if err != nil {
		f.setLeaderHint(topic, row)
		return err
	}
	switch {
	case f.sessionPartition != nil:
		f.sessionPartition.watch(p)
	case f.isSliced:
		f.watch(p)
	}
	if err := f.checkReplica(p, requested.CurrentLeaderEpoch); err != nil {
		f.setLeaderHint(topic, row)
		return err
	}
	offset, limit := record.Offset(requested.FetchOffset), p.VisibleEnd()
	if f.isFollower() {
		limit = p.Log.End()
		if err := p.CheckFollower(f.replicaID, f.message.ReplicaState.ReplicaEpoch); err != nil {
			return err
		}
	} else if f.isReadCommitted() {
		limit = p.LastStableOffset()
	}
	if mutant.On(mutant.ReadPastHighWatermark) && !f.isFollower() {
		limit = p.Log.DurableEnd()
	}
	if mutant.On(mutant.WokenReadsAll) && f.isReadCommitted() && f.timer != nil {
		limit = p.VisibleEnd()
	}
	if mutant.On(mutant.DivergedFollowerCounted) && f.isFollower() {
		p.FollowerFetched(f.replicaID, offset, record.Offset(requested.LogStartOffset))
	}
	// Divergence is looked for before the end is: a follower whose log is longer than ours must learn where to cut it.
	diverges, known := false, true
	if offset >= p.Log.Start() {
		diverges, known = f.checkDivergence(p, requested, row)
	}
	if diverges {
		f.mustRespond = true
		return nil
	}
	if offset < p.Log.Start() || offset > p.Log.End() || !known {
		f.setOffsets(p, row)
		return protocol.ErrOffsetOutOfRange
	}
	if f.isFollower() {
		p.FollowerFetched(f.replicaID, offset, record.Offset(requested.LogStartOffset))
		if f.sessionPartition != nil {
			p.AddToSession(f.context.session.follower)
		}
		// Records that are gone are news, so that the follower drops them too and says so. A high watermark is news only if the follower
		// can use it: its own does not pass what it has.
		logStartAdvanced := requested.LogStartOffset >= 0 && requested.LogStartOffset < int64(p.Log.Start())
		watermarkAdvanced := requested.HighWatermark >= 0 && int64(min(p.HighWatermark(), offset)) > requested.HighWatermark
		if mutant.On(mutant.WatermarkWithRecords) {
			watermarkAdvanced = false
		}
		if logStartAdvanced || watermarkAdvanced {
			f.mustRespond = true
			if f.sessionPartition != nil {
				f.sessionPartition.highWatermark = -1 // it was told before it could use it, and is told again
			}
		}
	}
	f.setOffsets(p, row)
	if preferred, has := f.preferredReadReplica(p, offset); has {
		row.PreferredReadReplica = preferred
		f.mustRespond = true
		return nil
	}
	if f.sessionPartition != nil {
		// A follower that is not in sync is looked at with each fetch: others decide when it may be.
		f.sessionPartition.isCaughtUp = offset >= limit && (!f.isFollower() || p.IsInSync(f.replicaID))
	}
	return f.readRecords(p, requested, row, offset, limit, min(bytesMax, int(requested.PartitionMaxBytes)))
}

// setLeaderHint tells the client whom to ask, and where (KIP-951).
func (f *fetchOp) setLeaderHint(topic *protocol.FetchTopic, row *protocol.FetchPartitionData) {
	known, err := f.handlers.lookupPartition(f.request, f.operation(), topic.Topic, topic.TopicId, row.PartitionIndex)
	if err != nil || f.request.Header.RequestApiVersion < 12 {
		return
	}
	row.CurrentLeader = protocol.FetchLeaderIdAndEpoch{LeaderId: known.Leader, LeaderEpoch: known.LeaderEpoch}
	if node, reached := f.handlers.nodeEndpoint(f.request, known.Leader); reached && f.request.Header.RequestApiVersion >= 16 {
		f.response.NodeEndpoints = appendUnique(f.response.NodeEndpoints, node)
	}
}

func (f *fetchOp) isFollower() bool { return f.replicaID >= 0 }

// operation is the right that the fetch needs, at each look. Who says that he is a broker sees what nobody else does.
func (f *fetchOp) operation() Operation {
	if f.isFollower() {
		return OperationClusterAction
	}
	return OperationRead
}

// authRequest is whose rights count now.
func (f *fetchOp) authRequest() *wire.Request {
	if mutant.On(mutant.AskedAtArrival) && f.timer != nil {
		return nil // everything is allowed to this broker itself
	}
	return f.request
}

// isReadCommitted says whether the fetch is of a consumer that wants no records of open or aborted transactions.
func (f *fetchOp) isReadCommitted() bool {
	return f.message.IsolationLevel == isolationReadCommitted && !f.isFollower()
}

const isolationReadCommitted = 1

func (f *fetchOp) setOffsets(p *replica.Partition, row *protocol.FetchPartitionData) {
	row.HighWatermark, row.LastStableOffset, row.LogStartOffset = int64(p.VisibleEnd()), int64(p.LastStableOffset()), int64(p.Log.Start())
	if f.message.IsolationLevel == isolationReadCommitted {
		row.AbortedTransactions = []protocol.FetchAbortedTransaction{}
	}
}

// checkDivergence says whether the fetcher's log holds an epoch that ended earlier here, and where (KIP-595). It is not known of an epoch
// that is newer than any here: no records may be added to those of such a history.
func (f *fetchOp) checkDivergence(p *replica.Partition, requested *protocol.FetchPartition, row *protocol.FetchPartitionData) (diverges, known bool) {
	if requested.LastFetchedEpoch < 0 {
		return false, true
	}
	epoch, end := p.Log.Epochs().EndOf(record.LeaderEpoch(requested.LastFetchedEpoch), p.Log.End())
	if f.isFollower() && requested.LogStartOffset < int64(p.Log.Start()) {
		epoch, end = p.Log.Epochs().EndForFollower(record.LeaderEpoch(requested.LastFetchedEpoch), p.Log.Start(), p.Log.End())
	}
	if epoch == record.LeaderEpoch(requested.LastFetchedEpoch) && int64(end) >= requested.FetchOffset || epoch < 0 {
		return false, epoch >= 0
	}
	row.DivergingEpoch = protocol.FetchEpochEndOffset{Epoch: int32(epoch), EndOffset: int64(end)}
	row.HighWatermark, row.LastStableOffset = -1, -1
	return true, true
}

// readRecords reads batches into the row.
func (f *fetchOp) readRecords(p *replica.Partition, requested *protocol.FetchPartition, row *protocol.FetchPartitionData,
	offset, limit record.Offset, bytesMax int,
) error {
	if offset >= limit || bytesMax <= 0 && f.bytes > 0 {
		return nil
	}
	if f.isFollower() {
		limit := p.ReplicationAllowance(f.replicaID)
		if limit == 0 {
			return nil
		}
		bytesMax = min(bytesMax, limit)
	}
	if mutant.On(mutant.BatchSentAgain) && !f.isFollower() && offset > p.Log.Start() {
		offset--
	}
	slice := &storage.Slice{ToSend: true, MergesEmpty: !f.isFollower()}
	err := p.Log.Read(slice, offset, limit, bytesMax, f.bytes == 0)
	if errors.Is(err, storage.ErrNotInMemory) {
		for _, b := range f.failedLoads {
			if mutant.On(mutant.UnreadIsEmpty) && b.partition == p {
				return nil
			}
			if b.partition == p {
				return b.err
			}
		}
		if len(f.cold) < f.handlers.maxColdReads {
			f.cold = append(f.cold, coldRead{p, offset})
		}
		return nil
	}
	f.slices = append(f.slices, slice)
	if err != nil {
		return err
	}
	// There is more, so this is as much as there will be, whatever the least was that was asked for.
	f.mustRespond = f.mustRespond || slice.More && slice.Bytes > 0
	if slice.Bytes > 0 {
		row.Records = protocol.Records{Parts: slice.Parts}
		f.bytes += slice.Bytes
		if f.isReadCommitted() {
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
	} else if end := min(p.Log.GapEnd(offset), limit); end > offset && !f.isFollower() {
		// Nothing is left up to the end. Without a batch that says so the client would never come there.
		row.Records.Bytes = record.Empty(offset, end, p.Log.Epochs().At(offset))
		f.bytes += len(row.Records.Bytes)
		f.mustRespond = true
	}
	return nil
}

// respond sends what was read. The memory stays pinned until it has left. What was not in memory is loaded for the next fetch, which may be as
// urgent as this one.
func (f *fetchOp) respond(t *task.Task) {
	for _, c := range f.cold {
		f.startRead(c)
	}
	slices := f.slices
	f.slices = nil
	f.context.finishResponse(t, &f.response)
	f.recordMetrics(t)
	if !f.isFollower() {
		f.handlers.quotas.recordFetch(f.request, f.bytes)
	}
	release := func() { releaseAll(slices) }
	if len(slices) > 2*f.handlers.slicer.budget {
		h := f.handlers
		release = func() { h.releaseIncrementally(slices) }
	}
	f.complete(release)
}

func releaseAll(slices []*storage.Slice) {
	for _, s := range slices {
		s.Release()
	}
}

// releaseIncrementally gives up twice as many slices in a step as that reads.
func (h *Handlers) releaseIncrementally(slices []*storage.Slice) {
	n := min(len(slices), 2*h.slicer.budget)
	releaseAll(slices[:n])
	if n < len(slices) {
		h.slicer.enqueue(func() { h.releaseIncrementally(slices[n:]) })
	}
}

// recordMetrics counts what leaves.
func (f *fetchOp) recordMetrics(t *task.Task) {
	if mutant.On(mutant.SessionsNotCounted) && f.context.incremental {
		return
	}
	for i := range f.response.Responses {
		topic := &f.response.Responses[i]
		for k := range topic.Partitions {
			row := &topic.Partitions[k]
			if n := row.Records.Len(); n > 0 {
				if p, err := f.handlers.findReplica(f.request, f.operation(), topic.Topic, topic.TopicId, row.PartitionIndex); err == nil {
					p.CountFetched(n, f.isFollower())
					if f.isFollower() {
						p.CountReplicated(f.replicaID, n)
					}
				}
				f.handlers.slicer.charge(t, 1)
			}
		}
	}
}

func (f *fetchOp) complete(release func()) {
	f.timer.Stop()
	f.watcher.Cancel()
	if s := f.context.session; s != nil && s.inFlight == f {
		s.inFlight = nil
	}
	f.request.Respond(&f.response, release)
}

// releaseReads gives up what was read: it was not enough.
func (f *fetchOp) releaseReads() {
	f.handlers.releaseIncrementally(f.slices)
	f.slices = nil
}

// park waits until one of the partitions moves, or the time is up.
func (f *fetchOp) park() {
	f.isReading = false
	if f.missedWakeup {
		f.retry()
		return
	}
	probe := f.handlers.env.Probe
	probe.Sometimes(env.ProbeFetchParked)
	if !f.isSliced && !f.context.incremental { // else it watches since it looked
		f.watcher = f.newWatcher()
		for i := range f.message.Topics {
			topic := &f.message.Topics[i]
			for k := range topic.Partitions {
				if p, err := f.handlers.findReplica(f.request, f.operation(), topic.Topic, topic.TopicId, topic.Partitions[k].Partition); err == nil {
					f.watch(p)
				}
			}
		}
	}
	if mutant.On(mutant.ExpiredFetchSpins) {
		f.timer = nil
	}
	if f.timer == nil {
		f.timer = f.handlers.env.Loop.At(f.deadline, f.retry)
		f.request.OnPressure(f.expireNow)
	}
	if probe.Chance(env.BuggifyFetchSpurious) {
		f.handlers.env.Loop.Later(f.retry)
	}
}

func (f *fetchOp) newWatcher() *replica.Watcher {
	return &replica.Watcher{Notify: func() {
		f.handlers.env.Probe.Sometimes(env.ProbeFetchWoken)
		f.retry()
	}}
}

// watch has the fetch look again when something moves there.
func (f *fetchOp) watch(p *replica.Partition) {
	if f.isFollower() {
		p.WatchAppends(f.watcher)
	} else {
		p.Watch(f.watcher)
	}
}

func (f *fetchOp) retry() {
	f.watcher.Cancel()
	f.tryComplete()
}

// wake is again for a fetch of a session, when partitions have become due.
func (f *fetchOp) wake() {
	f.handlers.env.Probe.Sometimes(env.ProbeFetchWoken)
	f.tryComplete()
}

// expireNow answers with what there is, instead of waiting for more.
func (f *fetchOp) expireNow() {
	f.deadline = f.handlers.env.Loop.Now()
	f.retry()
}

// onBacklogDrained looks again, as there may be room for an answer.
func (f *fetchOp) onBacklogDrained() {
	f.awaitsBacklog = false
	f.tryComplete()
}

// loadCold brings the first batches of cold partitions into memory, side by side, and looks again.
func (f *fetchOp) loadCold() {
	f.releaseReads()
	f.pendingLoads, f.failedLoads = len(f.cold), f.failedLoads[:0]
	for _, c := range f.cold {
		f.startRead(c).Then(func(_ task.Done, err error) {
			if err != nil {
				f.failedLoads = append(f.failedLoads, failedLoad{c.partition, err})
			}
			if f.pendingLoads--; f.pendingLoads == 0 {
				f.tryComplete()
			}
		})
	}
}

// startRead loads a batch that is not in memory.
func (f *fetchOp) startRead(c coldRead) *task.Pending[task.Done] {
	read := c.partition.Log.LoadToSend(c.offset)
	if f.isFollower() {
		c.partition.FollowerAwaitsRead(f.replicaID, read)
	}
	return read
}

func rejectFetch(m *protocol.FetchRequest, err error) *protocol.FetchResponse {
	code, _ := errorCode(err)
	return &protocol.FetchResponse{ErrorCode: code, Responses: mapSlice(m.Topics, func(t *protocol.FetchTopic) protocol.FetchableTopicResponse {
		return protocol.FetchableTopicResponse{Topic: t.Topic, TopicId: t.TopicId, Partitions: mapSlice(t.Partitions,
			func(p *protocol.FetchPartition) protocol.FetchPartitionData {
				row := protocol.NewFetchPartitionData()
				row.PartitionIndex, row.ErrorCode, row.Records.Bytes = p.Partition, code, []byte{}
				row.HighWatermark, row.LastStableOffset, row.LogStartOffset = -1, -1, -1
				return row
			})}
	})}
}

// adaptFetch: from version 13 on clients look at the error of the whole alone.
func adaptFetch(version int16, response *protocol.FetchResponse) {
	if version >= 13 {
		response.Responses = nil
	}
}

func fetchResources(m *protocol.FetchRequest, name resourceVisitor) {
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Topic, t.TopicId, mapSlice(t.Partitions, func(p *protocol.FetchPartition) int32 { return p.Partition }))
	}
}
