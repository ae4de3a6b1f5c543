package logmatch

import (
	"cmp"
	"errors"
	"fmt"

	"barnabas/core/record"
)

// SpanKind says what a log has at the offsets of a Span. The values are sent between brokers.
type SpanKind int8

// The kinds of Span.
const (
	SpanMissing   SpanKind = iota // corrupt, or beyond the log end
	SpanReleased                  // deleted, evicted to the object store, or a gap that Kafka's compaction has left
	SpanEmpty                     // a batch without records
	SpanCompacted                 // a batch that compaction has rewritten
	SpanIntact                    // a batch as it was appended
)

// Span describes a batch without its records, or a range of offsets without a batch.
type Span struct {
	Kind      SpanKind
	Base, End record.Offset
	Epoch     record.LeaderEpoch // of a batch
	CRC       uint32             // of a batch
}

// SpanOf returns the span of a batch.
func SpanOf(h *record.Header) Span {
	s := Span{Kind: SpanIntact, Base: h.BaseOffset, End: h.EndOffset(), Epoch: h.LeaderEpoch, CRC: h.CRC}
	if b := (batch{Header: *h, end: s.End}); h.Count == 0 {
		s.Kind = SpanEmpty
	} else if b.isRewritten() {
		s.Kind = SpanCompacted
	}
	return s
}

func (s Span) hasRecords() bool { return s.Kind == SpanIntact || s.Kind == SpanCompacted }

// replaces reports whether a log with this span makes another log's batch unnecessary.
func (s Span) replaces(other Span) bool {
	isSameBatch := s.Base == other.Base && s.End == other.End &&
		(s.CRC == other.CRC || s.Kind == SpanCompacted || other.Kind == SpanCompacted)
	return s.Kind == SpanReleased || s.Epoch == other.Epoch && (s.Kind == SpanEmpty || s.hasRecords() && isSameBatch)
}

// SpanReader returns consecutive spans of a log, from the one that contains the offset. The log has
// read each batch and verified its CRC.
type SpanReader func(from record.Offset) ([]Span, error)

// ErrNoSpans is the error of a SpanReader whose broker runs release 0.7 or earlier.
var ErrNoSpans = errors.New("the broker runs a release before 0.9, which cannot confirm records: upgrade it")

// FirstUnconfirmed returns the first offset in [from, end) at which the own log has records that
// none of the others has, or end. It asks a later log only for what the earlier ones lack. With an
// error, the result is the offset up to which the records are confirmed so far. Errors: those of
// the readers, or invalid spans.
func FirstUnconfirmed(own SpanReader, others []SpanReader, from, end record.Offset) (record.Offset, error) {
	ours, theirs := spanCursor{read: own}, make([]spanCursor, len(others))
	for i, read := range others {
		theirs[i].read = read
	}
	for from < end {
		span, err := ours.spanAt(from)
		next := span.End
		if span.hasRecords() {
			next, err = confirm(span, from, theirs)
		}
		if next <= from {
			return from, err
		}
		from = next
	}
	return end, nil
}

// confirm returns the offset up to which some log replaces the own batch from the offset at on. If
// none does, it returns at, and the first error of a log that could not tell.
func confirm(own Span, at record.Offset, others []spanCursor) (next record.Offset, unknown error) {
	for i := range others {
		switch span, err := others[i].spanAt(at); {
		case err != nil:
			unknown = cmp.Or(unknown, err)
		case span.Kind == SpanReleased: // the own batches up to its end need not be read
			return span.End, nil
		case span.replaces(own):
			return min(span.End, own.End), nil
		}
	}
	return at, unknown
}

// spanCursor reads a log's spans at ascending offsets. It does not read again after an error.
type spanCursor struct {
	read     SpanReader
	buffered []Span
	err      error
}

func (c *spanCursor) spanAt(offset record.Offset) (Span, error) {
	for len(c.buffered) > 0 && c.buffered[0].End <= offset {
		c.buffered = c.buffered[1:]
	}
	if len(c.buffered) == 0 && c.err == nil {
		c.buffered, c.err = c.read(offset)
	}
	if c.err == nil && (len(c.buffered) == 0 || offset < c.buffered[0].Base || c.buffered[0].End <= offset) {
		c.err = fmt.Errorf("the response does not describe offset %d", offset)
	}
	if c.err != nil {
		return Span{}, c.err
	}
	return c.buffered[0], nil
}
