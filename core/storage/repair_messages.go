package storage

import (
	"barnabas/core/internal/logmatch"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// Readers of a repair's messages ignore trailing bytes, so that a later release can add fields.

// repairRequest asks a donor for the batches from the one that contains an offset.
type repairRequest struct {
	partitionKey
	from, end record.Offset
	// isWhole means that the requester reads the whole log, so the donor pauses compaction.
	isWhole bool
	// isVerification means that the request ends before this field, as those of "barnabas cluster
	// verify" do. With isWhole, the donor must then have reached end.
	isVerification bool
	// isComparison means that the requester needs no holeBytes, which cost a scan of the hole.
	isComparison bool
	// wantsSpans asks for spans instead of batches.
	wantsSpans bool
}

func (q *repairRequest) encode() []byte {
	w := protocol.NewWriter(nil)
	w.UUID(q.topic)
	w.Int32(q.partition)
	w.Int64(int64(q.from))
	w.Int64(int64(q.end))
	w.Bool(q.isWhole)
	w.Bool(q.isVerification)
	w.Bool(q.isComparison)
	if q.wantsSpans {
		w.Bool(true)
	}
	return w.Buffer()
}

func decodeRepairRequest(p []byte) (q repairRequest, err error) {
	const field = "FetchRequest.Repair"
	r := protocol.NewReader(p, 0)
	q.partitionKey = partitionKey{r.UUID(field), r.Int32(field)}
	q.from, q.end, q.isWhole = record.Offset(r.Int64(field)), record.Offset(r.Int64(field)), r.Bool(field)
	q.isVerification = r.Remaining() == 0 || r.Bool(field)
	q.isComparison = r.Remaining() > 0 && r.Bool(field)
	q.wantsSpans = r.Remaining() > 0 && r.Bool(field)
	return q, r.Err()
}

// repairResponse has some of the requested batches, or says that the donor lacks the first.
type repairResponse struct {
	failure string // why the donor cannot tell now, or ""
	donorState
	// Without batches, next is the next offset that the donor may have, and holeBytes is the size of
	// the batches before it, or 0 if that is unknown.
	next      record.Offset
	holeBytes uint32
	aborted   []segment.Aborted // the aborted transactions that have records in the batches
	batches   []byte
	stableEnd record.Offset // below it, all transactions have ended in the donor's log
	hasSpans  bool          // the donor has understood wantsSpans
	spans     []logmatch.Span
}

// donorState describes the donor's log.
type donorState struct {
	stamp        [3]int64      // changes whenever the donor removes or replaces batches
	cleanEnd     record.Offset // below it, the log has no overwritten or aborted record
	isCorrupt    bool
	compactedEnd record.Offset // below it, compaction may have removed records
	purgedEnd    record.Offset // below it, those may include the newest tombstone of a key, or a marker
}

func (m *repairResponse) encode() []byte {
	w := protocol.NewWriter(nil)
	w.Uvarint(uint32(len(m.failure)))
	w.Raw([]byte(m.failure))
	for _, v := range m.stamp {
		w.Int64(v)
	}
	w.Int64(int64(m.next))
	w.Uvarint(m.holeBytes)
	w.Uvarint(uint32(len(m.aborted)))
	for _, a := range m.aborted {
		w.Int64(a.Producer)
		w.Int64(int64(a.First))
		w.Int64(int64(a.Marker))
	}
	w.Uvarint(uint32(len(m.batches)))
	w.Raw(m.batches)
	w.Int64(int64(m.cleanEnd))
	w.Bool(m.isCorrupt)
	w.Int64(int64(m.compactedEnd))
	w.Int64(int64(m.purgedEnd))
	w.Int64(int64(m.stableEnd))
	if m.hasSpans {
		w.Bool(true)
		encodeSpans(w, m.spans)
	}
	return w.Buffer()
}

func decodeRepairResponse(p []byte) (m repairResponse, err error) {
	const field = "FetchResponse.Repair"
	r := protocol.NewReader(p, 0)
	m.failure = string(r.Raw(int(r.Uvarint(field)), field))
	for i := range m.stamp {
		m.stamp[i] = r.Int64(field)
	}
	m.next, m.holeBytes = record.Offset(r.Int64(field)), r.Uvarint(field)
	for n := r.Uvarint(field); n > 0 && r.Err() == nil; n-- {
		m.aborted = append(m.aborted, segment.Aborted{
			Producer: r.Int64(field), First: record.Offset(r.Int64(field)), Marker: record.Offset(r.Int64(field)),
		})
	}
	m.batches = r.Raw(int(r.Uvarint(field)), field)
	m.cleanEnd, m.isCorrupt = record.Offset(r.Int64(field)), r.Bool(field)
	m.compactedEnd, m.purgedEnd = record.Offset(r.Int64(field)), record.Offset(r.Int64(field))
	m.stableEnd = record.Offset(r.Int64(field))
	m.hasSpans = r.Remaining() > 0 && r.Bool(field)
	if m.hasSpans {
		m.spans = decodeSpans(r, field)
	}
	return m, r.Err()
}
