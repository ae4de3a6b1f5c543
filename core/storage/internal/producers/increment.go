package producers

import (
	"encoding/binary"
	"math"
	"slices"
	"sort"

	"barnabas/core/mutant"
	"barnabas/core/record"
)

// changeSet records how the state at the anchor has changed since the last two checkpoints. The
// checkpoint files alternate, so an increment covers both intervals.
type changeSet struct {
	checkpoints int     // that hold this state, counted up to two
	ids         []int64 // changed since the last checkpoint
	previousIDs []int64 // changed in the interval before
	// previousAborted is what Transactions.changedFrom was at the last checkpoint.
	previousAborted record.Offset
}

func (c *changeSet) add(id int64) {
	if n := len(c.ids); c.checkpoints > 0 && (n == 0 || c.ids[n-1] != id) {
		c.ids = append(c.ids, id)
	}
}

// Checkpointed records that the state at the anchor has been encoded for a checkpoint.
func (p *State) Checkpointed() {
	c := &p.changes
	*c = changeSet{checkpoints: min(c.checkpoints+1, 2), previousIDs: c.ids, previousAborted: p.AnchorTxns.changedFrom}
	p.AnchorTxns.changedFrom = math.MaxInt64
}

// ChangedSinceCheckpoint reports whether a producer at the anchor has changed since Checkpointed.
func (p *State) ChangedSinceCheckpoint() bool { return len(p.changes.ids) > 0 }

// PackedBytes returns the size of all producers in the encoding of EncodePacked.
func (p *State) PackedBytes() int { return p.anchor.bytes }

// Share continues an encoding with bytes that it may refer to instead of copying them, and returns
// the buffer for what follows.
type Share func(to, shared []byte) []byte

// EncodePacked appends the state at the anchor in the format of checkpoint version 5, which package
// storage documents. An increment has only the changes since the checkpoint before the last one.
// The bytes that are passed to share never change. EncodePacked also returns the number of entries
// or pages that it has processed.
func (p *State) EncodePacked(to []byte, increment, withTransactions bool, share Share) (_ []byte, work int) {
	be := binary.BigEndian
	abortedFrom := record.Offset(0)
	if increment && p.changes.checkpoints == 2 {
		to, work = p.encodeChanged(append(to, 1))
		abortedFrom = min(p.changes.previousAborted, p.AnchorTxns.changedFrom)
	} else {
		to, work = be.AppendUint64(append(to, 0), uint64(p.anchor.bytes)), len(p.anchor.pages)
		for i := range p.anchor.pages {
			p.anchor.pages[i].shared = true
			to = share(to, p.anchor.pages[i].data)
		}
	}
	if !withTransactions {
		return to, work
	}
	t, first := &p.AnchorTxns, record.Offset(math.MaxInt64)
	if len(t.aborted) > 0 {
		first = t.aborted[0].Marker
	}
	added := t.aborted[t.searchAborted(abortedFrom):]
	to = be.AppendUint64(be.AppendUint64(to, uint64(first)), uint64(abortedFrom))
	return t.encode(to, added), work + len(added)
}

// encodeChanged appends the entries of the producers that have changed, and returns their number.
func (p *State) encodeChanged(to []byte) ([]byte, int) {
	ids := slices.Concat(p.changes.previousIDs, p.changes.ids)
	if mutant.On(mutant.IncrementOmitsProducers) {
		ids = nil
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	to = binary.BigEndian.AppendUint64(to, 0)
	start := len(to)
	for _, id := range ids {
		value, _ := p.anchor.get(id)
		to = appendEntry(to, id, value)
	}
	binary.BigEndian.PutUint64(to[start-8:], uint64(len(to)-start))
	return to, len(ids)
}

// DecodePacked applies what EncodePacked has written to the state at the anchor. It reports whether
// the entries are well-formed. Call Rewind after the last increment.
func (p *State) DecodePacked(r Decoder, withTransactions bool) bool {
	if r.Int8() == 0 {
		*p = State{}
	}
	var known Producer
	for rest := r.Bytes(int(r.Int64())); len(rest) > 0; {
		if len(rest) < entryHeaderBytes || len(rest) < entryHeaderBytes+int(rest[entryHeaderBytes-1]) {
			return false
		}
		id, value, next := nextEntry(rest)
		if len(value) > 0 && !known.unpack(value) {
			return false
		}
		p.anchor.setOrRemove(id, value)
		rest = next
	}
	if withTransactions {
		t := &p.AnchorTxns
		t.AdvanceStart(offset(r))
		*t = Transactions{aborted: t.aborted[:t.searchAborted(offset(r))]}
		t.decode(r)
	}
	return true
}

// searchAborted returns the index of the first aborted transaction whose marker is at or after the
// offset.
func (t *Transactions) searchAborted(offset record.Offset) int {
	return sort.Search(len(t.aborted), func(i int) bool { return t.aborted[i].Marker >= offset })
}
