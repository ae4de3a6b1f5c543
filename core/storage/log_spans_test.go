package storage

import (
	"encoding/hex"
	"errors"
	"math"
	"slices"
	"testing"

	"barnabas/core/internal/logmatch"
	"barnabas/core/record"
	"barnabas/core/task"
)

func TestSpansDescribeALogWithoutItsRecords(t *testing.T) {
	r, l := recoverThreeJournaledBatches()
	defer r.kernel.End()
	r.step(func() {
		l.AdvanceHighWatermark(3)
		l.AdvanceStart(1)
	})
	serve := func(t *task.Task, request []byte) ([]byte, error) { return r.directory.ServeRepair(t, request), nil }
	var got []logmatch.Span
	r.runTask(func(s *task.Task) {
		for from := record.Offset(0); from < math.MaxInt64; from = got[len(got)-1].End {
			spans, err := MatcherOf(l).SpansOf(s, serve)(from)
			if got = append(got, spans...); err != nil {
				t.Error(err)
				return
			}
		}
	})
	second, third := mustParseHeader(newBatch(1, 1, 0, "v")), mustParseHeader(newBatch(2, 1, 0, "v"))
	want := []logmatch.Span{
		{Kind: logmatch.SpanReleased, End: 1},
		{Kind: logmatch.SpanIntact, Base: 1, End: 2, CRC: second.CRC},
		{Kind: logmatch.SpanIntact, Base: 2, End: 3, CRC: third.CRC},
		{Kind: logmatch.SpanMissing, Base: 3, End: math.MaxInt64},
	}
	if !slices.Equal(got, want) {
		t.Errorf("spans: got %v, want %v", got, want)
	}
}

func TestOlderReleasesRespondWithoutSpans(t *testing.T) {
	r, l := recoverThreeJournaledBatches()
	defer r.kernel.End()
	for release, send := range map[string]Donor{
		"0.7": func(t *task.Task, request []byte) ([]byte, error) {
			return r.directory.ServeRepair(t, request[:len(request)-1]), nil
		},
	} {
		r.runTask(func(s *task.Task) {
			if _, err := MatcherOf(l).SpansOf(s, send)(0); !errors.Is(err, logmatch.ErrNoSpans) {
				t.Errorf("%s: got %v, want %v", release, err, logmatch.ErrNoSpans)
			}
		})
	}
}

func TestSpansKeepTheirEncoding(t *testing.T) {
	const sample = "01" + "01" + "04" + "0000000000000005" + "0000000000000007" + "00000003" + "fedcba98"
	m := repairResponse{hasSpans: true, spans: []logmatch.Span{
		{Kind: logmatch.SpanIntact, Base: 5, End: 7, Epoch: 3, CRC: 0xfedcba98},
	}}
	encoded := m.encode()
	if got := hex.EncodeToString(encoded[len(new(repairResponse).encode()):]); got != sample {
		t.Errorf("trailing fields: got %s, want %s", got, sample)
	}
	if decoded, err := decodeRepairResponse(encoded); err != nil || !slices.Equal(decoded.spans, m.spans) {
		t.Errorf("decoded: got %v and %v, want %v", decoded.spans, err, m.spans)
	}
}
