package simdisk

import (
	"encoding/binary"

	"barnabas/core/env"
)

// sectorBytes is the unit that a device writes atomically.
const sectorBytes = 512

const sectorsPerBlock = env.BlockBytes / sectorBytes

// The shapes of a torn write.
const (
	tornNothing = iota
	tornWhole
	tornPrefix
	tornSuffix
	tornSubset
	tornGarbage
)

// tear applies part of a direct write that was in flight at a power loss (D3). It reports whether
// it chose a partial outcome, as opposed to all or nothing.
func (m *Machine) tear(o *operation, c crashChooser) bool {
	unit, shapes := sectorBytes, uint64(tornSubset+1)
	switch m.profile.Strictness {
	case Ordered:
		unit = env.BlockBytes
	case Adversarial:
		shapes = tornGarbage + 1
	}
	units := len(o.blocks) * env.BlockBytes / unit
	if units == 1 {
		shapes = tornWhole + 1
	}
	shape := c.choose(shapes, streamTear, o.key, o.seq, 0)
	t := m.planTear(o, shape, uint64(units), c)
	end := o.offset + int64(len(o.blocks))*env.BlockBytes
	if end > o.file.size {
		grown := shape == tornWhole
		if m.profile.Strictness != Ordered {
			grown = c.choose(2, streamTear, o.key, o.seq, 2) == 1
		}
		if grown {
			o.file.size, o.file.durableSize = end, end
		}
	}
	for i := range o.blocks {
		if start := o.offset + int64(i)*env.BlockBytes; start < o.file.size {
			m.tearBlock(o, i, unit, t, c)
		}
	}
	m.dropBeyondEOF(o.file)
	return shape != tornNothing && shape != tornWhole
}

// tornWrite describes which units of a write have the new data and which are garbage.
type tornWrite struct {
	shape, units uint64
	boundary     uint64 // prefix, garbage: earlier units are new; suffix: units from here on are new
	garbageUntil uint64
}

func (m *Machine) planTear(o *operation, shape, units uint64, c crashChooser) tornWrite {
	t := tornWrite{shape: shape, units: units}
	switch shape {
	case tornPrefix, tornSuffix:
		t.boundary = 1 + c.choose(units-1, streamTear, o.key, o.seq, 1)
	case tornGarbage:
		t.boundary = c.choose(units, streamTear, o.key, o.seq, 1)
		t.garbageUntil = t.boundary + c.garbageUnits(m, o, units-t.boundary)
	}
	return t
}

// unitOutcome reports whether a unit has the new data or garbage. If neither, it keeps the old
// data.
func (m *Machine) unitOutcome(t tornWrite, o *operation, unit uint64, c crashChooser) (isNew, garbage bool) {
	switch t.shape {
	case tornWhole:
		return true, false
	case tornPrefix:
		return unit < t.boundary, false
	case tornSuffix:
		return unit >= t.boundary, false
	case tornSubset:
		return c.unitSurvives(m, o, unit, t.units), false
	case tornGarbage:
		return unit < t.boundary, unit >= t.boundary && unit < t.garbageUntil
	}
	return false, false
}

func (m *Machine) tearBlock(o *operation, i, unit int, t tornWrite, c crashChooser) {
	block := int(o.offset/env.BlockBytes) + i
	left, fresh := o.file.block(block).data(), o.blocks[i].data()
	for at := 0; at < env.BlockBytes; at += unit {
		number := uint64((i*env.BlockBytes + at) / unit)
		isNew, garbage := m.unitOutcome(t, o, number, c)
		if isNew {
			copy(left[at:at+unit], fresh[at:])
		}
		if garbage {
			m.fillGarbage(left[at:at+unit], o.key, o.seq, number)
		}
	}
	m.putDurable(o.file, block, m.newPage(left[:]))
}

// fillGarbage fills p with deterministic random bytes.
func (m *Machine) fillGarbage(p []byte, key, seq, which uint64) {
	for at := 0; at < len(p); at += 8 {
		binary.LittleEndian.PutUint64(p[at:], m.kernel.Random.Uint64(streamGarbage, m.id, key, seq, which, uint64(at)))
	}
}
