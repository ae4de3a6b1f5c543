package locate

import (
	"barnabas/core/record"
	"barnabas/core/storage/internal/placement"
)

// collect returns the evidence on an intact batch. It reads nothing for one that directly follows
// a confirmed batch.
func (w *walker) collect(s *Span) (facts, error) {
	got := facts{bounds: Allows, checksum: Silent, known: Silent, before: Silent, after: Silent}
	lowest := w.confirmed.Offset
	if s.Position > w.confirmed.Position && w.confirmed.Position >= w.Start {
		lowest++ // the bytes in between had at least one offset
	}
	isConsecutive := w.confirmed == Cursor{s.Position, s.Header.BaseOffset}
	if isConsecutive {
		got.before = follows
	}
	// The end offset is not compared, because a corrupt base offset can make it overflow.
	exceedsEnd := s.Header.BaseOffset >= w.End-record.Offset(s.Header.LastOffsetDelta)
	if s.IsRestored || s.Header.BaseOffset < lowest || exceedsEnd && (w.IsExact || !isConsecutive) {
		got.bounds = Contradicts
	}
	if w.Known != nil {
		got.known = w.Known(s)
	}
	if w.Checksum != nil {
		switch verdict, err := w.Checksum(s); {
		case err != nil:
			return got, err
		case verdict == placement.Confirmed:
			got.checksum = Confirms
			return got, nil
		case verdict == placement.Contradicted:
			got.checksum = Contradicts
		}
	}
	if isConsecutive {
		return got, nil
	}
	isInside, err := w.advanceChain(s.Position)
	if err != nil || got.bounds == Contradicts {
		return got, err
	}
	after, room, err := w.successors(s, s.Header.BaseOffset-lowest)
	got.before, got.after = w.predecessors(s, room), after
	if isInside {
		got.before = Contradicts
	}
	return got, err
}

// chain follows the headers after the last confirmed batch, whether or not their batches are intact.
// Its cursor is where the next batch would begin if there were no offset gaps.
type chain struct {
	Cursor
	claimedEnd   record.Offset // the end offset in the last header
	surplus      record.Offset // see header
	isLost       bool          // a header had an impossible length
	isLowerBound bool          // the chain was lost before, so its offset may be too low
}

// advanceChain moves the chain to a position or past it, and reports whether that position is inside
// the batch that the last header describes.
func (w *walker) advanceChain(to int64) (isInside bool, err error) {
	c := &w.chain
	for !c.isLost && c.Position < to {
		h, err := w.header(c.Position)
		if err != nil {
			return false, err
		}
		c.isLost = !w.fits(h, c.Position)
		c.Position, c.Offset, c.claimedEnd = c.Position+h.length, c.Offset+h.offsets, h.base+h.offsets
		c.surplus = h.surplus
	}
	if c.isLost || c.Position == to {
		return false, nil
	}
	isInside, err = w.encloses(to, c.Position)
	c.isLost = !isInside
	return isInside, err
}

// encloses reports whether a batch really ends at a position after the given batch. A corrupt length
// points either to no header, or to one that the batches in between lead to as well.
func (w *walker) encloses(inner, end int64) (bool, error) {
	if end < w.Size {
		h, err := w.header(end)
		isHeader := h.hasMagic && h.base > w.confirmed.Offset && h.base < w.End
		if err != nil || !isHeader && h.base != w.chain.Offset {
			return false, err
		}
	}
	for inner < end {
		h, err := w.header(inner)
		if err != nil || !w.fits(h, inner) {
			return true, err
		}
		inner += h.length
	}
	return inner > end, nil
}

// predecessors returns what the chain says about a batch that does not directly follow a confirmed
// one. The batch could begin room offsets later without reaching the next batch.
func (w *walker) predecessors(s *Span, room record.Offset) Evidence {
	c, base := &w.chain, s.Header.BaseOffset
	isAdjacent, mayFollowGap := s.Position == w.confirmed.Position, base <= w.GapsEnd
	// A header that overlaps the batch may be right only if the batch would fit after it.
	overlaps := func(end record.Offset) bool { return base < end && end-base <= room }
	switch {
	case c.isLost || c.Position != s.Position:
		return Silent
	case mayFollowGap && (overlaps(c.Offset) || overlaps(c.Offset-c.surplus) || overlaps(c.claimedEnd)):
		return Disputes
	case base == c.Offset && !c.isLowerBound:
		return Confirms
	case mayFollowGap:
		return Allows
	case c.isLowerBound:
		return Silent
	case !isAdjacent:
		return Disputes
	case w.IsExact:
		return Contradicts
	case w.GapsEnd > 0: // the estimate may be too low
		return Silent
	}
	return skips
}

const (
	// maxWitnesses suffices to outvote two adjacent base offsets that have the same flip.
	maxWitnesses = 3
	// maxLookahead limits the headers that are read, including those that are no witnesses.
	maxLookahead = 8
)

// witness is what a later header, or the end of the file, says about a batch.
type witness struct {
	evidence Evidence
	// slack is the number of offsets between the batch and the witness that no batch in between has.
	// It is negative if they overlap.
	slack record.Offset
	isEnd bool
}

// successors returns what the next headers say about a batch, and how many offsets later the batch
// could begin. It could begin at most lowering offsets earlier.
func (w *walker) successors(s *Span, lowering record.Offset) (Evidence, record.Offset, error) {
	var memory [maxWitnesses]witness
	// The CRCs cost a read of each batch, so they are checked only once a header disagrees.
	all, agree, err := w.witnesses(memory[:0], s, lowering, false)
	if err == nil && !agree {
		all, _, err = w.witnesses(memory[:0], s, lowering, true)
	}
	if err != nil || len(all) == 0 {
		return Silent, w.End - s.Header.EndOffset(), err
	}
	// One later header that overlaps the batch is more likely to be corrupt itself.
	first, last := all[0], all[len(all)-1]
	isOverlapped := last.slack < 0 && (last.isEnd || len(all) == maxWitnesses && all[1].slack < 0)
	// Without offset gaps, a second header that confirms the batch shows that the first one is corrupt.
	isOutvoted := len(all) > 1 && all[1].evidence == Confirms && s.Header.BaseOffset > w.GapsEnd
	switch {
	case isOverlapped && first.evidence == Confirms:
		return overruled, 0, nil
	case isOverlapped:
		return Contradicts, 0, nil
	case first.evidence == Contradicts && isOutvoted:
		return outvoted, 0, nil
	}
	return first.evidence, first.slack, nil
}

// witnesses appends the witnesses that follow a batch, and reports whether all headers agree with it.
// With checksCRCs, it stops after a corrupt batch, whose number of offsets is unknown.
func (w *walker) witnesses(
	all []witness, s *Span, lowering record.Offset, checksCRCs bool,
) (_ []witness, agree bool, err error) {
	at, want, agree := s.end(), s.Header.EndOffset(), true
	for i := 0; i < maxLookahead && len(all) < maxWitnesses; i++ {
		var h header
		if w.Size-at >= lengthAt { // a truncated header may still have its base offset
			if h, err = w.header(at); err != nil {
				return nil, false, err
			}
		}
		if x, ok := w.endWitness(h, at, want); ok {
			return append(all, x), agree && x.evidence != Contradicts, nil
		}
		isIntact := h.hasMagic && w.fits(h, at)
		if checksCRCs {
			if isIntact, err = w.isIntact(h, at); err != nil {
				return nil, false, err
			}
		}
		x := witness{evidence: w.compare(s, h.base, want, lowering, isIntact), slack: h.base - want}
		// Eight bytes can equal an offset by chance, as when they begin one byte before a header.
		isHeader := h.hasMagic || w.fits(h, at) || w.Size-at < record.HeaderBytes
		if !isHeader && x.evidence&(Confirms|Allows) != 0 {
			x.evidence = Silent
		}
		if x.evidence != Silent {
			all = append(all, x)
		}
		agree = agree && x.evidence&(Confirms|Allows) != 0
		if !isIntact {
			break
		}
		at, want = at+h.length, want+h.offsets
	}
	return all, agree, nil
}

// endWitness returns the witness for a position that has no header, or that leaves no offset for one.
func (w *walker) endWitness(h header, at int64, want record.Offset) (x witness, ok bool) {
	x = witness{evidence: Silent, slack: w.End - want, isEnd: true}
	isLast := w.Size-at < lengthAt
	if w.IsExact && !isLast {
		x.slack-- // the remaining bytes have at least one offset
	}
	switch {
	case x.slack < 0 && (w.IsExact || isLast || h.isZeroed):
		x.evidence = Contradicts
	case !isLast && !h.isZeroed:
		return x, false
	case !w.IsExact: // the zeros may be padding, and the file may be truncated
	case !isLast:
		x.evidence = zeroed
	case x.slack == 0:
		x.evidence = Confirms
	case w.End <= w.GapsEnd:
		x.evidence = Allows
	default:
		x.evidence = Contradicts
	}
	return x, true
}

// compare returns what a later base offset says about a batch, if want would confirm that batch.
func (w *walker) compare(s *Span, base, want, lowering record.Offset, isIntact bool) Evidence {
	switch {
	case base == want:
		return Confirms
	case base < want-lowering || base >= w.End: // this base offset is wrong wherever the batch belongs
		return Silent
	case base > want && s.Header.BaseOffset <= w.GapsEnd:
		return Allows
	case isIntact:
		return Contradicts
	}
	return Disputes
}
