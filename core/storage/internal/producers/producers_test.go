package producers

import (
	"errors"
	"math"
	"testing"

	"barnabas/core/protocol"
	"barnabas/core/record"
)

// sentBatch is a batch of producer 7.
type sentBatch struct {
	epoch    int16
	sequence int32
	count    int32
}

// stateAfter returns the state after these batches.
func stateAfter(batches ...sentBatch) *State {
	p := &State{}
	offset := record.Offset(100)
	for _, s := range batches {
		end := offset + record.Offset(s.count)
		p.Apply(Batch{Base: offset, End: end, ProducerID: 7, ProducerEpoch: s.epoch, Sequence: s.sequence})
		offset = end
	}
	return p
}

func TestTheWindowOfAProducer(t *testing.T) {
	ones := func(from, count int32) (s []sentBatch) {
		for i := range count {
			s = append(s, sentBatch{0, record.AddSequence(from, i), 1})
		}
		return s
	}
	const last = math.MaxInt32
	outOfOrder, stale := protocol.ErrOutOfOrderSequenceNumber, protocol.ErrInvalidProducerEpoch
	cases := []struct {
		name   string
		known  []sentBatch
		next   sentBatch
		repeat record.Offset // base offset of the batch that it duplicates, or -1
		err    error
	}{
		{"an unknown producer begins anywhere", nil, sentBatch{0, 42, 3}, -1, nil},
		{"the next in order", ones(0, 3), sentBatch{0, 3, 2}, -1, nil},
		{"a gap", ones(0, 3), sentBatch{0, 4, 1}, -1, outOfOrder},
		{"the last one again", ones(0, 3), sentBatch{0, 2, 1}, 102, nil},
		{"the fifth last one again", ones(0, 8), sentBatch{0, 3, 1}, 103, nil},
		{"the sixth last is forgotten", ones(0, 8), sentBatch{0, 2, 1}, -1, outOfOrder},
		{"the same begin and another length is no repetition", ones(0, 3), sentBatch{0, 2, 2}, -1, outOfOrder},
		{"sequences wrap to 0", ones(last-1, 2), sentBatch{0, 0, 1}, -1, nil},
		{"and not to -2^31", ones(last-1, 2), sentBatch{0, math.MinInt32, 1}, -1, outOfOrder},
		{"a batch over the wrap", []sentBatch{{0, last - 1, 4}}, sentBatch{0, 2, 1}, -1, nil},
		{"which is known when it comes again", []sentBatch{{0, last - 1, 4}}, sentBatch{0, last - 1, 4}, 100, nil},
		{"an older epoch", []sentBatch{{3, 0, 1}}, sentBatch{2, 1, 1}, -1, stale},
		{"a new epoch begins with 0", []sentBatch{{3, 0, 1}}, sentBatch{4, 0, 1}, -1, nil},
		{"and with nothing else", []sentBatch{{3, 0, 1}}, sentBatch{4, 1, 1}, -1, outOfOrder},
		{"a new epoch forgets the window", []sentBatch{{3, 0, 1}, {3, 1, 1}, {4, 0, 1}}, sentBatch{4, 1, 1}, -1, nil},
		{"and its batches are no repetitions of the old", []sentBatch{{3, 0, 1}, {3, 1, 1}, {4, 0, 1}}, sentBatch{4, 0, 1}, 102, nil},
	}
	for _, c := range cases {
		h := record.Header{
			ProducerID: 7, ProducerEpoch: c.next.epoch, BaseSequence: c.next.sequence, LastOffsetDelta: c.next.count - 1,
		}
		repeat, err := stateAfter(c.known...).Check(&h)
		if !errors.Is(err, c.err) || c.err == nil && err != nil {
			t.Errorf("%s: %v, want %v", c.name, err, c.err)
		}
		got := record.Offset(-1)
		if repeat != nil {
			got = repeat.Base
		}
		if got != c.repeat {
			t.Errorf("%s: repeats %d, want %d", c.name, got, c.repeat)
		}
	}
}

func TestBatchesWithoutProducerLeaveNoTrace(t *testing.T) {
	p := &State{}
	p.Apply(Batch{ProducerID: record.NoProducer, End: 5})
	if p.Len() != 0 {
		t.Errorf("%d producers", p.Len())
	}
}

// As in Kafka, the sequence of a non-transactional batch is checked before the open transaction is.
func TestPlainBatchDuringTransaction(t *testing.T) {
	p := &State{}
	p.Apply(Batch{Base: 100, End: 101, ProducerID: 7, Attributes: record.TransactionalBatch})
	for sequence, want := range []error{nil, protocol.ErrInvalidTxnState, protocol.ErrOutOfOrderSequenceNumber} {
		again, err := p.Check(&record.Header{ProducerID: 7, BaseSequence: int32(sequence)})
		if !errors.Is(err, want) || (again != nil) != (sequence == 0) {
			t.Errorf("sequence %d: got duplicate %v and error %v, want error %v", sequence, again, err, want)
		}
	}
}

func TestProducerAgesFromTheFirstCheckWhateverItsTimestamps(t *testing.T) {
	for _, timestamp := range []int64{record.NoTimestamp, 0, 100, 4999, 1 << 50} {
		p := &State{}
		p.Apply(Batch{ProducerID: 7, End: 1, MaxTimestamp: timestamp})
		for _, c := range []struct {
			now  int64
			gone int
		}{{5000, 0}, {6000, 0}, {6001, 1}} {
			if gone, _ := p.Expire(c.now, c.now, 1000); gone != c.gone {
				t.Errorf("timestamp %d, expired at %d: got %d, want %d", timestamp, c.now, gone, c.gone)
			}
		}
	}
}

func TestSlowClockDoesNotAgeAProducer(t *testing.T) {
	for name, c := range map[string]struct{ timestamp, seen int64 }{"another replica's": {100, 9000}, "own": {9000, 200}} {
		p := &State{}
		p.Apply(Batch{ProducerID: 7, End: 1, MaxTimestamp: c.timestamp})
		p.Expire(c.seen, 200, 1000)
		if gone, _ := p.Expire(9500, 9500, 1000); gone != 0 {
			t.Errorf("%s clock: the producer expired when the clock was corrected", name)
		}
	}
}

func TestNewBatchPostponesExpiry(t *testing.T) {
	p, b := &State{}, Batch{ProducerID: 7, End: 1, MaxTimestamp: 100}
	p.Apply(b)
	p.Expire(5000, 5000, 1000)
	p.Apply(b)
	if gone, _ := p.Expire(9000, 9000, 1000); gone != 0 {
		t.Error("a new batch did not postpone expiry")
	}
}
