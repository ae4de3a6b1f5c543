package storage

// Hash feeds the state of the directory's logs to add in a fixed order: first the logical state,
// then the physical layout.
func (d *Directory) Hash(add func(uint64)) {
	d.hashLogs(add)
	d.hashPositions(add)
}

// hashLogs feeds the logical state: offsets, leader epochs and producers.
func (d *Directory) hashLogs(add func(uint64)) {
	add(uint64(d.lastLogNumber))
	add(d.journal.LastSequence())
	for _, l := range d.logs.All {
		add(uint64(l.Number))
		add(uint64(l.LocalStart()))
		if l.HasRemote() {
			add(uint64(l.Start()))
		}
		add(uint64(l.End()))
		add(uint64(l.DurableEnd()))
		add(uint64(l.epochs.Before() + 1))
		for _, e := range l.epochs.All() {
			add(uint64(e.Epoch)<<40 ^ uint64(e.Start))
		}
		l.producers.Hash(add)
	}
}

// hashPositions feeds the physical layout: segments and journal locations.
func (d *Directory) hashPositions(add func(uint64)) {
	for _, l := range d.logs.All {
		add(uint64(l.offsets.SyncedEnd()))
		for _, x := range l.segments {
			add(uint64(x.base)<<32 ^ uint64(x.size))
		}
		for i := range l.tail {
			b := &l.tail[i]
			add(uint64(b.base)<<20 ^ uint64(b.bytes))
			add(uint64(b.location.Segment)<<32 | uint64(b.location.Position))
		}
	}
}
