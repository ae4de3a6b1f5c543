package topicrestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"

	"barnabas/core/record"
)

// noLimit is the value of --until that selects all records.
const noLimit = math.MaxInt64

// selection is the records of a log that are restored: the committed ones in the intact batches
// before end.
type selection struct {
	name     string
	end      int64
	log      sourceLog
	excluded map[int64][]offsetRange // the transactions that did not commit, by producer and in order
	damage   []damage

	tally
	uncommitted int64 // records before end that are not restored
	largest     int   // about the size of a batch with only the largest record; 0 if all records are small
}

// tally summarizes records.
type tally struct {
	records int64
	oldest  int64 // the lowest max timestamp of their batches, by which retention deletes; or noLimit
}

func (t *tally) add(other tally) {
	t.records, t.oldest = t.records+other.records, min(t.oldest, other.oldest)
}

// damage is a range of offsets whose batches are missing or corrupt.
type damage struct {
	offsetRange
	cause            error
	endsTransactions bool // the earlier records of the transactions that were open are left out too
}

// transaction is an open transaction in one partition.
type transaction struct {
	start int64
	tally
}

// selector builds a selection in one pass.
type selector struct {
	*selection
	*decoder
	until int64
	open  map[int64]*transaction // by producer
}

func newSelector(l sourceLog, until int64, d *decoder) *selector {
	selected := &selection{log: l, name: l.name, end: l.end, excluded: map[int64][]offsetRange{}, tally: tally{oldest: noLimit}}
	return &selector{selected, d, until, map[int64]*transaction{}}
}

// selectRecords reads a log up to its first record or transaction marker with a timestamp of until or
// later, which is the offset that ListOffsets returns for that time. It calls onRead for each chunk.
func selectRecords(ctx context.Context, l sourceLog, until int64, d *decoder, onRead func(bytes int64)) (*selection, error) {
	s := newSelector(l, until, d)
	if err := l.forEachPart(ctx, &s.end, onRead, s.addPart); err != nil {
		return nil, fmt.Errorf("partition %s: %w", l.name, err)
	}
	s.excludeOpen(s.end)
	return s.selection, nil
}

// mayHaveRecords reads a log up to its first selected record or its first damage, and reports whether
// it has found either.
func mayHaveRecords(ctx context.Context, l sourceLog, until int64, d *decoder) (bool, error) {
	s := newSelector(l, until, d)
	isFound := func() bool { return s.records > 0 || len(s.damage) > 0 }
	err := l.forEachPart(ctx, &s.end, func(int64) {}, func(p part) error {
		err := s.addPart(p)
		if isFound() {
			s.end = p.end
		}
		return err
	})
	return isFound(), err
}

func (s *selector) addPart(p part) error {
	if p.damage == nil {
		return forEachBatch(p.batches, p.offsetRange, func(b *batch) error { return s.addBatch(b, p.start) })
	}
	d := damage{offsetRange: p.offsetRange, cause: p.damage}
	if p.mayLackMarker { // a later marker then says nothing about the open transactions
		d.endsTransactions = len(s.open) > 0
		s.excludeOpen(p.start)
	}
	s.damage = append(s.damage, d)
	return nil
}

// addBatch accounts for the batch's records from an offset on.
func (s *selector) addBatch(b *batch, from int64) error {
	base := int64(b.BaseOffset)
	if base >= s.end {
		return nil
	}
	count, err := s.countSelected(b, from)
	if err != nil || base >= s.end {
		return err
	}
	if b.Attributes.IsControl() {
		return s.addMarker(b)
	}
	if err := s.measure(b, from); err != nil {
		return err
	}
	added := tally{count, noLimit}
	if count > 0 && b.MaxTimestamp != record.NoTimestamp {
		added.oldest = b.MaxTimestamp
	}
	if !b.Attributes.IsTransactional() {
		s.add(added)
		return nil
	}
	if s.open[b.ProducerID] == nil {
		s.open[b.ProducerID] = &transaction{base, tally{oldest: noLimit}}
	}
	s.open[b.ProducerID].add(added)
	return nil
}

// measure raises s.largest. It decodes only the batches that may have a record which fills a batch.
func (s *selector) measure(b *batch, from int64) error {
	if b.Count == 1 {
		s.largest = max(s.largest, b.Length)
	}
	if b.Count == 1 || b.Length <= max(batchBytes, s.largest) {
		return nil
	}
	return s.forEachRecord(b, offsetRange{from, s.end}, func(r sourceRecord) error {
		s.largest = max(s.largest, min(b.Length, record.HeaderBytes+r.size()))
		return nil
	})
}

// countSelected returns the number of the batch's records from an offset on and before the time
// limit. It lowers s.end if the batch reaches that limit.
func (s *selector) countSelected(b *batch, from int64) (count int64, err error) {
	isLate := func(timestamp int64) bool { return s.until != noLimit && timestamp >= s.until }
	if int64(b.BaseOffset) >= from && !isLate(b.MaxTimestamp) {
		return int64(b.Count), nil
	}
	err = s.forEachRecord(b, offsetRange{from, s.end}, func(r sourceRecord) error {
		if isLate(r.timestamp) {
			s.end = min(s.end, r.offset)
		}
		if r.offset < s.end {
			count++
		}
		return nil
	})
	return count, err
}

func (s *selector) addMarker(b *batch) (err error) {
	t := s.open[b.ProducerID]
	if t == nil || !b.Attributes.IsMarker() {
		return nil
	}
	// Compaction empties a marker only after all records of its transaction are aborted or superseded.
	var marker record.Marker
	if b.Count > 0 {
		marker, err = record.ParseMarker(b.data, &b.Header)
	}
	if marker.Committed {
		s.add(t.tally)
		delete(s.open, b.ProducerID)
	} else {
		s.exclude(b.ProducerID, int64(b.BaseOffset))
	}
	return err
}

// exclude ends the producer's open transaction at an offset, and leaves its records out.
func (s *selector) exclude(producer, end int64) {
	t := s.open[producer]
	s.excluded[producer] = append(s.excluded[producer], offsetRange{t.start, end})
	s.uncommitted += t.records
	delete(s.open, producer)
}

func (s *selector) excludeOpen(end int64) {
	for producer := range s.open {
		s.exclude(producer, end)
	}
}

func (s *selection) includes(b *batch) bool {
	if !b.Attributes.IsTransactional() || b.Attributes.IsControl() {
		return !b.Attributes.IsControl()
	}
	ranges, base := s.excluded[b.ProducerID], int64(b.BaseOffset)
	i := sort.Search(len(ranges), func(i int) bool { return ranges[i].end > base })
	return i == len(ranges) || !ranges[i].contains(base)
}

// countEarlyAfterEnd returns the number of intact records from s.end on whose timestamps are before until.
func (s *selection) countEarlyAfterEnd(ctx context.Context, until int64, d *decoder) (count int64, err error) {
	rest := s.log
	rest.chunks = slices.Clone(rest.chunks)
	for i := range rest.chunks {
		rest.chunks[i].start = max(rest.chunks[i].start, s.end)
	}
	err = rest.forEachPart(ctx, &rest.end, func(int64) {}, func(p part) error {
		return forEachBatch(p.batches, p.offsetRange, func(b *batch) error {
			if b.Attributes.IsControl() {
				return nil
			}
			return d.forEachRecord(b, p.offsetRange, func(r sourceRecord) error {
				if r.timestamp < until {
					count++
				}
				return nil
			})
		})
	})
	return count, err
}

func (s *selection) bytes() (sum int64) {
	for _, c := range s.log.chunks {
		if c.start < s.end {
			sum += c.bytes
		}
	}
	return sum
}

// forEach calls visit for the selected records in order, and onRead after each chunk. It fails before
// any record if the damage up to there differs from that of the first pass, since the selection is then void.
func (s *selection) forEach(ctx context.Context, d *decoder, onRead func(bytes int64), visit func(sourceRecord) error) error {
	expected := s.damage
	return s.log.forEachPart(ctx, &s.end, onRead, func(p part) error {
		switch wasLost := len(expected) > 0 && expected[0].start < p.end; {
		case wasLost && p.damage != nil && expected[0].offsetRange == p.offsetRange:
			expected = expected[1:]
			return nil
		case wasLost || p.damage != nil:
			return fmt.Errorf("partition %s, offsets %d to %d: %w", s.name, p.start, p.end-1, cmp.Or(p.damage, errChangedSource))
		}
		return forEachBatch(p.batches, p.offsetRange, func(b *batch) error {
			if !s.includes(b) {
				return nil
			}
			return d.forEachRecord(b, p.offsetRange, visit)
		})
	})
}

var errChangedSource = errors.New("the backup has changed since the first pass")
