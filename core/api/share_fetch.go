package api

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/share"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/tier"
	"barnabas/core/wire"
)

// shareFetch acquires records for a share consumer and returns them.
//
// Key 78, versions 1–2 (flexible).
//
//   - Every request belongs to a session (see share_session.go). The first one may not carry
//     acknowledgements.
//   - Records are acquired in the step that responds. They are released when the member releases
//     them, the lock expires, or the connection closes.
//   - A fetch with acknowledgements does not wait for records, because the response carries their
//     outcome.
//   - A fetch with MaxRecords 0 acquires nothing and does not wait. IsRenewAck requires MaxRecords 0.
//   - Batches are sent whole. AcquiredRecords lists the records in them that the member has
//     acquired.
func (h *Handlers) shareFetch(r *wire.Request, m *protocol.ShareFetchRequest) {
	if err := h.checkShareRequest(r, m.GroupId.Value, m.MemberId.Value); err != nil {
		h.reject(r, err)
		return
	}
	if m.IsRenewAck && (m.MaxRecords != 0 || m.MaxBytes != 0 || m.MinBytes != 0 || m.MaxWaitMs != 0) {
		h.reject(r, fmt.Errorf("%w: with IsRenewAck, MaxRecords, MaxBytes, MinBytes and MaxWaitMs must be 0",
			protocol.ErrInvalidRequest))
		return
	}
	acks := shareFetchAcks(m)
	var session *shareSession
	var err error
	if m.ShareSessionEpoch == initialShareEpoch {
		if len(acks) > 0 {
			h.reject(r, fmt.Errorf("%w: the first fetch of a share session must not carry acknowledgements", protocol.ErrInvalidRequest))
			return
		}
		session, err = h.shareSessions.create(r, m.GroupId.Value, m.MemberId.Value)
	} else {
		session, err = h.shareSessions.find(r, m.GroupId.Value, m.MemberId.Value, m.ShareSessionEpoch)
	}
	if err != nil {
		h.reject(r, err)
		return
	}
	f := &shareFetchOp{
		handlers: h, request: r, message: m, session: session, config: h.options.Shares.SettingsOf(session.group),
		deadline: h.env.Loop.Now().Add(time.Duration(m.MaxWaitMs) * time.Millisecond),
	}
	if m.ShareSessionEpoch == finalShareEpoch {
		h.acknowledge(r, session, acks, func(rows []ackResult) {
			h.shareSessions.close(session)
			f.ackResults = rows
			f.respond(nil)
		})
		return
	}
	if err := h.shareSessions.addPartitions(session, m.Topics); err != nil {
		h.shareSessions.close(session)
		h.reject(r, err)
		return
	}
	session.bumpEpoch()
	left := 2
	proceed := func() {
		if left--; left == 0 {
			f.tryComplete()
		}
	}
	h.acknowledge(r, session, acks, func(rows []ackResult) {
		if f.ackResults = rows; len(rows) > 0 || m.MaxRecords <= 0 {
			f.deadline = 0
		}
		proceed()
	})
	// after acknowledge, because these partitions may have acknowledgements
	h.shareSessions.forgetPartitions(session, m.ForgottenTopicsData)
	proceed()
}

// checkShareRequest authorizes a share request, and validates the feature level, group ID and
// member ID.
func (h *Handlers) checkShareRequest(r *wire.Request, group, member string) error {
	if err := h.check(r, OperationRead, ResourceGroup, group); err != nil {
		return err
	}
	if !h.image().HasShareGroups() {
		return fmt.Errorf("%w: the cluster has share.version=0; run: barnabas cluster feature upgrade share.version=1", protocol.ErrUnsupportedVersion)
	}
	if err := checkGroupID(group); err != nil {
		return err
	}
	if member == "" {
		return fmt.Errorf("%w: the member ID is empty", protocol.ErrInvalidRequest)
	}
	return nil
}

// shareFetchOp is an in-progress ShareFetch request.
type shareFetchOp struct {
	handlers      *Handlers
	request       *wire.Request
	message       *protocol.ShareFetchRequest
	session       *shareSession
	config        ShareSettings
	ackResults    []ackResult
	deadline      task.Instant
	timer         *task.Timer
	watcher       *replica.Watcher
	parkedOn      []*sharePartition // the share partitions that can wake it
	awaitsBacklog bool              // waiting for the response backlog to drain
	pendingLoads  int
	failedLoads   []failedLoad
	scan          shareScan
	scanCount     int         // completed scans
	tally         *shareTally // nil until readsBeforeTally scans have completed

	hasMoreToSkip bool // a partition reached simhook.KnobSkippedReads in this step
	isCutShort    bool // a size limit cut a read short in this step, so waiting could not enlarge it
	nodes         []protocol.ShareFetchNodeEndpoint
}

// shareRead is the result of reading one partition.
type shareRead struct {
	partition *shareSessionPartition
	from      record.Offset
	slice     *storage.Slice
	source    logRead
	batches   []shareBatch
	available int // how many of the records the member could acquire, up to the number wanted
	err       error
}

// isUrgent reports whether the result completes the fetch regardless of MinBytes. Remote records do,
// because waiting would hold their room in the cache.
func (one *shareRead) isUrgent() bool {
	if one.err != nil {
		return !one.source.isStoreFailure(one.err)
	}
	return one.source.isRemote
}

// shareBatch locates one record batch within a storage.Slice.
type shareBatch struct {
	share.LogBatch
	part, from, to int
}

// tryComplete reads the available records and responds if they suffice. Otherwise it loads cold
// batches, or waits until a partition changes.
func (f *shareFetchOp) tryComplete() {
	h := f.handlers
	switch {
	case f.pendingLoads > 0 || f.scan.isYielding || f.request.Responded():
		return
	case f.request.Closed() || f.session.isClosed:
		f.respond(nil)
		return
	case f.awaitsBacklog:
		return
	}
	quotaBytes, wait := h.fetchAllowance(f.request)
	if wait > 0 {
		h.quotas.throttle(f.request, quota.Consume, wait)
		f.respond(nil)
		return
	}
	if f.scan.window == 0 {
		f.scan = shareScan{rotation: f.session.rotation, isFinal: h.env.Loop.Now() >= f.deadline}
		f.resetTally()
	}
	reads, cold := f.read(quotaBytes)
	bytes, urgent := 0, false
	for i := range reads {
		urgent = urgent || reads[i].isUrgent()
		if reads[i].slice != nil {
			bytes += reads[i].slice.Bytes
		}
	}
	late := f.scan.isFinal && (bytes > 0 || f.isLastWindow())
	switch {
	case urgent || late && len(cold) == 0 || bytes > 0 && f.isCutShort || f.hasMinBytes(bytes, quotaBytes):
		if f.request.TakeRoom(bytes) {
			f.respond(reads)
			return
		}
		releaseReads(reads)
		f.awaitsBacklog = f.request.AwaitRoom(bytes, f.onBacklogDrained)
	case len(cold) > 0:
		releaseReads(reads)
		f.loadCold(cold)
	default:
		releaseReads(reads)
		if f.hasMoreToSkip {
			f.yield()
			return
		}
		f.finishWindow()
	}
}

func (f *shareFetchOp) hasMinBytes(bytes, quotaBytes int) bool {
	return bytes > 0 && bytes >= min(int(f.message.MinBytes), quotaBytes)
}

func releaseReads(reads []shareRead) {
	for i := range reads {
		if reads[i].slice != nil {
			reads[i].slice.Release()
		}
	}
}

// firstShareReadBytes is how much a share fetch reads before it checks whether it has MaxRecords.
// The size limits alone would allow thousands of small batches for each one that it acquires.
const firstShareReadBytes = 64 << 10

func (f *shareFetchOp) firstReadBytes() int { return max(firstShareReadBytes, int(f.message.MinBytes)) }

// read reads one window of the session's partitions, within the response size limit and the
// client's quota, until it has MaxRecords.
func (f *shareFetchOp) read(bytesMax int) (reads []shareRead, cold []coldRead) {
	if f.message.IsRenewAck {
		return nil, nil // a renewal acquires no records
	}
	f.hasMoreToSkip, f.isCutShort = false, false
	partitions, rotation := f.window()
	count := len(partitions)
	left := min(int(f.message.MaxBytes), f.handlers.options.FetchBytesMax, bytesMax)
	partitionBytes, bytes, wanted := f.handlers.env.Knobs.Of(simhook.KnobSharePartition), new(int), int(f.message.MaxRecords)
	for i := range count {
		entry := partitions[(rotation+i)%count]
		one := shareRead{partition: entry}
		size := min((left-*bytes)/(count-i), partitionBytes)
		if wanted <= 0 && *bytes >= f.firstReadBytes() {
			size = 0
		}
		one.err = f.readPartition(&one, size, wanted, *bytes == 0, &cold)
		if one.slice != nil {
			*bytes, wanted = *bytes+one.slice.Bytes, wanted-one.available
		}
		f.tally.recordRead(&one, size, bytes)
		if one.slice != nil || one.err != nil {
			reads = append(reads, one)
		}
	}
	return reads, cold
}

// readPartition reads the batches from which the member could acquire records.
func (f *shareFetchOp) readPartition(one *shareRead, bytesMax, wanted int, whole bool, cold *[]coldRead) error {
	h, entry := f.handlers, one.partition
	p, err := h.sharePartitions.findLeader(f.request, entry.sharePartitionID)
	if err != nil {
		entry.leave(f.session)
		return err
	}
	if f.message.MaxRecords <= 0 {
		return nil
	}
	if entry.shared != nil && entry.shared.isClosed && !entry.shared.isFenced {
		entry.shared = nil
	}
	if entry.shared == nil {
		entry.shared = h.sharePartitions.join(f.session.group, entry.topic, p)
	}
	q := entry.shared
	if q.isFenced {
		return protocol.ErrNotLeaderOrFollower
	}
	if !q.isReady() {
		return nil
	}
	q.followLogStart()
	for passed := 0; q.isReady(); passed++ {
		if passed == h.env.Knobs.Of(simhook.KnobSkippedReads) {
			f.hasMoreToSkip = true
			break
		}
		at, limit := f.nextRange(q)
		if at >= limit {
			break
		}
		if bytesMax <= 0 && !whole {
			f.isCutShort = true
			break
		}
		slice, parts, err := f.readBatches(one, at, limit, bytesMax, wanted, whole)
		if errors.Is(err, tier.ErrPending) && !one.source.isStoreFailure(err) {
			break
		}
		if errors.Is(err, storage.ErrNotInMemory) {
			for _, b := range f.failedLoads {
				if b.partition == p {
					return b.err
				}
			}
			if len(*cold) < h.maxColdReads {
				*cold = append(*cold, coldRead{p, at, bytesMax})
			}
			break
		}
		if err != nil {
			slice.Release()
			return err
		}
		if len(parts) == 0 {
			f.isCutShort = f.isCutShort || slice.More
			slice.Release()
			break
		}
		if slices.ContainsFunc(parts, func(part shareBatch) bool { return !part.Skip }) {
			one.from, one.slice, one.batches = at, slice, parts
			f.isCutShort = f.isCutShort || slice.More
			break
		}
		// Nothing here is deliverable, so let the share partition advance past it.
		slice.Release()
		one.source.remote.Consume(parts[len(parts)-1].Last + 1)
		q.state.Acquire(f.session.holder, q.now(), &f.config.Config, at, piecesOf(parts), 0, 0)
	}
	q.onStateChanged()
	return nil
}

// nextRange returns the offsets of a ready share partition that the member may read next.
func (f *shareFetchOp) nextRange(q *sharePartition) (at, limit record.Offset) {
	at, has := q.state.NextFetchOffset(q.now(), &f.config.Config)
	if !has {
		return 0, 0
	}
	limit = q.partition.VisibleEnd()
	if f.config.ReadCommitted {
		limit = q.partition.LastStableOffset()
	}
	if mutant.On(mutant.QueueReadsOpen) {
		limit = q.partition.VisibleEnd()
	}
	return at, limit
}

// readBatches reads and lists the batches from an offset. It doubles the size of the read, up to
// bytesMax, until the member could acquire the wanted records or all that the lock limit allows.
// The errors are those of logReader.read.
func (f *shareFetchOp) readBatches(one *shareRead, at, limit record.Offset, bytesMax, wanted int, whole bool) (
	slice *storage.Slice, parts []shareBatch, err error,
) {
	q := one.partition.shared
	reader, size := logReader{f.handlers, q.partition}, min(f.firstReadBytes(), bytesMax)
	if reader.isRemote(at) { // a remote read also starts loads, according to its size
		size = bytesMax
	}
	lockableEnd := q.state.End() + record.Offset(int64(f.config.MaxRecordLocks)-q.state.InFlight())
	for ; ; size = min(2*size, bytesMax) {
		slice = &storage.Slice{}
		if one.source, err = reader.readFor(f.request, slice, at, limit, size, whole); err != nil {
			return slice, nil, err
		}
		parts = f.listBatches(&one.source, slice, at, limit)
		one.available = q.state.Acquirable(q.now(), &f.config.Config, at, piecesOf(parts), wanted, len(q.waiting))
		isEnough := len(parts) > 0 && (one.available >= wanted || slice.End >= lockableEnd)
		if isEnough || !slice.More || size == bytesMax {
			return slice, parts, nil
		}
		slice.Release()
	}
}

// listBatches lists the batches of a slice. A gap without batches, up to limit, is returned as one
// batch to skip.
func (f *shareFetchOp) listBatches(read *logRead, slice *storage.Slice, at, limit record.Offset) (all []shareBatch) {
	if slice.Bytes == 0 {
		if end := min(read.log.GapEnd(at), limit); end > at {
			all = append(all, shareBatch{LogBatch: share.LogBatch{First: at, Last: end - 1, Skip: true}})
		}
		return all
	}
	var aborted []storage.AbortedTransaction
	if f.config.ReadCommitted {
		aborted = slices.SortedFunc(slices.Values(read.abortedBelow(slice.End)), compareAborted)
	}
	isAborted := func(h *record.Header) bool {
		i, _ := slices.BinarySearchFunc(aborted, storage.AbortedTransaction{Producer: h.ProducerID, Marker: h.BaseOffset + 1}, compareAborted)
		return i < len(aborted) && h.Attributes.IsTransactional() && aborted[i].Producer == h.ProducerID && aborted[i].First <= h.BaseOffset
	}
	for i, part := range slice.Parts {
		for from := 0; from < len(part); {
			header, err := record.ParseHeader(part[from:])
			if err != nil {
				return all // unreachable, because the log returns only whole batches
			}
			to := from + header.Length
			isVoid := header.Count == 0 || header.Attributes.IsControl() || isAborted(&header)
			if mutant.On(mutant.QueueGapStands) && isVoid {
				from = to
				continue
			}
			all = append(all, shareBatch{
				LogBatch: share.LogBatch{First: header.BaseOffset, Last: header.LastOffset(), Skip: isVoid},
				part:     i, from: from, to: to,
			})
			from = to
		}
	}
	return all
}

// compareAborted orders aborted transactions by producer, and then by marker offset.
func compareAborted(a, b storage.AbortedTransaction) int {
	return cmp.Or(cmp.Compare(a.Producer, b.Producer), cmp.Compare(a.Marker, b.Marker))
}

func piecesOf(parts []shareBatch) []share.LogBatch {
	pieces := make([]share.LogBatch, len(parts))
	for i := range parts {
		pieces[i] = parts[i].LogBatch
	}
	return pieces
}

// respond acquires the records that were read and sends the response.
func (f *shareFetchOp) respond(reads []shareRead) {
	f.unpark()
	f.timer.Stop()
	h, response := f.handlers, protocol.NewShareFetchResponse()
	response.AcquisitionLockTimeoutMs = int32(f.config.LockDuration.Milliseconds())
	rows := make([]shareFetchResult, 0, len(reads)+len(f.ackResults))
	maxRecords := int(f.message.MaxRecords)
	f.session.rotation += f.scan.window + 1
	bytes := 0
	for i := range reads {
		one := &reads[i]
		row := newShareFetchResult(one.partition.sharePartitionID)
		if one.err != nil {
			row.ErrorCode, row.ErrorMessage = errorCode(one.err)
			f.setLeaderHint(one.partition.sharePartitionID, &row.ShareFetchPartitionData)
		} else if q := one.partition.shared; maxRecords > 0 && q != nil && q.isReady() {
			acquired := q.state.Acquire(f.session.holder, q.now(), &f.config.Config, one.from, piecesOf(one.batches), maxRecords, len(q.waiting))
			q.onStateChanged()
			if len(acquired) > 0 {
				h.env.Probe.Hit(simhook.ProbeShareAcquired)
				one.source.remote.Consume(acquired[len(acquired)-1].Last + 1)
			}
			for _, g := range acquired {
				maxRecords -= int(g.Last-g.First) + 1
				row.AcquiredRecords = append(row.AcquiredRecords, protocol.AcquiredRecords{
					FirstOffset: int64(g.First), LastOffset: int64(g.Last), DeliveryCount: g.DeliveryCount,
				})
			}
			row.Records = one.records(acquired)
			bytes += row.Records.Len()
		}
		rows = append(rows, row)
	}
	f.handlers.quotas.recordFetch(f.request, bytes)
	response.Responses = f.mergeResults(rows)
	response.NodeEndpoints = f.nodes
	f.request.Respond(response, func() { releaseReads(reads) })
}

// records returns the batches that contain acquired records.
func (one *shareRead) records(acquired []share.AcquiredRange) (r protocol.Records) {
	r.Bytes = []byte{}
	last, end := -1, 0
	for _, p := range one.batches {
		for len(acquired) > 0 && acquired[0].Last < p.First {
			acquired = acquired[1:]
		}
		if len(acquired) == 0 {
			break
		}
		if acquired[0].First > p.Last {
			continue
		}
		if p.part == last && p.from == end {
			n := len(r.Parts) - 1
			r.Parts[n] = r.Parts[n][:len(r.Parts[n])+p.to-p.from]
		} else {
			r.Parts = append(r.Parts, one.slice.Parts[p.part][p.from:p.to])
		}
		last, end = p.part, p.to
	}
	return r
}

// shareFetchResult is one partition's result, before the results are grouped by topic.
type shareFetchResult struct {
	topic protocol.UUID
	protocol.ShareFetchPartitionData
}

func (r *shareFetchResult) id() sharePartitionID { return sharePartitionID{r.topic, r.PartitionIndex} }

func newShareFetchResult(id sharePartitionID) shareFetchResult {
	row := shareFetchResult{id.topic, protocol.NewShareFetchPartitionData()}
	row.PartitionIndex, row.Records.Bytes = id.partition, []byte{}
	row.CurrentLeader = protocol.ShareFetchLeaderIdAndEpoch{LeaderId: metadata.NoLeader, LeaderEpoch: -1}
	return row
}

// mergeResults adds the acknowledgement outcomes to the fetch results and groups them by topic.
// Every partition in the request gets a result.
func (f *shareFetchOp) mergeResults(rows []shareFetchResult) (topics []protocol.ShareFetchableTopicResponse) {
	at := make(map[sharePartitionID]int, len(rows))
	for i := range rows {
		at[rows[i].id()] = i
	}
	find := func(id sharePartitionID) int {
		i, has := at[id]
		if !has {
			i, at[id] = len(rows), len(rows)
			rows = append(rows, newShareFetchResult(id))
		}
		return i
	}
	for i := range f.message.Topics {
		for k := range f.message.Topics[i].Partitions {
			find(sharePartitionID{f.message.Topics[i].TopicId, f.message.Topics[i].Partitions[k].PartitionIndex})
		}
	}
	for _, a := range f.ackResults {
		i := find(a.sharePartitionID)
		rows[i].AcknowledgeErrorCode, rows[i].AcknowledgeErrorMessage = errorCode(a.err)
	}
	topicIndex := make(map[protocol.UUID]int)
	for i := range rows {
		n, has := topicIndex[rows[i].topic]
		if !has {
			n = len(topics)
			topicIndex[rows[i].topic] = n
			topics = append(topics, protocol.ShareFetchableTopicResponse{TopicId: rows[i].topic})
		}
		topics[n].Partitions = append(topics[n].Partitions, rows[i].ShareFetchPartitionData)
	}
	return topics
}

// setLeaderHint adds the current leader and its endpoint to the response (KIP-951).
func (f *shareFetchOp) setLeaderHint(id sharePartitionID, row *protocol.ShareFetchPartitionData) {
	h := f.handlers
	known, err := h.lookupPartition(f.request, OperationRead, "", id.topic, id.partition)
	if err != nil || known.Leader == h.options.Self {
		return
	}
	row.CurrentLeader = protocol.ShareFetchLeaderIdAndEpoch{LeaderId: known.Leader, LeaderEpoch: known.LeaderEpoch}
	if node, reached := h.nodeEndpoint(f.request, known.Leader); reached {
		f.nodes = appendUnique(f.nodes, protocol.ShareFetchNodeEndpoint(node))
	}
}

// watch retries the fetch when one of the partitions grows or has records released.
func (f *shareFetchOp) watch(partitions []*shareSessionPartition) {
	if f.watcher == nil {
		f.watcher = &replica.Watcher{Notify: f.retry}
	}
	for _, entry := range partitions {
		if q := entry.shared; q != nil {
			if one := f.tally.at(q); one != nil {
				one.watch(f, q)
			} else {
				q.partition.Watch(f.watcher)
			}
			q.waiting, f.parkedOn = append(q.waiting, f), append(f.parkedOn, q)
		}
	}
}

// park waits for a watched partition or the deadline.
func (f *shareFetchOp) park() {
	if f.timer == nil {
		f.timer = f.handlers.env.Loop.At(f.deadline, f.retry)
		f.request.OnPressure(f.expireNow)
	}
}

func (f *shareFetchOp) unpark() {
	f.watcher.Cancel()
	for _, q := range f.parkedOn {
		q.waiting = slices.DeleteFunc(q.waiting, func(one *shareFetchOp) bool { return one == f })
		f.tally.at(q).stopWatching()
	}
	f.watcher, f.parkedOn, f.tally = nil, nil, nil
}

func (f *shareFetchOp) retry() {
	if f.scan.window > 0 {
		f.scan.isStale = true
		return
	}
	f.unpark()
	f.tryComplete()
}

// expireNow responds with what is available instead of waiting for more.
func (f *shareFetchOp) expireNow() {
	f.deadline = f.handlers.env.Loop.Now()
	f.retry()
}

// onBacklogDrained retries the fetch once the response backlog may have room.
func (f *shareFetchOp) onBacklogDrained() {
	f.awaitsBacklog = false
	f.tryComplete()
}

// loadCold loads the cold batches, and then retries the fetch.
func (f *shareFetchOp) loadCold(cold []coldRead) {
	f.pendingLoads, f.failedLoads = len(cold), f.failedLoads[:0]
	line := new(gateLine)
	for _, c := range cold {
		reader := logReader{f.handlers, c.partition}
		load := func() *task.Pending[task.Done] { return reader.load(c.offset) }
		readAdmitted(reader, line, load, func(_ task.Done, err error) {
			if err != nil {
				f.failedLoads = append(f.failedLoads, failedLoad{c.partition, err})
			}
			if f.pendingLoads--; f.pendingLoads == 0 {
				f.tryComplete()
			}
		})
	}
}

func rejectShareFetch(_ *protocol.ShareFetchRequest, err error) *protocol.ShareFetchResponse {
	response := protocol.NewShareFetchResponse()
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	return response
}

func shareFetchResources(m *protocol.ShareFetchRequest, name resourceVisitor) {
	name.group(m.GroupId.Value)
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions("", t.TopicId, mapSlice(t.Partitions, func(p *protocol.ShareFetchFetchPartition) int32 { return p.PartitionIndex }))
	}
}
