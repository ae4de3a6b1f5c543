package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"
)

// modelRecord is a record whose batch has the same size as any other's.
type modelRecord struct {
	key, value, header byte
	timestamp          int64
}

func (r modelRecord) batch(offset int64) []byte {
	b := record.NewBuilder(nil, 0, 0)
	b.AppendWith(r.timestamp, []byte{r.key}, []byte{r.value}, []record.RecordHeader{{Key: "h", Value: []byte{r.header}}})
	return b.Finish(record.Offset(offset))
}

// modelLog is a log whose start moves to finalStart after some fetches.
type modelLog struct {
	records                    []modelRecord // by offset
	start, finalStart, fetches int
}

func (m modelLog) open() partitionLog {
	return partitionLog{
		OffsetRange: client.OffsetRange{Start: int64(m.start), End: int64(len(m.records))},
		cluster:     cluster{session: &client.Session{Ctx: context.Background()}},
		read:        new(atomic.Int64),
		listStart:   func() (int64, error) { return int64(m.start), nil },
		fetch: func(offset int64) (batches.Fetched, error) {
			if m.fetches--; m.fetches < 0 {
				m.start = m.finalStart
			}
			if offset < int64(m.start) {
				return batches.Fetched{}, client.ErrOffsetOutOfRange
			}
			return batches.Fetched{Offset: offset, Batches: m.records[offset].batch(offset)}, nil
		},
	}
}

// migration is a complete copy of distinct records. Both clusters delete some of the oldest ones,
// before or during the comparison.
type migration struct {
	source, target modelLog
	policy         policy
	expirable      int // the number of records that the target's retention may delete
}

// drawMigration returns a migration in which neither cluster deletes the last kept records.
func drawMigration(t *rapid.T, kept int) migration {
	const day = 24 * 60 * 60 * 1000
	n := rapid.IntRange(kept, 12).Draw(t, "records")
	m := migration{policy: policy{isCompacted: rapid.Bool().Draw(t, "compacted"), sourceDeletes: true}}
	for i := range n { // one record per day
		r := modelRecord{key: byte(i), timestamp: time.Now().UnixMilli() - int64(n-i)*day}
		m.source.records, m.target.records = append(m.source.records, r), append(m.target.records, r)
	}
	limits := &m.policy.targetRetention
	if rapid.Bool().Draw(t, "has retention.ms") {
		days := rapid.IntRange(kept, n+2).Draw(t, "days")
		limits.hasAgeLimit, limits.ms, m.expirable = true, int64(days)*day+day/2, max(0, n-days)
	}
	if rapid.Bool().Draw(t, "has retention.bytes") {
		count := rapid.IntRange(kept, n+2).Draw(t, "batches")
		limits.hasSizeLimit, limits.bytes = true, int64(count*len(modelRecord{}.batch(0)))
		m.expirable = max(m.expirable, n-count)
	}
	drawDeletion := func(l *modelLog, limit int) {
		l.finalStart = rapid.IntRange(0, limit).Draw(t, "final start")
		l.start, l.fetches = rapid.IntRange(0, l.finalStart).Draw(t, "start"), rapid.IntRange(0, 2*n).Draw(t, "fetches")
	}
	drawDeletion(&m.source, n-kept)
	drawDeletion(&m.target, m.expirable)
	return m
}

// findings returns the report on the partition, with one line per finding. Retention is accepted.
func (m migration) findings(t *rapid.T, maxKeys int) (text string) {
	v := &verifier{maxKeys: maxKeys}
	v.accepted = []kind{kindAge, kindSize}
	if err := v.comparePartition(&partition{policy: m.policy, source: m.source.open(), target: m.target.open()}); err != nil {
		t.Fatal(err)
	}
	for f := range v.names {
		text += fmt.Sprintln(f.Level, f.Message)
	}
	return text
}

func TestCompleteCopiesPass(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		for range 5 {
			m := drawMigration(t, 0)
			// The duplicate of a record that both clusters have deleted cannot be told from an insertion.
			oldest := min(m.source.finalStart, m.target.finalStart)
			failed := rapid.IntRange(oldest, len(m.source.records)).Draw(t, "MirrorMaker fails at")
			resumed := rapid.IntRange(oldest, failed).Draw(t, "and resumes at")
			m.target.records = slices.Concat(m.source.records[:failed], m.source.records[resumed:])
			if got := m.findings(t, rapid.IntRange(3, 20).Draw(t, "keys per pass")); strings.Contains(got, levelError) {
				t.Fatalf("%+v: %s", m, got)
			}
		}
	})
}

func TestAnyDifferenceIsReported(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		complete := drawMigration(t, 2)
		n, maxKeys := len(complete.source.records), rapid.IntRange(3, 20).Draw(t, "keys per pass")
		i := rapid.IntRange(max(complete.source.finalStart, complete.expirable), n-2).Draw(t, "first")
		j := rapid.IntRange(i+1, n-1).Draw(t, "second")
		at := rapid.SampledFrom([]int{i, j}).Draw(t, "changed")
		for name, change := range map[string]func(*modelLog){
			"loss":       func(l *modelLog) { l.records = slices.Delete(l.records, at, at+1) },
			"gap":        func(l *modelLog) { l.records = slices.Delete(l.records, i, j+1) },
			"truncation": func(l *modelLog) { l.records = l.records[:at] },
			"deletion":   func(l *modelLog) { l.finalStart, l.fetches = at+1, 0 },
			"insertion":  func(l *modelLog) { l.records = slices.Insert(l.records, at+1, modelRecord{key: 99}) },
			"key":        func(l *modelLog) { l.records[at].key = 99 },
			"value":      func(l *modelLog) { l.records[at].value++ },
			"header":     func(l *modelLog) { l.records[at].header++ },
			"timestamp":  func(l *modelLog) { l.records[at].timestamp-- },
			"order":      func(l *modelLog) { l.records[i], l.records[j] = l.records[j], l.records[i] },
		} {
			m, want, maxKeys := complete, levelError, maxKeys
			m.target.records = slices.Clone(m.target.records)
			change(&m.target)
			if name == "order" && m.policy.isCompacted {
				want = "in another order"
			}
			if name == "order" || name == "insertion" { // positions are compared within a pass
				maxKeys = defaultMaxKeys
			}
			if got := m.findings(t, maxKeys); !strings.Contains(got, want) {
				t.Fatalf("%s is not reported: %+v: %s", name, m, got)
			}
		}
	})
}

func TestTruncationDuringTheRunIsNoVerdict(t *testing.T) {
	log := modelLog{records: make([]modelRecord, 1)}
	p := &partition{source: log.open(), target: log.open()}
	p.target.fetch = func(int64) (batches.Fetched, error) { return batches.Fetched{}, client.ErrOffsetOutOfRange }
	v := &verifier{partitions: []*partition{p}}
	err := v.comparePartition(p)
	if s := v.summarize(); !errors.Is(err, client.ErrOffsetOutOfRange) || s.Counts["partitions"] != 0 || len(v.names) != 1 {
		t.Errorf("got error %v, %+v and findings %v", err, s, v.names)
	}
}
