package api

import (
	"math"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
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
//
// fetch_follower.go and fetch_consumer.go say what each gets from a partition. This file decides
// when to read and when to respond.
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
		h.options.Budget.RecordFullKinds(f.replicaID, m.FullStateKinds)
		f.isPeer = true
	}
	f.context.createsSession = f.context.createsSession && !fails
	if f.context.incremental {
		f.context.session.inFlight = f
	}
	f.deadline = h.env.Loop.Now().Add(f.maxWait())
	f.readAndDecide(t)
}

// rejectFetchSession responds with a session error, which makes the client start a new session.
func (h *Handlers) rejectFetchSession(r *wire.Request, err error) {
	h.env.Probe.Hit(simhook.ProbeFetchFailed)
	response := &protocol.FetchResponse{}
	response.ErrorCode, _ = errorCode(err)
	r.Respond(response, nil)
}

// fetchState says what a fetch is doing, and thus what a wakeup means to it. Each read ends in one
// of the three waiting states, or with the response.
type fetchState uint8

const (
	fetchReading         fetchState = iota // builds the response, over several steps if it is sliced
	fetchReadingStale                      // was woken during the read, so it reads again instead of parking
	fetchCounting                          // adds new batches to its tally
	fetchParked                            // waits for a change in a partition, or for the deadline
	fetchLoading                           // waits for cold batches
	fetchAwaitingBacklog                   // waits for room in the response backlog
	fetchDone
)

func (s fetchState) isReading() bool { return s == fetchReading || s == fetchReadingStale }

// fetchOp is an in-progress Fetch request.
type fetchOp struct {
	handlers  *Handlers
	request   *wire.Request
	message   *protocol.FetchRequest // for an incremental fetch, Topics is replaced by the dirty partitions
	context   *fetchContext
	replicaID int32 // the follower's broker ID, or -1 for a consumer
	isSliced  bool  // has too many partitions for one step
	isPeer    bool  // is from a registered broker that understands the extensions

	state     fetchState
	deadline  task.Instant
	watcher   *replica.Watcher
	timer     *task.Timer
	parkCount int
	tally     *fetchTally // nil until the fetch has parked readsBeforeTally times
	loads     coldLoads

	quotaBytes       int              // record bytes that the client's quota and the response backlog allow
	sessionPartition *cachedPartition // the partition being read, for an incremental fetch
	found            fetchResult
	response         protocol.FetchResponse
}

// tryComplete handles a wakeup.
func (f *fetchOp) tryComplete() {
	switch f.state {
	case fetchParked:
		if f.staysParked() {
			f.awaitWakeup()
		} else {
			f.startRead()
		}
	case fetchReading:
		f.state = fetchReadingStale
	case fetchAwaitingBacklog:
		if f.request.Closed() {
			f.abandon()
		}
	case fetchReadingStale, fetchCounting, fetchLoading, fetchDone:
	}
}

// resumeFrom ends a wait for cold batches or for the response backlog, unless it has ended already.
func (f *fetchOp) resumeFrom(wait fetchState) {
	if f.state == wait {
		f.startRead()
	}
}

// startRead reads the partitions again, in a task if they are too many for one step.
func (f *fetchOp) startRead() {
	f.state = fetchReading
	if f.isSliced || f.context.incremental && f.context.session.dirtyCount() > f.handlers.slicer.budget {
		f.handlers.slicer.start(f.readAndDecide)
	} else {
		f.readAndDecide(nil)
	}
}

// readAndDecide reads the available records, and responds if they suffice. Otherwise it loads cold
// batches or parks. With a non-nil task the read is time-sliced, and each partition is watched from
// the moment it is read.
func (f *fetchOp) readAndDecide(t *task.Task) {
	f.state = fetchReading // the read covers all wakeups so far
	if f.request.Closed() {
		f.abandon()
		return
	}
	wait := f.updateQuota()
	if wait > 0 {
		f.throttle(wait)
		return
	}
	f.resetTally()
	switch {
	case f.context.incremental:
		f.message.Topics = f.context.dirtyTopics()
	case t != nil && f.tally == nil:
		f.watcher = f.newWatcher()
	}
	f.read(t)
	minBytes := f.minBytes()
	late := f.handlers.env.Loop.Now() >= f.deadline
	if mutant.On(mutant.ExpiredFetchSpins) {
		late = false
	}
	if mutant.On(mutant.FetchWaitsForStore) && f.found.awaitsStore {
		f.parkForStore()
		return
	}
	isEmptyRequest := len(f.message.Topics) == 0 && !f.context.incremental
	mayPark := !late && !f.skipsWait(minBytes) && !isEmptyRequest
	hasEnough := f.found.bytes > 0 && f.found.bytes >= minBytes
	switch {
	case f.found.mustRespond, hasEnough, len(f.found.cold) == 0 && !mayPark:
		if late && f.found.bytes == 0 {
			f.handlers.env.Probe.Hit(simhook.ProbeFetchTimedOut)
		}
		f.respondIfRoom(t)
	case len(f.found.cold) > 0 && f.found.bytes == 0:
		f.discardRead()
		f.loadCold()
	case len(f.found.cold) > 0: // send what is in memory, and leave the rest to the next fetch
		f.respondIfRoom(t)
	default:
		f.discardRead()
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

// respondIfRoom responds, or discards the read and waits for the response backlog (rule T9).
func (f *fetchOp) respondIfRoom(t *task.Task) {
	if f.request.TakeRoom(f.found.bytes) {
		f.respond(t)
		return
	}
	f.discardRead()
	f.response.Responses = nil
	f.state = fetchAwaitingBacklog
	f.request.AwaitRoom(f.found.bytes, f.onBacklogDrained)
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
	slices := f.found.slices
	f.found.slices = nil
	f.context.finishResponse(t, &f.response)
	f.addCoordinatorSizes()
	f.recordMetrics(t)
	if !f.isFollower() {
		f.handlers.quotas.recordFetch(f.request, f.found.bytes)
		if f.found.bytes == 0 { // newer records may be on another broker
			f.handlers.redirect(f.request)
		}
	}
	release := func() { releaseAll(slices) }
	if len(slices) > 2*f.handlers.slicer.budget {
		h := f.handlers
		release = func() { h.releaseIncrementally(slices) }
	}
	f.complete(release)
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

// abandon completes a fetch whose connection has closed.
func (f *fetchOp) abandon() {
	f.handlers.env.Probe.Hit(simhook.ProbeFetchAbandoned)
	f.complete(nil)
}

func (f *fetchOp) complete(release func()) {
	f.state = fetchDone
	f.timer.Stop()
	f.watcher.Cancel()
	f.dropTally()
	if s := f.context.session; s != nil && s.inFlight == f {
		s.inFlight = nil
	}
	f.request.Respond(&f.response, release)
}

// park waits for a change in one of the partitions, or for the deadline.
func (f *fetchOp) park() {
	isStale := f.state == fetchReadingStale
	f.state = fetchParked
	f.parkCount++
	if f.tally != nil {
		f.tally.isUsable = !f.found.awaitsStore
	}
	if isStale {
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
	probe.Hit(simhook.ProbeFetchParked)
	if mutant.On(mutant.ExpiredFetchSpins) {
		f.timer = nil
	}
	if f.timer == nil {
		f.timer = f.handlers.env.Loop.At(f.deadline, f.retry)
		f.request.OnPressure(f.expireNow)
	}
	if probe.Chance(simhook.BuggifyFetchSpurious) {
		f.handlers.env.Loop.Later(f.retry)
	}
}

func (f *fetchOp) newWatcher() *replica.Watcher {
	return &replica.Watcher{Notify: func() {
		f.handlers.env.Probe.Hit(simhook.ProbeFetchWoken)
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
	f.handlers.env.Probe.Hit(simhook.ProbeFetchWoken)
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
	f.watcher.Cancel()
	f.resumeFrom(fetchAwaitingBacklog)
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
