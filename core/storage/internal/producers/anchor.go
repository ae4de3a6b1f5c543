package producers

import (
	"bytes"

	"barnabas/core/record"
)

// A State describes a log at two offsets: at its end, and at its anchor, the oldest offset to which
// it can be truncated exactly. Most producers are idle and the same at both. The table anchor
// therefore holds all producers, and the table ahead only those that differ at the log end. An
// empty value in ahead means that the producer is unknown at the log end.

// packedAtEnd returns the packed producer at the log end, which is empty if it is unknown.
func (p *State) packedAtEnd(id int64) []byte {
	value, ok := p.ahead.get(id)
	if !ok {
		value, _ = p.anchor.get(id)
	}
	return value
}

// Get returns the producer with the ID, as of the log end.
func (p *State) Get(id int64) (known Producer, ok bool) {
	if value := p.packedAtEnd(id); len(value) > 0 {
		ok = known.unpack(value)
	}
	return known, ok
}

// Has reports whether the producer is known at the log end.
func (p *State) Has(id int64) bool { return len(p.packedAtEnd(id)) > 0 }

// setAnchor changes or, if value is empty, removes a producer at the anchor. The state at the log
// end stays the same.
func (p *State) setAnchor(id int64, value []byte) {
	if atEnd, differs := p.ahead.get(id); !differs {
		old, _ := p.anchor.get(id)
		p.ahead.set(id, old)
	} else if bytes.Equal(atEnd, value) {
		p.ahead.remove(id)
	}
	p.anchor.setOrRemove(id, value)
	p.changes.add(id)
}

func (t *table) setOrRemove(id int64, value []byte) {
	if len(value) == 0 {
		t.remove(id)
	} else {
		t.set(id, value)
	}
}

// setEnd changes or, if value is empty, removes a producer at the log end.
func (p *State) setEnd(id int64, value []byte) {
	if atAnchor, _ := p.anchor.get(id); bytes.Equal(atAnchor, value) {
		p.ahead.remove(id)
	} else {
		p.ahead.set(id, value)
	}
}

// applied returns the packed producer after the batch, given the packed producer before it.
func applied(before []byte, b Batch, buffer *packBuffer) []byte {
	known := newProducer(b.ProducerEpoch)
	if len(before) > 0 {
		known.unpack(before)
	}
	known.apply(b)
	return known.pack(buffer)
}

// Apply records a batch at the log end. Followers and replay call it without Check.
func (p *State) Apply(b Batch) {
	if b.ProducerID == record.NoProducer {
		return
	}
	p.Txns.apply(b)
	before := p.packedAtEnd(b.ProducerID)
	if len(before) == 0 {
		p.count++
		p.expected.Delete(epochKey(b.ProducerID, b.ProducerEpoch))
	}
	var buffer packBuffer
	p.ahead.set(b.ProducerID, applied(before, b, &buffer))
}

// AdvanceAnchor moves the anchor past the batch that follows it.
func (p *State) AdvanceAnchor(b Batch) {
	if b.ProducerID == record.NoProducer {
		return
	}
	p.AnchorTxns.apply(b)
	before, _ := p.anchor.get(b.ProducerID)
	var buffer packBuffer
	p.setAnchor(b.ProducerID, applied(before, b, &buffer))
}

// TruncateAnchor moves the anchor back to the offset. It removes the batches that end beyond the
// offset, and the producers that have neither a batch left nor an open transaction.
func (p *State) TruncateAnchor(end record.Offset) {
	p.AnchorTxns.truncate(end)
	update(p.anchor.all, p.setAnchor, func(id int64, known *Producer) bool {
		known.truncate(end)
		return known.batches > 0 || p.AnchorTxns.FirstOffset(id) >= 0
	})
}

// CopyBelow returns a copy of the state at the anchor, without the batches that end beyond the
// offset. It is inexact where later batches have overwritten something: producer epochs, the oldest
// batches of a window, and the start of transactions that have committed since. Applying those later
// batches makes it exact again. Aborted transactions are reopened exactly.
func (p *State) CopyBelow(end record.Offset) (c State) {
	c.AnchorTxns = p.AnchorTxns.clone()
	c.AnchorTxns.truncate(end)
	c.AnchorTxns.AdvanceStart(end)
	c.AnchorTxns.lastCommitEnd = min(c.AnchorTxns.lastCommitEnd, end)
	var buffer packBuffer
	for id, known := range p.AllAtAnchor {
		known.truncate(end)
		c.anchor.set(id, known.pack(&buffer))
	}
	return c
}

// Rewind makes the state at the log end that of the anchor.
func (p *State) Rewind() {
	*p = State{
		Txns: p.AnchorTxns.clone(), AnchorTxns: p.AnchorTxns,
		anchor: p.anchor, count: p.anchor.entries, changes: p.changes,
	}
}

// entries is an iterator over packed producers, in ascending order of their IDs.
type entries = func(yield func(id int64, value []byte) bool)

// update lets keep change each producer, and removes those for which it returns false. It passes
// the changes to set, and returns how many producers were changed and how many of them removed.
func update(all entries, set func(int64, []byte), keep func(int64, *Producer) bool) (changed, removed int) {
	var updates []byte
	var known, before Producer
	var buffer packBuffer
	for id, value := range all {
		known.unpack(value)
		if before = known; !keep(id, &known) {
			updates, removed = appendEntry(updates, id, nil), removed+1
		} else if known != before {
			updates = appendEntry(updates, id, known.pack(&buffer))
		}
	}
	for c := (cursor{rest: updates}); c.next(); changed++ {
		set(c.id, c.value)
	}
	return changed, removed
}

// entriesAtEnd yields the packed producers at the log end.
func (p *State) entriesAtEnd(yield func(id int64, value []byte) bool) {
	anchor, ahead := cursor{pages: p.anchor.pages}, cursor{pages: p.ahead.pages}
	inAnchor, inAhead := anchor.next(), ahead.next()
	for inAnchor || inAhead {
		if !inAhead || inAnchor && anchor.id < ahead.id {
			if !yield(anchor.id, anchor.value) {
				return
			}
			inAnchor = anchor.next()
			continue
		}
		if len(ahead.value) > 0 && !yield(ahead.id, ahead.value) {
			return
		}
		if inAnchor && anchor.id == ahead.id {
			inAnchor = anchor.next()
		}
		inAhead = ahead.next()
	}
}

// All yields the producers at the log end in the order of their IDs.
func (p *State) All(yield func(id int64, known Producer) bool) { unpackAll(p.entriesAtEnd, yield) }

// AllAtAnchor is All for the state at the anchor.
func (p *State) AllAtAnchor(yield func(id int64, known Producer) bool) {
	unpackAll(p.anchor.all, yield)
}

func unpackAll(all entries, yield func(id int64, known Producer) bool) {
	var known Producer
	for id, value := range all {
		if known.unpack(value); !yield(id, known) {
			return
		}
	}
}
