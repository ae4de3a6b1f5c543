package ledger

import "barnabas/sim/internal/checks/violation"

// SampleTimestamp returns the timestamp of a known record of the partition, selected by the random
// number draw.
func (l *Ledger) SampleTimestamp(name Partition, draw uint64) (stamp int64, ok bool) {
	p := l.stateOf(name)
	for tries := range uint64(8) {
		if p.start >= int64(len(p.slots)) {
			return 0, false
		}
		offset := p.start + int64((draw+tries)%uint64(int64(len(p.slots))-p.start))
		if stamp, ok := l.timestampAt(p, offset); ok {
			return stamp, true
		}
	}
	return 0, false
}

func (l *Ledger) timestampAt(p *partitionState, offset int64) (stamp int64, ok bool) {
	if l.LogAppendTime || offset < 0 || offset >= int64(len(p.slots)) || !p.slots[offset].known {
		return 0, false
	}
	v := p.slots[offset].value
	return l.producers[v.Producer].timestamps[v.Number], true
}

// CheckTimestampLookup checks a ListOffsets response for the first record at or after the
// timestamp. An offset of -1 means none. start is a log start observed after the response, with no
// appends in between.
func (l *Ledger) CheckTimestampLookup(name Partition, stamp, offset, gotTimestamp, start int64) {
	p := l.stateOf(name)
	if is, ok := l.timestampAt(p, offset); ok && (is < stamp || is != gotTimestamp) {
		l.reportf("OffsetOfTimestamp", "%s: lookup of timestamp %d returned offset %d with timestamp %d; that record's timestamp is %d",
			name, stamp, violation.Offset(offset), gotTimestamp, is)
		return
	}
	end := offset
	if offset < 0 {
		end = int64(len(p.slots))
	}
	for before := max(start, 0); before < end; before++ {
		if is, ok := l.timestampAt(p, before); ok && is >= stamp && (p.slots[before].acked || p.slots[before].read) {
			l.reportf("OffsetOfTimestamp", "%s: lookup of timestamp %d returned offset %d; the earlier record at %d has timestamp %d",
				name, stamp, violation.Offset(offset), before, is)
			return
		}
	}
}
