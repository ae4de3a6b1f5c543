package migrate

import "cmp"

// surplusChecker explains the additional records of a compacted copy. Each needs a gap at its own
// place in the source, or must be part of what MirrorMaker has repeated.
type surplusChecker struct {
	*partition
	offsets     *cursor // over everything that has an offset in the source
	isDuplicate surplusRule
	position    int64 // follows the last entry that offsets has returned
	repeatEnd   int64 // the target's records up to this offset may be repeated ones
	hadGap      bool  // anywhere before position

	// The current place in the source, which lies between two committed records.
	previous entry
	hasGap   bool
	aborted  map[digest]entry // by content
}

// findUnexplained returns the offset of the first additional record without an explanation, or -1.
// The source's cleaner may run between two reads, so a second search must agree.
func (p *partition) findUnexplained(complete match, expired absence) (int64, error) {
	for previous := int64(-1); ; {
		s := &surplusChecker{partition: p, offsets: p.source.from(0), isDuplicate: p.onlyDuplicates(0), repeatEnd: -1}
		s.offsets.showsHidden, s.aborted = true, make(map[digest]entry)
		offset, err := s.search(complete, expired)
		if err != nil || offset < 0 || offset == previous {
			return offset, err
		}
		previous = offset
	}
}

func (s *surplusChecker) search(complete match, expired absence) (int64, error) {
	if complete.records > 0 && s.target.Start == 0 { // otherwise the leading records have no known place
		leading := s.target.from(0)
		leading.end = complete.first
		for r, ok := leading.next(); ok; r, ok = leading.next() {
			if isAllowed, err := s.allows(r, complete.firstOriginal.offset); !isAllowed {
				return r.offset, err
			}
		}
		if leading.err != nil {
			return -1, leading.err
		}
	}
	m, err := s.match(s.source.from(expired.end), s.target.from(0), s.allows)
	return m.unexpected, err
}

// moveTo moves to the place before the source's committed record at an offset.
func (s *surplusChecker) moveTo(next int64) {
	for s.position < next {
		r, ok := s.offsets.peek()
		if !ok {
			r.offset = next
		}
		if r.offset > s.position {
			s.position, s.hasGap, s.hadGap = min(r.offset, next), true, true
			continue
		}
		s.offsets.next()
		s.position++
		if !r.isHidden {
			s.previous, s.hasGap = r, false
			clear(s.aborted)
		} else if len(s.aborted) < maxBufferedEntries {
			s.aborted[r.content] = r
		}
	}
}

// allows is a surplusRule. It tries the explanations that need no search first.
func (s *surplusChecker) allows(r entry, next int64) (bool, error) {
	s.moveTo(next)
	isAborted := s.isCopy(s.aborted[r.content], r)
	if s.offsets.err != nil || !isAborted && (s.hasGap || r.offset <= s.repeatEnd) {
		return s.offsets.err == nil, s.offsets.err
	}
	if isDuplicate, err := s.isDuplicate(r, next); isDuplicate || isAborted || err != nil {
		return isDuplicate, err
	}
	return s.isRepeated(r)
}

// isRepeated searches the target, because the source may have removed the original of a duplicate.
// If the target has removed the first copy too, the repetition still continues up to s.previous.
func (s *surplusChecker) isRepeated(r entry) (bool, error) {
	ahead := s.target.from(r.offset + 1)
	ahead.skipTo(func(later entry) bool { return s.isCopy(r, later) || s.hadGap && s.isCopy(s.previous, later) })
	if later, ok := ahead.peek(); ok {
		s.repeatEnd = later.offset
		return true, nil
	}
	earlier, err := s.searchBackward(&s.target, s.target.Start, r.offset, r)
	err = cmp.Or(ahead.err, err)
	return earlier != nil && err == nil, err
}
