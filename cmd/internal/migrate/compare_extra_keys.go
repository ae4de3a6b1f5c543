package migrate

// If the target has all of the source's records in order, only the keys of its additional records can
// have another latest record. They are usually few, and checking them spares the comparison of all keys.

// extraKeys holds the last additional record of each key.
type extraKeys struct {
	limit     int
	last      map[digest]extraRecord
	isPartial bool // there are more keys than the limit
}

type extraRecord struct {
	entry
	next int64 // the copies of the source's records from this offset on follow it
}

// add is a surplusRule that allows every record.
func (e *extraKeys) add(r entry, next int64) (bool, error) {
	earlier, isKnown := e.last[r.key]
	switch {
	case !isKnown && len(e.last) == e.limit:
		e.isPartial = true
	case !isKnown || earlier.offset < r.offset:
		e.last[r.key] = extraRecord{r, next}
	}
	return true, nil
}

// keepsLatest reports whether the additional records of a complete match are known to change the
// latest record of no key. extra has those that follow the first copy.
func (p *partition) keepsLatest(complete match, extra *extraKeys) (bool, error) {
	leading := p.target.from(0)
	leading.end = complete.first
	for r, ok := leading.next(); ok && !extra.isPartial; r, ok = leading.next() {
		_, _ = extra.add(r, 0)
	}
	if leading.err != nil || extra.isPartial {
		return false, leading.err
	}
	source, latest := p.source.from(0), make(map[digest]entry)
	for r, ok := source.next(); ok; r, ok = source.next() {
		if _, isExtra := extra.last[r.key]; isExtra {
			latest[r.key] = r
		}
	}
	for key, r := range extra.last {
		original, exists := latest[key]
		if !exists || original.offset < r.next && !p.isCopy(original, r.entry) {
			return false, source.err
		}
	}
	return source.err == nil, source.err
}
