package producers

import (
	"encoding/binary"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// Decoder reads the big-endian integers of a checkpoint. After an error it returns zeros.
type Decoder interface {
	Int8() int8
	Int16() int16
	Int32() int32
	Int64() int64
	Bytes(n int) []byte
	// Count reads the length of a list whose elements take at least minBytes each.
	Count(minBytes int) int
}

func offset(r Decoder) record.Offset { return record.Offset(r.Int64()) }

// Encode appends the state at the anchor in the format of checkpoints up to version 4, which
// package storage documents. Checkpoints before version 4 have no transactions.
func (p *State) Encode(to []byte, withTransactions bool) []byte {
	be := binary.BigEndian
	if mutant.On(mutant.ProducersForgotten) {
		p = &State{}
	}
	to = be.AppendUint32(to, uint32(p.anchor.entries))
	for id, known := range p.AllAtAnchor {
		to = be.AppendUint64(to, uint64(id))
		to = be.AppendUint16(to, uint16(known.Epoch))
		to = append(to, byte(known.batches))
		for _, b := range known.Window() {
			to = be.AppendUint32(to, uint32(b.FirstSequence))
			to = be.AppendUint32(to, uint32(b.LastSequence))
			to = be.AppendUint64(to, uint64(b.Base))
			to = be.AppendUint64(to, uint64(b.End))
			to = be.AppendUint64(to, uint64(b.MaxTimestamp))
		}
		if withTransactions {
			to = be.AppendUint64(be.AppendUint32(to, uint32(known.CoordinatorEpoch)), uint64(known.MarkerTimestamp))
		}
	}
	if withTransactions {
		to = p.AnchorTxns.encode(to, p.AnchorTxns.aborted)
	}
	return to
}

// Decode reads what Encode has written. Call Rewind afterward.
func (p *State) Decode(r Decoder, withTransactions bool) {
	var buffer packBuffer
	for range r.Count(11) {
		id, known := r.Int64(), newProducer(r.Int16())
		for range int(uint8(r.Int8())) {
			known.push(RecentBatch{
				FirstSequence: r.Int32(), LastSequence: r.Int32(), Base: offset(r), End: offset(r), MaxTimestamp: r.Int64(),
			})
		}
		if withTransactions {
			known.CoordinatorEpoch, known.MarkerTimestamp = r.Int32(), r.Int64()
		}
		if known.batches > 0 || withTransactions {
			p.anchor.set(id, known.pack(&buffer))
		}
	}
	if withTransactions {
		p.AnchorTxns.decode(r)
	}
}

func (t *Transactions) encode(p []byte, aborted []segment.Aborted) []byte {
	be := binary.BigEndian
	p = be.AppendUint64(p, uint64(t.lastCommitEnd))
	p = be.AppendUint32(p, uint32(t.open.Len()))
	for id, first := range t.open.All {
		p = be.AppendUint64(be.AppendUint64(p, uint64(id)), uint64(first))
	}
	p = be.AppendUint32(p, uint32(len(aborted)))
	for _, a := range aborted {
		for _, v := range []int64{a.Producer, int64(a.First), int64(a.Marker), int64(a.Stable)} {
			p = be.AppendUint64(p, uint64(v))
		}
	}
	return p
}

func (t *Transactions) decode(r Decoder) {
	t.lastCommitEnd = offset(r)
	for range r.Count(16) {
		id := r.Int64()
		t.begin(id, offset(r))
	}
	for range r.Count(32) {
		t.aborted = append(t.aborted, segment.Aborted{
			Producer: r.Int64(), First: offset(r),
			Marker: offset(r), Stable: offset(r),
		})
	}
}

// Snapshot returns the entries of a Kafka producer snapshot file.
func (p *State) Snapshot() []segment.ProducerState {
	var states []segment.ProducerState
	for id, known := range p.All {
		s := segment.ProducerState{
			ID: id, Epoch: known.Epoch, LastSequence: -1, LastOffset: -1, Timestamp: known.MarkerTimestamp,
			CoordinatorEpoch: known.CoordinatorEpoch,
			TxnFirstOffset:   -1,
		}
		if last, ok := known.LastBatch(); ok {
			s.LastSequence, s.LastOffset, s.OffsetDelta = last.LastSequence, last.End-1, int32(last.End-1-last.Base)
			s.Timestamp = max(last.MaxTimestamp, known.MarkerTimestamp)
		}
		if first, open := p.Txns.open.Get(id); open {
			s.TxnFirstOffset = first
		}
		states = append(states, s)
	}
	return states
}

// FromSnapshot builds the state at the anchor from the entries of a Kafka producer snapshot file.
// Call Rewind afterward.
func FromSnapshot(states []segment.ProducerState) (p State) {
	var buffer packBuffer
	for _, s := range states {
		known := newProducer(s.Epoch)
		known.CoordinatorEpoch = s.CoordinatorEpoch
		if s.TxnFirstOffset >= 0 {
			p.AnchorTxns.begin(s.ID, s.TxnFirstOffset)
		}
		if s.LastOffset >= 0 && s.LastSequence >= 0 {
			known.push(RecentBatch{
				FirstSequence: record.AddSequence(s.LastSequence, -s.OffsetDelta), LastSequence: s.LastSequence,
				Base: s.LastOffset - record.Offset(s.OffsetDelta), End: s.LastOffset + 1, MaxTimestamp: s.Timestamp,
			})
		} else if known.MarkerTimestamp = s.Timestamp; s.CoordinatorEpoch < 0 && s.TxnFirstOffset < 0 {
			continue
		}
		p.anchor.set(s.ID, known.pack(&buffer))
	}
	return p
}
