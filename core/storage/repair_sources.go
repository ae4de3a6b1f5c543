package storage

import (
	"cmp"
	"errors"
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// mergeSource reads one replica for a merge, in offset order. It may be the log itself.
type mergeSource struct {
	*donor
	state donorState // when the merge began

	response          donation      // the last one, which later passes use again
	readBase, readEnd record.Offset // the offsets that it describes
	index, position   int           // its first batch that this pass may still need

	// unproven has the offsets that the source lacks, and at which another replica may have dropped
	// a tombstone for one of its records.
	unproven corrupt.Ranges
	// yieldEnd is the offset below which the source is used only if no other has a batch or a gap.
	// nextYieldEnd replaces it for the next pass.
	yieldEnd, nextYieldEnd record.Offset
}

type extentKind uint8

// The kinds of extents, in ascending order of preference.
const (
	extentMissing extentKind = iota // the offsets are corrupt, or are not in the source's log
	extentGap                       // the records were removed, by compaction or as an accepted loss
	extentBatch
)

// extent is what one source has at a range of offsets.
type extent struct {
	kind       extentKind
	base, end  record.Offset
	source     *mergeSource
	header     record.Header // of an extentBatch
	batch      []byte
	tombstones int // see countTombstones
}

func (e *extent) hasAllRecords() bool { return e.kind == extentBatch && hasAllRecords(&e.header) }

func (e *extent) isYielding() bool { return e.base < e.source.yieldEnd }

// errSourceChanged aborts a merge, because its batches may not fit together.
var errSourceChanged = errors.New("a replica's log changed while it was copied")

// localDonor returns the log itself as a donor.
func (r *repair) localDonor() *donor {
	send := func(t *task.Task, q []byte) ([]byte, error) { return r.log.directory.ServeRepair(t, q), nil }
	return &donor{send: send, isLocal: true}
}

// askState returns a replica's state, and can pause its compaction.
func (r *repair) askState(t *task.Task, d *donor, pauses bool) (donorState, error) {
	l := r.log
	m, err := r.ask(t, d, repairRequest{partitionKey: partitionKey{l.TopicID, l.Partition}, isWhole: pauses})
	return m.donorState, cmp.Or(r.checkStale(), err)
}

// findSources sets the sources: the log itself, and then the donors that respond.
func (m *merge) findSources(t *task.Task) error {
	for i, d := range append([]*donor{m.localDonor()}, m.donors...) {
		switch state, err := m.askState(t, d, false); {
		case err == nil:
			m.sources = append(m.sources, &mergeSource{donor: d, state: state})
		case i == 0 || errors.Is(err, errStale):
			return err
		default:
			m.absent = err
		}
	}
	return nil
}

// holdSources extends the pause of the donors' compaction, and fails if one has changed its log.
// Replicas that merge at the same time therefore see the same logs, and get the same result.
func (m *merge) holdSources(t *task.Task) error {
	if !m.isCompacted {
		return nil
	}
	for _, s := range m.sources[1:] {
		state, err := m.askState(t, s.donor, true)
		if err != nil {
			return err
		}
		if state.stamp != s.state.stamp {
			return errSourceChanged
		}
	}
	m.nextHold = t.Loop().Now().Add(donorPause / 2)
	return nil
}

// refill replaces the source's response by one for the offsets from at on.
func (m *merge) refill(t *task.Task, s *mergeSource, at, end record.Offset) (err error) {
	if c := m.log.corrupt.At(at); c != nil {
		end = min(end, c.End)
	}
	q := repairRequest{from: at, end: end}
	if m.isCompacted {
		q.end, q.isWhole = max(end, m.logEnd), true
	}
	if s.response, err = m.fetch(t, []*donor{s.donor}, q); err != nil {
		return err
	}
	s.readBase, s.readEnd, s.index, s.position = at, at, 0, 0
	switch n := len(s.response.headers); {
	case n > 0:
		s.readEnd = s.response.headers[n-1].EndOffset()
	case s.response.unknown == nil:
		s.readEnd = s.response.next
	case s == m.sources[0]:
		return s.response.unknown
	}
	return nil
}

// read returns the source's extent that begins at an offset. Only a batch may reach beyond end.
func (m *merge) read(t *task.Task, s *mergeSource, at, end record.Offset) (extent, error) {
	if at < s.readBase || at >= s.readEnd {
		if err := m.refill(t, s, at, end); err != nil {
			return extent{}, err
		}
	}
	r := &s.response
	if len(r.headers) == 0 {
		return extent{kind: extentMissing, base: at, end: min(r.next, end), source: s}, nil
	}
	for ; r.headers[s.index].EndOffset() <= at; s.index++ {
		s.position += r.headers[s.index].Length
	}
	h := &r.headers[s.index]
	e := extent{kind: extentGap, base: at, end: min(h.EndOffset(), end), source: s}
	// An empty batch matters only as the last batch of its producer.
	isFiller := h.Count == 0 && (h.ProducerID == record.NoProducer || h.BaseOffset < at || h.EndOffset() > end)
	// This log no longer lists an aborted transaction that its compaction has removed, so consumers
	// would take a donor's copy for committed.
	looksCommitted := s != m.sources[0] && h.Attributes.IsTransactional() && m.txns.outcomeOf(h) == endsCommitted
	switch {
	case h.BaseOffset > at: // Apache Kafka's compaction leaves no empty batches
		e.end = min(h.BaseOffset, end)
	case isFiller, looksCommitted && r.listsAsAborted(h):
	case looksCommitted && h.BaseOffset < m.log.compaction.purgedEnd() && !s.knowsOutcome(h):
		e.kind = extentMissing
	default:
		e.kind, e.end, e.header, e.batch = extentBatch, h.EndOffset(), *h, r.batches[s.position:][:h.Length]
	}
	err := m.countTombstones(t, &e)
	return e, err
}

// countTombstones sets e.tombstones, if compaction has removed records from a batch with tombstones.
func (m *merge) countTombstones(t *task.Task, e *extent) error {
	if e.header.Count == 0 || e.hasAllRecords() || !e.header.Attributes.HasDeleteHorizon() {
		return nil
	}
	m.log.directory.env.Work.Do(func(int) {
		// A batch that cannot be decoded is copied all the same.
		_ = m.scratch.scan(e.batch, &e.header, [2]uint64{}, func(r scannedRecord) bool {
			if r.isTombstone {
				e.tombstones++
			}
			return true
		})
	}).Wait(t)
	return m.checkStale()
}

// knowsOutcome reports whether the response would list the batch's transaction if that was aborted.
func (s *mergeSource) knowsOutcome(h *record.Header) bool {
	return h.BaseOffset < s.response.stableEnd
}

func (m *repairResponse) listsAsAborted(h *record.Header) bool {
	return slices.ContainsFunc(m.aborted, func(a segment.Aborted) bool {
		return a.Producer == h.ProducerID && a.First <= h.BaseOffset && h.BaseOffset <= a.Marker
	})
}
