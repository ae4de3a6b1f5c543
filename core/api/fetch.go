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
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// fetch returns record batches to consumers and followers, waiting until enough bytes are
// available.
//
// Key 1, versions 4–18 (flexible from 12).
//
//   - A consumer reads up to the high watermark, and only what is durable on this broker (rule S4).
//     A follower reads to the log end (rule S5).
//   - A read_committed consumer reads up to the last stable offset, and gets the list of aborted
//     transactions.
//   - A follower's fetch offset is its durable end offset (rule S2). A diverging epoch is returned
//     without records (KIP-595).
//   - A follower and its leader exchange their cleanup limits and clocks (rule S28).
//   - From version 18, a follower sends its high watermark, and a newer one completes the fetch
//     (KIP-1166).
//   - A broker that is not the leader names the current leader, and from version 16 its endpoint
//     (KIP-951).
//   - From version 7, a fetch can belong to a session and list only what changed (KIP-227, see
//     fetchContext). Session ID 0 in the response means that the session cache is full.
//   - A consumer over its quota gets an empty response with a throttle time (KIP-219).
//   - From version 11, a consumer sends its rack and may be redirected to a follower there
//     (KIP-392, see fetch_read_replica.go).
//   - Below the local start offset, a consumer reads from the object store (see fetch_remote.go), and
//     a follower gets OFFSET_MOVED_TO_TIERED_STORAGE (KIP-405).
func (h *Handlers) fetch(t *task.Task, r *wire.Request, m *protocol.FetchRequest) {
	if len(m.Repair) > 0 {
		h.fetchForRepair(r, m)
		return
	}
	f := &fetchOp{handlers: h, request: r, message: m, replicaID: m.ReplicaState.ReplicaId, isSliced: t != nil, quotaBytes: math.MaxInt}
	if r.Header.RequestApiVersion < 15 {
		f.replicaID = m.ReplicaId
	}
	fails := h.options.Faults != nil && !f.isFollower() && h.options.Faults.Any()
	if fails && m.SessionEpoch > initialSessionEpoch {
		h.rejectFetchSession(r, protocol.ErrFetchSessionIdNotFound) // forces a full fetch, which names all partitions
		return
	}
	var err error
	if f.context, err = h.fetchSessions.newContext(t, m, r.Header.RequestApiVersion, f.replicaID, r.Connection().Principal()); err != nil {
		h.rejectFetchSession(r, err)
		return
	}
	if m.WallClockMs != 0 && h.image().Brokers.At(f.replicaID) != nil && h.AllowsCluster(r, OperationClusterAction) {
		h.replicas.RecordPeerClock(f.replicaID, m.WallClockMs)
	}
	f.context.createsSession = f.context.createsSession && !fails
	if f.context.incremental {
		f.context.session.inFlight = f
	}
	f.deadline = h.env.Loop.Now().Add(f.maxWait())
	f.tryCompleteIn(t)
}

// rejectFetchSession responds with a session error, which makes the client start a new session.
func (h *Handlers) rejectFetchSession(r *wire.Request, err error) {
	h.env.Probe.Sometimes(env.ProbeFetchFailed)
	response := &protocol.FetchResponse{}
	response.ErrorCode, _ = errorCode(err)
	r.Respond(response, nil)
}

// fetchOp is an in-progress Fetch request.
type fetchOp struct {
	handlers         *Handlers
	request          *wire.Request
	message          *protocol.FetchRequest // for an incremental fetch, Topics is replaced by the dirty partitions
	context          *fetchContext
	replicaID        int32 // the follower's broker ID, or -1 for a consumer
	deadline         task.Instant
	watcher          *replica.Watcher
	timer            *task.Timer
	pendingLoads     int  // cold reads in flight; wakeups are ignored until they finish
	loadsAreOverdue  bool // the fetch responds without the cold batches
	failedLoads      []failedLoad
	sessionPartition *cachedPartition // the partition being read, for an incremental fetch
	quotaBytes       int              // record bytes that the client's quota and the response backlog allow
	awaitsBacklog    bool             // waiting for the response backlog to drain
	isSliced         bool             // has too many partitions for one step
	isReading        bool             // a read that a wakeup may interrupt is in progress
	missedWakeup     bool             // a partition changed during that read
	parkCount        int
	tally            *fetchTally // nil until the fetch has parked readsBeforeTally times

	response     protocol.FetchResponse
	slices       []*storage.Slice
	bytes        int
	mustRespond  bool // has a reason to respond regardless of MinBytes
	fromFile     bool // some of the records were loaded from disk
	awaitsStore  bool // a partition's records could not be read from the object store yet
	cold         []coldRead
	maxColdReads int
}

// failedLoad is a cold read that failed.
type failedLoad struct {
	partition *replica.Partition
	err       error
}

// coldRead locates a batch that is not in memory and must be loaded from disk.
type coldRead struct {
	partition *replica.Partition
	offset    record.Offset
	bytesMax  int // the size limit of the read
}

// tryComplete reads the available records and responds if they suffice. Otherwise it loads cold
// batches, or parks until a partition changes.
func (f *fetchOp) tryComplete() {
	switch {
	case f.pendingLoads > 0 && !f.loadsAreOverdue || f.request.Responded():
	case f.isReading:
		f.missedWakeup = true
	case f.awaitsBacklog:
		f.tryCompleteIn(nil) // only notices a closed connection
	case f.staysParked():
		f.awaitWakeup()
	case f.isSliced || f.context.incremental && f.context.session.dirtyCount() > f.handlers.slicer.budget:
		f.isReading = true
		f.handlers.slicer.start(f.tryCompleteIn)
	default:
		f.tryCompleteIn(nil)
	}
}

// tryCompleteIn is one attempt of tryComplete. With a non-nil task the read is time-sliced, and
// each partition is watched from the moment it is read.
func (f *fetchOp) tryCompleteIn(t *task.Task) {
	f.isReading, f.missedWakeup = t != nil, false
	if f.request.Closed() {
		f.handlers.env.Probe.Sometimes(env.ProbeFetchAbandoned)
		f.complete(nil)
		return
	}
	if f.awaitsBacklog {
		f.isReading = false
		return
	}
	if wait := f.updateQuota(); wait > 0 {
		f.throttle(wait)
		return
	}
	f.resetTally()
	switch {
	case f.context.incremental:
		f.message.Topics = f.context.dirtyTopics()
	case f.tally != nil:
		f.isReading = true // a follower's read may advance the high watermark, and so wake it
	case t != nil:
		f.watcher = f.newWatcher()
	}
	f.read(t)
	minBytes := f.minBytes()
	late := f.handlers.env.Loop.Now() >= f.deadline
	if mutant.On(mutant.ExpiredFetchSpins) {
		late = false
	}
	if mutant.On(mutant.FetchWaitsForStore) && f.awaitsStore {
		f.parkForStore()
		return
	}
	switch {
	case f.mustRespond || len(f.cold) == 0 && (late || f.skipsWait(minBytes) || len(f.message.Topics) == 0 && !f.context.incremental),
		f.bytes > 0 && f.bytes >= minBytes:
		if late && f.bytes == 0 {
			f.handlers.env.Probe.Sometimes(env.ProbeFetchTimedOut)
		}
		f.respondIfRoom(t)
	case len(f.cold) > 0 && f.bytes == 0:
		f.isReading = false
		f.context.finishUnsent(&f.response)
		f.loadCold()
	case len(f.cold) > 0: // send what is in memory, and leave the rest to the next fetch
		f.respondIfRoom(t)
	default:
		f.context.finishUnsent(&f.response)
		f.releaseReads()
		f.park()
	}
}

// updateQuota sets quotaBytes, and returns the throttle time of a consumer that is over its quota.
func (f *fetchOp) updateQuota() (wait time.Duration) {
	if !f.isFollower() {
		f.quotaBytes, wait = f.handlers.fetchAllowance(f.request)
	}
	return wait
}

// fetchAllowance returns how many record bytes a consumer may read now, or its throttle time.
func (h *Handlers) fetchAllowance(r *wire.Request) (bytes int, wait time.Duration) {
	bytes, wait = h.quotas.fetchAllowance(r)
	return min(bytes, r.FetchAllowance()), wait
}

// minBytes returns how many record bytes complete the fetch.
func (f *fetchOp) minBytes() int { return min(int(f.message.MinBytes), f.quotaBytes) }

// maxBytes returns the size limit of the records in the response.
func (f *fetchOp) maxBytes() int {
	return min(int(f.message.MaxBytes), f.handlers.options.FetchBytesMax, f.quotaBytes)
}

// read builds the response from what is in memory.
func (f *fetchOp) read(t *task.Task) {
	f.response.Responses, f.response.NodeEndpoints = make([]protocol.FetchableTopicResponse, len(f.message.Topics)), nil
	f.bytes, f.mustRespond, f.fromFile, f.awaitsStore, f.cold = 0, f.loadsAreOverdue, false, false, f.cold[:0]
	f.maxColdReads = f.coldReadLimit()
	left, n := f.maxBytes(), 0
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
			if f.tally != nil {
				f.tally.current = f.tally.add(topic, requested, f.sessionPartition)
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

// coldReadLimit returns how many partitions the fetch may load at once. It grows with the request,
// because each fetch visits all of its partitions, however few it loads.
func (f *fetchOp) coldReadLimit() int {
	partitions := 0
	for i := range f.message.Topics {
		partitions += len(f.message.Topics[i].Partitions)
	}
	return f.handlers.maxColdReads * (1 + partitions/f.handlers.slicer.budget)
}

// readPartition fills in the result of one partition.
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
	case f.tally != nil:
		f.tally.watch(p)
	case f.isSliced:
		f.watch(p, f.watcher)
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
		row.Cleanup = p.ExchangeCleanupLimits(f.replicaID, requested.Cleanup)
	} else if f.isReadCommitted() {
		limit = p.LastStableOffset()
	}
	if mutant.On(mutant.ReadPastHighWatermark) && !f.isFollower() {
		limit = p.Log.DurableEnd()
	}
	if mutant.On(mutant.LSOInclusive) && f.isReadCommitted() && !f.isFollower() {
		limit = min(limit+1, p.VisibleEnd())
	}
	if mutant.On(mutant.WokenReadsAll) && f.isReadCommitted() && f.timer != nil {
		limit = p.VisibleEnd()
	}
	if mutant.On(mutant.DivergedFollowerCounted) && f.isFollower() {
		p.FollowerFetched(f.replicaID, offset, record.Offset(requested.LogStartOffset))
	}
	// Check divergence before the offset range: a follower with a longer log must learn where to
	// truncate.
	diverges, known := false, true
	if offset >= p.Log.Start() {
		diverges, known = f.checkDivergence(p, requested, row)
	}
	if diverges {
		f.mustRespond = true
		return nil
	}
	if f.isFollower() && requested.NeedsEpochStart {
		row.EpochStartOffset, row.LastDeletedEpoch = int64(p.EpochStart()), int32(p.Log.Epochs().Before())
		f.mustRespond = f.mustRespond || offset >= p.EpochStart() // commits wait for the follower (rule S27)
	}
	if offset < p.Log.Start() || offset > p.Log.End() || !known || f.isFollower() && p.MustRestartLog(f.replicaID, requested) {
		f.setOffsets(p, row)
		return protocol.ErrOffsetOutOfRange
	}
	if f.isFollower() {
		p.SetNeedsEpochStart(f.replicaID, requested.NeedsEpochStart)
		p.FollowerFetched(f.replicaID, offset, record.Offset(requested.LogStartOffset))
		if f.sessionPartition != nil {
			p.AddToSession(f.context.session.follower)
		}
		// A new log start offset completes the fetch, so that the follower deletes the records too
		// and confirms that. A new high watermark does only if the follower can use it, because its
		// own cannot pass its log end.
		logStartAdvanced := requested.LogStartOffset >= 0 && requested.LogStartOffset < int64(p.Log.Start())
		watermarkAdvanced := requested.HighWatermark >= 0 && int64(min(p.HighWatermark(), offset)) > requested.HighWatermark
		if mutant.On(mutant.WatermarkWithRecords) {
			watermarkAdvanced = false
		}
		if logStartAdvanced || watermarkAdvanced {
			f.mustRespond = true
			if f.sessionPartition != nil {
				// resend it: the follower may have received it before it could use it
				f.sessionPartition.highWatermark = -1
			}
		}
	}
	f.setOffsets(p, row)
	if f.isFollower() && offset < p.Log.LocalStart() { // its offsets were recorded above, for the ISR and DeleteRecords
		return protocol.ErrOffsetMovedToTieredStorage
	}
	if preferred, has := f.preferredReadReplica(p, offset); has {
		row.PreferredReadReplica = preferred
		f.mustRespond = true
		return nil
	}
	if f.sessionPartition != nil {
		// An out-of-sync follower's partition stays dirty, because its return to the ISR depends on
		// more than this log.
		f.sessionPartition.isCaughtUp = offset >= limit && (!f.isFollower() || p.IsInSync(f.replicaID))
	}
	if f.tally != nil && f.tally.isCounting {
		f.countRecords(p, limit)
		return nil
	}
	return f.readRecords(p, requested, row, offset, limit, min(bytesMax, int(requested.PartitionMaxBytes)))
}

// setLeaderHint adds the current leader and its endpoint to the response (KIP-951).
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

// operation returns the ACL operation that each read requires. A follower needs ClusterAction,
// because it reads beyond the high watermark.
func (f *fetchOp) operation() Operation {
	if f.isFollower() {
		return OperationClusterAction
	}
	return OperationRead
}

// authRequest returns the request whose client is authorized for the current read.
func (f *fetchOp) authRequest() *wire.Request {
	if mutant.On(mutant.AskedAtArrival) && f.timer != nil {
		return nil // nil stands for this broker, which may do everything
	}
	return f.request
}

// isReadCommitted reports whether the fetch is from a consumer with isolation level read_committed.
func (f *fetchOp) isReadCommitted() bool {
	return f.message.IsolationLevel == isolationReadCommitted && !f.isFollower()
}

const isolationReadCommitted = 1

func (f *fetchOp) setOffsets(p *replica.Partition, row *protocol.FetchPartitionData) {
	row.HighWatermark, row.LastStableOffset, row.LogStartOffset = int64(p.VisibleEnd()), int64(p.LastStableOffset()), int64(p.Log.Start())
	if mutant.On(mutant.EndReportedAsStart) && !f.isFollower() {
		row.LogStartOffset = int64(p.Log.End())
	}
	if f.message.IsolationLevel == isolationReadCommitted {
		row.AbortedTransactions = []protocol.FetchAbortedTransaction{}
	}
}

// checkDivergence reports whether the fetcher's last epoch ended earlier in this log, and sets the
// diverging epoch in row (KIP-595). known is false if that epoch is newer than any in this log. No
// records may be served on top of such a history.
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
	if mutant.On(mutant.WatermarkBeforeTruncation) && f.isFollower() {
		row.HighWatermark = int64(p.HighWatermark())
	}
	return true, true
}

// readRecords reads batches from the log into row.
func (f *fetchOp) readRecords(p *replica.Partition, requested *protocol.FetchPartition, row *protocol.FetchPartitionData,
	offset, limit record.Offset, bytesMax int,
) error {
	if offset >= limit {
		return nil
	}
	if bytesMax <= 0 && f.bytes > 0 {
		f.tally.recordRead(&storage.Slice{More: true}, bytesMax)
		return nil
	}
	allowance := f.replicationAllowance(p)
	if allowance == 0 {
		return nil
	}
	bytesMax = min(bytesMax, allowance)
	if mutant.On(mutant.BatchSentAgain) && !f.isFollower() && offset > p.Log.Start() {
		offset--
	}
	slice := &storage.Slice{ToSend: true, MergesEmpty: !f.isFollower()}
	read, err := logReader{f.handlers, p}.readFor(f.request, slice, offset, limit, bytesMax, f.bytes == 0)
	if read.isStoreFailure(err) {
		row.ErrorCode, err = protocol.ErrKafkaStorageError, tier.ErrPending
	}
	if errors.Is(err, tier.ErrPending) {
		f.awaitsStore = true
		return nil
	}
	if errors.Is(err, storage.ErrNotInMemory) {
		for _, b := range f.failedLoads {
			if mutant.On(mutant.UnreadIsEmpty) && b.partition == p {
				return nil
			}
			if b.partition == p {
				return b.err
			}
		}
		if len(f.cold) < f.maxColdReads {
			f.cold = append(f.cold, coldRead{p, offset, bytesMax})
		}
		return nil
	}
	f.slices, f.fromFile = append(f.slices, slice), f.fromFile || slice.FromFile
	if err != nil {
		return err
	}
	f.tally.recordRead(slice, bytesMax)
	// If a size limit cut the read short, waiting for MinBytes could not enlarge the response. Remote
	// records do not wait either, as in Kafka, because they might leave the cache meanwhile.
	f.mustRespond = f.mustRespond || (slice.More || read.isRemote) && slice.Bytes > 0
	if slice.Bytes > 0 {
		row.Records = protocol.Records{Parts: slice.Parts}
		if mutant.AnyOn() && !f.isFollower() {
			corruptFetched(&row.Records)
		}
		f.bytes += slice.Bytes
		if f.isReadCommitted() {
			end := slice.End
			if mutant.On(mutant.AbortedListShort) {
				end = offset + 1
			}
			for _, a := range read.abortedBelow(end) {
				row.AbortedTransactions = append(row.AbortedTransactions, protocol.FetchAbortedTransaction{
					ProducerId: a.Producer, FirstOffset: int64(a.First),
				})
			}
		}
		read.remote.Consume(slice.End)
	} else if end := min(p.Log.GapEnd(offset), limit); end > offset && !f.isFollower() {
		// No records remain in this gap. Send an empty batch that covers it, or the consumer would
		// never advance.
		row.Records.Bytes = record.Empty(offset, end, p.Log.Epochs().At(offset))
		f.bytes += len(row.Records.Bytes)
		f.mustRespond = true
	}
	return nil
}

// replicationAllowance returns how many bytes of the partition the replication quota allows now. If
// it allows none, the fetch expires when replication may resume.
func (f *fetchOp) replicationAllowance(p *replica.Partition) int {
	if !f.isFollower() {
		return math.MaxInt
	}
	allowance := p.ReplicationAllowance(f.replicaID)
	if allowance == 0 {
		f.expireBy(p.ReplicationResumesAt())
	}
	return allowance
}

// respondIfRoom responds, or discards the read and waits for the response backlog (rule T9).
func (f *fetchOp) respondIfRoom(t *task.Task) {
	if f.request.HasRoom(f.bytes) {
		f.respond(t)
		return
	}
	f.context.finishUnsent(&f.response)
	f.releaseReads()
	f.response.Responses = nil
	f.isReading, f.awaitsBacklog = false, true
	f.request.AwaitRoom(f.bytes, f.onBacklogDrained)
}

// respond sends the response. Its memory stays pinned until it has been written. Cold batches are
// prefetched, because the next fetch may also have to respond without waiting for them.
func (f *fetchOp) respond(t *task.Task) {
	if f.isFollower() {
		f.startLoads(storage.LoadAwaited) // the ISR depends on the follower's progress
		f.response.WallClockMs = int64(f.handlers.env.Clock.Wall())
	} else {
		f.startLoads(storage.LoadPrefetch)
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

// releaseIncrementally releases slices over several steps, at twice the rate at which a sliced
// fetch reads them.
func (h *Handlers) releaseIncrementally(slices []*storage.Slice) {
	n := min(len(slices), 2*h.slicer.budget)
	releaseAll(slices[:n])
	if n < len(slices) {
		h.slicer.enqueue(func() { h.releaseIncrementally(slices[n:]) })
	}
}

// recordMetrics counts the bytes sent for each partition.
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
	f.dropTally()
	if s := f.context.session; s != nil && s.inFlight == f {
		s.inFlight = nil
	}
	f.request.Respond(&f.response, release)
}

// releaseReads discards a read that was too small to send.
func (f *fetchOp) releaseReads() {
	f.handlers.releaseIncrementally(f.slices)
	f.slices = nil
}

// park waits for a change in one of the partitions, or for the deadline.
func (f *fetchOp) park() {
	f.isReading = false
	f.parkCount++
	if f.tally != nil {
		f.tally.isUsable = !f.awaitsStore
	}
	if f.missedWakeup {
		f.retry()
		return
	}
	if !f.isSliced && !f.context.incremental && f.tally == nil { // otherwise the partitions were watched as they were read
		f.watcher = f.newWatcher()
		for i := range f.message.Topics {
			topic := &f.message.Topics[i]
			for k := range topic.Partitions {
				if p, err := f.handlers.findReplica(f.request, f.operation(), topic.Topic, topic.TopicId, topic.Partitions[k].Partition); err == nil {
					f.watch(p, f.watcher)
				}
			}
		}
	}
	f.awaitWakeup()
}

// awaitWakeup sets the timer of a fetch whose partitions are watched.
func (f *fetchOp) awaitWakeup() {
	probe := f.handlers.env.Probe
	probe.Sometimes(env.ProbeFetchParked)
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

// watch notifies the watcher when the part of the partition that the fetch may read changes.
func (f *fetchOp) watch(p *replica.Partition, w *replica.Watcher) {
	if f.isFollower() {
		p.WatchAppends(w)
	} else {
		p.Watch(w)
	}
}

func (f *fetchOp) retry() {
	f.watcher.Cancel()
	f.tryComplete()
}

// wake retries the fetch after a change that its session or its tally has recorded.
func (f *fetchOp) wake() {
	f.handlers.env.Probe.Sometimes(env.ProbeFetchWoken)
	f.tryComplete()
}

// expireBy moves the deadline forward to the given time. The next park sets a new timer.
func (f *fetchOp) expireBy(deadline task.Instant) {
	if deadline < f.deadline {
		f.timer.Stop()
		f.deadline, f.timer = deadline, nil
	}
}

// expireNow responds with what is available instead of waiting for more.
func (f *fetchOp) expireNow() {
	f.deadline = f.handlers.env.Loop.Now()
	f.retry()
}

// onBacklogDrained retries the fetch once the response backlog may have room.
func (f *fetchOp) onBacklogDrained() {
	f.awaitsBacklog = false
	f.retry()
}

// minLoadWait is how long a follower's fetch waits for cold batches, even beyond its deadline.
const minLoadWait = 250 * time.Millisecond

// loadCold loads the cold batches concurrently, and then retries the fetch. A follower gets a response
// without them if they take long, because its other partitions stay in the ISR only while it fetches.
func (f *fetchOp) loadCold() {
	f.releaseReads()
	loads := f.startLoads(storage.LoadAwaited)
	f.pendingLoads, f.failedLoads = len(loads), f.failedLoads[:0]
	var overdue *task.Timer
	if loop := f.handlers.env.Loop; f.isFollower() {
		overdue = loop.At(max(f.deadline, loop.Now().Add(minLoadWait)), func() {
			f.loadsAreOverdue = true
			f.tryComplete()
		})
	}
	for _, c := range loads {
		c.done.Then(func(_ task.Done, err error) {
			if err != nil {
				f.failedLoads = append(f.failedLoads, failedLoad{c.partition, err})
			}
			if f.pendingLoads--; f.pendingLoads == 0 {
				overdue.Stop()
				f.tryComplete()
			}
		})
	}
}

// coldLoad is a cold read in progress.
type coldLoad struct {
	partition *replica.Partition
	done      *task.Pending[task.Done]
}

// startLoads loads the cold batches for which the read cache has room. If the fetch found nothing
// in that cache, the first is loaded regardless, so that other readers cannot starve it.
func (f *fetchOp) startLoads(priority storage.LoadPriority) (loads []coldLoad) {
	for i, c := range f.cold {
		priority := priority
		if i == 0 && !f.fromFile {
			priority = storage.LoadRequired
		}
		done := c.partition.Log.LoadToSend(c.offset, c.bytesMax, priority)
		if done == nil {
			break // later partitions must not overtake this one
		}
		if f.isFollower() {
			c.partition.FollowerAwaitsRead(f.replicaID, done)
		}
		loads = append(loads, coldLoad{c.partition, done})
	}
	return loads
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

// adaptFetch drops the per-partition errors from version 13 on, where clients use only the
// top-level error.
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
