package precondition

import (
	"slices"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
)

// This file follows the logs of the coordinators. Each batch that any leader appends points to the
// batch before it, so the history of a new leader's log is found from its last offset and epoch, and
// never read from the broker.

// coordinatorLog is one partition of an internal topic.
type coordinatorLog struct {
	key     view.LogKey
	topic   protocol.InternalTopic
	batches map[logPosition]*batch // by their ends
	terms   []*term                // the latest few, by ascending epoch

	// isUnknown is set once a leader's log has records whose append was not observed, or may lack some
	// before its end.
	isUnknown bool
	hasLost   bool // a leader has lacked committed records
}

// maxTerms is how many leaders of a log may still act at once.
const maxTerms = 4

// batch is a batch of a coordinator's log.
type batch struct {
	previous *batch
	logPosition
	sequence  uint64
	at        task.Instant  // by the clock of its leader
	wall      int64         // its timestamp
	topicsEnd record.Offset // in the metadata of its leader

	producer int64          // if it is transactional, and otherwise -1
	marker   *record.Marker // may be nil
	entries  []entry
}

// entry is a decoded record. The value of a tombstone is nil.
type entry struct {
	offset     record.Offset
	key, value protocol.Message
}

// term is the state that one leader's log describes.
type term struct {
	log     *coordinatorLog
	replica *replica.Partition
	epoch   record.LeaderEpoch
	beganAt task.Instant // by the clock of its leader
	last    *batch

	transactions map[string]*version[*transaction]
	ids          map[int64]string // the transactional ID of each producer
	groups       map[string]*group
	offsets      offsetTable
	shares       map[protocol.ShareSnapshotKey]*version[*shareState]
}

// version is one value in the history of a key. The nil version stands for the zero value.
type version[T any] struct {
	value    T
	batch    *batch // in which it has taken effect
	previous *version[T]
}

func (v *version[T]) latest() (value T) {
	if v != nil {
		value = v.value
	}
	return value
}

func (v *version[T]) then(value T, in *batch) *version[T] { return &version[T]{value, in, v} }

// window selects the versions that may justify a response.
type window struct {
	committed record.Offset
	since     uint64 // the start of the request
}

// wasCurrent reports whether a committed value that was current at some time in the window matches.
func (v *version[T]) wasCurrent(w window, matches func(T) bool) bool {
	for ; v != nil; v = v.previous {
		if v.batch.end <= w.committed && matches(v.value) {
			return true
		}
		if v.batch.sequence < w.since {
			return false
		}
	}
	return matches(v.latest())
}

// wasWritten reports whether a value that was appended and committed in the window matches.
func (v *version[T]) wasWritten(w window, matches func(T) bool) bool {
	for ; v != nil && v.batch.sequence > w.since; v = v.previous {
		if v.batch.end <= w.committed && matches(v.value) {
			return true
		}
	}
	return false
}

func internalTopic(name string) (protocol.InternalTopic, bool) {
	for _, topic := range []protocol.InternalTopic{protocol.ConsumerOffsets, protocol.TransactionState, protocol.ShareGroupState} {
		if name == topic.String() {
			return topic, true
		}
	}
	return 0, false
}

// OnLeader must be called when a replica of the process has begun to lead.
func (p *Process) OnLeader(r *replica.Partition) { p.termOf(r, r.Log.End()) }

// termOf returns the state of a leader's log, whose observed batches end at the offset. It is nil if
// that is not a coordinator's log, or is unknown.
func (p *Process) termOf(r *replica.Partition, end record.Offset) *term {
	topic, isInternal := internalTopic(r.Topic)
	if !isInternal {
		return nil
	}
	key, s := view.KeyOfLog(r.Log), p.stateOf(r)
	log := p.run.coordinatorLogs[key]
	if log == nil {
		log = &coordinatorLog{key: key, topic: topic, batches: map[logPosition]*batch{}}
		p.run.coordinatorLogs[key] = log
	}
	log.isUnknown = log.isUnknown || r.Log.IsCorrupt() || !p.run.env.IsCluster() && p.broker.MayHaveLostBytes()
	if !log.isUnknown && (s.term == nil || s.term.epoch != epochOf(r)) {
		s.term = log.beginTerm(r, end, p.now())
	}
	if log.isUnknown {
		return nil
	}
	return s.term
}

// beginTerm replays the batches of a new leader's log.
func (l *coordinatorLog) beginTerm(r *replica.Partition, end record.Offset, now task.Instant) *term {
	lastEpoch := r.Log.Epochs().Before()
	if end > r.Log.Start() {
		lastEpoch = r.Log.Epochs().At(end - 1)
	}
	t := &term{
		log: l, replica: r, epoch: epochOf(r), beganAt: now, last: l.batches[logPosition{lastEpoch, end}],
		transactions: map[string]*version[*transaction]{}, ids: map[int64]string{}, groups: map[string]*group{},
		offsets: newOffsetTable(), shares: map[protocol.ShareSnapshotKey]*version[*shareState]{},
	}
	if t.last == nil && end > 0 {
		l.isUnknown = true
		return nil
	}
	var history []*batch
	for b := t.last; b != nil; b = b.previous {
		history = append(history, b)
	}
	for _, b := range slices.Backward(history) {
		t.apply(b, nil)
	}
	at := len(l.terms)
	for at > 0 && l.terms[at-1].epoch > t.epoch {
		at--
	}
	l.hasLost = l.hasLost || at == len(l.terms) && end < l.committed()
	l.terms = slices.Insert(l.terms, at, t)
	l.terms = l.terms[max(len(l.terms)-maxTerms, 0):]
	return t
}

// committed returns the highest high watermark of the log's leaders.
func (l *coordinatorLog) committed() (end record.Offset) {
	for _, t := range l.terms {
		end = max(end, t.replica.HighWatermark())
	}
	return end
}

// apply applies a batch. Its records are checked for the process, unless that is nil for a replay.
func (t *term) apply(b *batch, p *Process) {
	if b.marker != nil {
		t.offsets.endTransaction(b)
	}
	for _, e := range b.entries {
		switch t.log.topic {
		case protocol.TransactionState:
			t.applyTransaction(b, e, p)
		case protocol.ConsumerOffsets:
			t.applyGroup(b, e, p)
		case protocol.ShareGroupState:
			t.applyShare(b, e, p)
		}
	}
}

// OnAppend must be called with each batch that a leader of the process has appended.
func (p *Process) OnAppend(r *replica.Partition, base record.Offset, bytes []byte) {
	h, err := record.ParseHeader(bytes)
	if err != nil {
		return
	}
	p.recordPlacement(r, base, bytes)
	p.checkAdmission(r, &h)
	if h.Attributes.IsTransactional() && !h.Attributes.IsControl() {
		p.checkCurrentHistory(h.ProducerID, "appends a transactional batch of")
	}
	p.recordBatchTime(r, base, &h)
	var marker *record.Marker
	if h.Attributes.IsMarker() {
		parsed, _ := record.ParseMarker(bytes, &h)
		marker = &parsed
	}
	if h.Attributes.IsTransactional() {
		p.checkBoundary(r, base, &h, marker)
	}
	t := p.termOf(r, base)
	if t == nil {
		return
	}
	b := &batch{
		previous: t.last, logPosition: logPosition{t.epoch, r.Log.End()}, sequence: p.run.next(), at: p.now(),
		wall: h.MaxTimestamp, topicsEnd: p.image().TopicsEnd, producer: -1, marker: marker,
	}
	if h.Attributes.IsTransactional() {
		b.producer = h.ProducerID
	}
	if marker == nil {
		b.entries, err = decodeEntries(t.log.topic, base, bytes, &h)
	}
	// A restored cluster may use a position twice, and a client may produce anything to an internal topic.
	if t.log.batches[b.logPosition] != nil || err != nil {
		t.log.isUnknown = true
		return
	}
	t.log.batches[b.logPosition], t.last = b, b
	t.apply(b, p)
}

func decodeEntries(topic protocol.InternalTopic, base record.Offset, bytes []byte, h *record.Header) (entries []entry, err error) {
	err = record.Walk(slices.Clone(bytes[record.HeaderBytes:h.Length]), h.Count, func(r *record.Record) (err error) {
		e := entry{offset: base + record.Offset(r.OffsetDelta)}
		if e.key, err = topic.DecodeKey(r.Key); err == nil && r.Value != nil {
			e.value, _, err = topic.DecodeValue(e.key.APIKey(), r.Value)
		}
		entries = append(entries, e)
		return err
	})
	return entries, err
}

// coordinatorOf returns the state with which this broker coordinates a key, and the versions that may
// justify its response to a request. The state is nil if it is unknown, or if the broker has lost the
// leadership while the response waited for other keys.
func (p *Process) coordinatorOf(topic protocol.InternalTopic, key string, since uint64) (*term, window) {
	known := p.image().Topics.At(topic.String())
	if known == nil {
		return nil, window{}
	}
	r := p.replicaOf("", known.ID, api.PartitionOf(key, known.Partitions.Len()))
	if r == nil || !r.IsLeader() {
		return nil, window{}
	}
	t, committed := p.termOf(r, r.Log.End()), r.HighWatermark()
	if t != nil && t == t.log.newest() { // a new leader's high watermark lags behind its predecessor's
		committed = max(committed, min(t.log.committed(), r.EpochStart()))
	}
	return t, window{committed, since}
}

// anyLog reports whether a log of the topic that has had a leader matches, or has lost records so that
// the result is unknown.
func (c *Checker) anyLog(topic protocol.InternalTopic, matches func(*coordinatorLog) bool) bool {
	for _, l := range c.coordinatorLogs {
		if l.topic == topic && (l.isUnknown || l.hasLost || c.env.Obligations.HasLostCommitted(l.key) || matches(l)) {
			return true
		}
	}
	return false
}

// newest returns the term with the highest epoch, which has all committed records.
func (l *coordinatorLog) newest() *term { return l.terms[len(l.terms)-1] }
