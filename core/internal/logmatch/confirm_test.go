package logmatch

import (
	"errors"
	"math"
	"slices"
	"testing"

	"barnabas/core/record"
)

// spansOf returns a reader that responds with two spans at a time.
func spansOf(spans ...Span) SpanReader {
	return func(from record.Offset) ([]Span, error) {
		i := slices.IndexFunc(spans, func(s Span) bool { return from < s.End })
		if i < 0 {
			return []Span{{Kind: SpanMissing, Base: from, End: math.MaxInt64}}, nil
		}
		return spans[i:min(i+2, len(spans))], nil
	}
}

func TestFirstUnconfirmed(t *testing.T) {
	a, b, c := Span{SpanIntact, 0, 2, 1, 10}, Span{SpanIntact, 2, 4, 1, 11}, Span{SpanIntact, 4, 6, 2, 12}
	own, corruptB := spansOf(a, b, c), Span{Kind: SpanMissing, Base: 2, End: 4}
	errDown := errors.New("down")
	down := func(record.Offset) ([]Span, error) { return nil, errDown }
	for _, test := range []struct {
		name   string
		own    SpanReader
		others []SpanReader
		want   record.Offset
		err    error
	}{
		{"equal", own, []SpanReader{own}, 6, nil},
		{"shorter", own, []SpanReader{spansOf(a, b)}, 4, nil},
		{"corrupt", own, []SpanReader{spansOf(a, corruptB, c)}, 2, nil},
		{"corrupt here too", spansOf(a, corruptB, c), []SpanReader{spansOf(a, corruptB, c)}, 6, nil},
		{"each has a part", own, []SpanReader{spansOf(a, corruptB, c), spansOf(a, b)}, 6, nil},
		{"another epoch", own, []SpanReader{spansOf(a, Span{SpanIntact, 2, 4, 2, 11}, c)}, 2, nil},
		{"another history in the same epoch", own, []SpanReader{spansOf(a, Span{SpanIntact, 2, 4, 1, 99}, c)}, 2, nil},
		{"deleted into a batch", own, []SpanReader{spansOf(Span{Kind: SpanReleased, End: 3}, b, c)}, 6, nil},
		{"deleted, and then missing", own, []SpanReader{spansOf(Span{Kind: SpanReleased, End: 3})}, 3, nil},
		{"compacted there", own, []SpanReader{spansOf(Span{SpanEmpty, 0, 4, 1, 0}, Span{SpanCompacted, 4, 6, 2, 99})}, 6, nil},
		{"compacted here", spansOf(Span{SpanEmpty, 0, 4, 1, 0}, Span{SpanCompacted, 4, 6, 2, 99}), []SpanReader{own}, 6, nil},
		{"compacted in another epoch", own, []SpanReader{spansOf(Span{SpanEmpty, 0, 6, 1, 0})}, 4, nil},
		{"other batch boundaries", own, []SpanReader{spansOf(Span{SpanCompacted, 0, 4, 1, 99}, c)}, 0, nil},
		{"one is down, and another has all", own, []SpanReader{down, own}, 6, nil},
		{"one is down, and may have the rest", own, []SpanReader{spansOf(a), down}, 2, errDown},
		{"the own log is unreadable", down, []SpanReader{own}, 0, errDown},
	} {
		if got, err := FirstUnconfirmed(test.own, test.others, 0, 6); got != test.want || !errors.Is(err, test.err) {
			t.Errorf("%s: got %d and %v, want %d and %v", test.name, got, err, test.want, test.err)
		}
	}
	for _, invalid := range [][]Span{nil, {b}, {{Kind: SpanReleased}}} {
		other := func(record.Offset) ([]Span, error) { return invalid, nil }
		if got, err := FirstUnconfirmed(own, []SpanReader{other}, 0, 6); got != 0 || err == nil {
			t.Errorf("response %v: got %d and %v, want 0 and an error", invalid, got, err)
		}
	}
}
