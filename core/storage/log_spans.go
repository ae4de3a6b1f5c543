package storage

import (
	"errors"
	"math"

	"barnabas/core/internal/logmatch"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// A repair request can ask for spans, which describe a log's batches without their records. With
// them, a broker checks that other replicas have its records before it deletes them (rule S16).

func (m logMatcher) SpansOf(t *task.Task, send func(*task.Task, []byte) ([]byte, error)) logmatch.SpanReader {
	return func(from record.Offset) ([]logmatch.Span, error) {
		key := partitionKey{m.log.TopicID, m.log.Partition}
		q := repairRequest{partitionKey: key, from: from, end: math.MaxInt64, isComparison: true, wantsSpans: true}
		//core:task only the task t uses the reader
		encoded, err := send(t, q.encode())
		if err != nil {
			return nil, err
		}
		response, err := decodeRepairResponse(encoded)
		switch {
		case err != nil:
			return nil, err
		case !response.hasSpans:
			return nil, logmatch.ErrNoSpans
		case response.failure != "":
			return nil, errors.New(response.failure)
		}
		return response.spans, nil
	}
}

// readSpans reads the batches from the request's offset on, and describes them. Errors: as for
// readForRepair.
func (d *Directory) readSpans(t *task.Task, q repairRequest) (spans []logmatch.Span, err error) {
	m, err := d.readForRepair(t, q)
	// The local start offset is checked last, because it may have advanced during the read.
	if l := d.byPartition[q.partitionKey]; l != nil && q.from < l.LocalStart() {
		return []logmatch.Span{{Kind: logmatch.SpanReleased, Base: q.from, End: l.LocalStart()}}, nil
	}
	if err != nil {
		return nil, err
	}
	if len(m.batches) == 0 {
		return []logmatch.Span{{Kind: logmatch.SpanMissing, Base: q.from, End: m.next}}, nil
	}
	for p, at := m.batches, q.from; len(p) > 0; {
		h, err := record.ParseHeader(p)
		if err != nil {
			return nil, err
		}
		if at < h.BaseOffset { // Apache Kafka's compaction leaves gaps
			spans = append(spans, logmatch.Span{Kind: logmatch.SpanReleased, Base: at, End: h.BaseOffset})
		}
		spans, p, at = append(spans, logmatch.SpanOf(&h)), p[h.Length:], h.EndOffset()
	}
	return spans, nil
}

func encodeSpans(w *protocol.Writer, spans []logmatch.Span) {
	w.Uvarint(uint32(len(spans)))
	for _, s := range spans {
		w.Int8(int8(s.Kind))
		w.Int64(int64(s.Base))
		w.Int64(int64(s.End))
		w.Int32(int32(s.Epoch))
		w.Int32(int32(s.CRC))
	}
}

func decodeSpans(r *protocol.Reader, field string) (spans []logmatch.Span) {
	for n := r.Uvarint(field); n > 0 && r.Err() == nil; n-- {
		spans = append(spans, logmatch.Span{
			Kind: logmatch.SpanKind(r.Int8(field)), Base: record.Offset(r.Int64(field)), End: record.Offset(r.Int64(field)),
			Epoch: record.LeaderEpoch(r.Int32(field)), CRC: uint32(r.Int32(field)),
		})
	}
	return spans
}
