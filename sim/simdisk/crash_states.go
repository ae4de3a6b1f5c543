package simdisk

import (
	"slices"

	"barnabas/core/env"
)

// crashChooser makes the choices that determine a crash state. Choice 0 keeps the least, and the
// last choice keeps the most.
type crashChooser interface {
	choose(n uint64, stream env.Stream, key, seq, which uint64) uint64
	// rarely decides whether an effect occurs that should hit only a few blocks.
	rarely(stream env.Stream, key, seq, which uint64) bool
	// reorder sorts the in-flight operations into the order in which they take effect.
	reorder(kind Crash, pending []*operation)
	// unitSurvives reports whether one unit of a torn direct write has the new data, when any
	// subset of the units may.
	unitSurvives(m *Machine, o *operation, unit, units uint64) bool
	// garbageUnits returns how many units of a torn direct write are garbage, between 1 and the
	// given limit.
	garbageUnits(m *Machine, o *operation, limit uint64) uint64
}

// randomChooser makes random choices. Some crashes are biased to lose everything or nothing,
// because independent choices would rarely do either.
type randomChooser struct {
	random env.Random
	id     uint64
	bias   uint64
}

const (
	biasLoseAll = iota
	biasKeepAll
	biasCount = 8
)

func (m *Machine) newRandomChooser() crashChooser {
	if m.IsMeasured {
		return randomChooser{m.kernel.Random, m.id, biasLoseAll}
	}
	return randomChooser{m.kernel.Random, m.id, m.kernel.Random.Below(biasCount, streamBias, m.id, m.issued)}
}

func (k randomChooser) choose(n uint64, stream env.Stream, key, seq, which uint64) uint64 {
	if stream == streamPage || stream == streamLength || stream == streamName {
		switch k.bias {
		case biasLoseAll:
			return 0
		case biasKeepAll:
			return n - 1
		}
	}
	return k.random.Below(n, stream, k.id, key, seq, which)
}

func (k randomChooser) rarely(stream env.Stream, key, seq, which uint64) bool {
	return k.random.OneIn(6, stream, k.id, key, seq, which, 1)
}

func (k randomChooser) reorder(kind Crash, pending []*operation) { maybeReverse(k, kind, pending) }

func maybeReverse(c crashChooser, kind Crash, pending []*operation) {
	if kind == PowerLoss && len(pending) > 1 && c.choose(2, streamInterrupted, pending[0].key, pending[0].seq, 1) == 1 {
		slices.Reverse(pending)
	}
}

func (randomChooser) unitSurvives(m *Machine, o *operation, unit, units uint64) bool {
	return randomUnitSurvives(m, o, unit, units)
}

func (randomChooser) garbageUnits(m *Machine, o *operation, limit uint64) uint64 {
	return randomGarbageUnits(m, o, limit)
}

// randomUnitSurvives makes most long writes lose a single contiguous range, as a device does that
// splits a write into parts. Both ends of the write then look intact.
func randomUnitSurvives(m *Machine, o *operation, unit, units uint64) bool {
	random := func(n, which uint64) uint64 { return m.kernel.Random.Below(n, streamTear, m.id, o.key, o.seq, which) }
	if units <= sectorsPerBlock || random(4, 4) == 0 {
		return m.kernel.Random.OneIn(2, streamTear, m.id, o.key, o.seq, 3, unit)
	}
	from := 1 + random(units-1, 5)
	return unit < from || unit > from+random(units-from, 6)
}

func randomGarbageUnits(m *Machine, o *operation, limit uint64) uint64 {
	return 1 + m.kernel.Random.Below(limit, streamGarbage, m.id, o.key, o.seq)
}

// enumerator walks through all combinations of choices, one per crash. Choices with too many
// combinations are made at random.
type enumerator struct {
	choices, counts []uint64
	at              int
}

func (o *enumerator) choose(n uint64, _ env.Stream, _, _, _ uint64) uint64 {
	if n <= 1 {
		return 0
	}
	if o.at == len(o.choices) {
		o.choices, o.counts = append(o.choices, 0), append(o.counts, n)
	}
	o.at++
	return o.choices[o.at-1]
}

func (o *enumerator) rarely(stream env.Stream, key, seq, which uint64) bool {
	return o.choose(2, stream, key, seq, which) == 1
}

func (o *enumerator) reorder(kind Crash, pending []*operation) { maybeReverse(o, kind, pending) }

func (*enumerator) unitSurvives(m *Machine, w *operation, unit, units uint64) bool {
	return randomUnitSurvives(m, w, unit, units)
}

func (*enumerator) garbageUnits(m *Machine, w *operation, limit uint64) uint64 {
	return randomGarbageUnits(m, w, limit)
}

// next advances to the next combination and reports whether there is one.
func (o *enumerator) next() bool {
	last := o.at - 1
	for last >= 0 && o.choices[last]+1 == o.counts[last] {
		last--
	}
	o.choices, o.counts, o.at = o.choices[:last+1], o.counts[:last+1], 0
	if last < 0 {
		return false
	}
	o.choices[last]++
	return true
}

// CrashStates calls visit for each distinct state that a crash at this instant can leave, passing a
// private clone that no process uses yet. If there are more than limit combinations, it tries limit
// random samples instead and returns complete == false. The machine itself is not crashed.
func (m *Machine) CrashStates(kind Crash, limit int, visit func(*Machine)) (states int, complete bool) {
	m.applyCompleted()
	seen := map[uint64]bool{}
	visitState := func(c crashChooser) {
		left := m.Clone()
		left.crash(kind, c)
		if h := left.Hash(); !seen[h] {
			seen[h] = true
			visit(left)
		}
	}
	if m.countCombinations(kind, limit) <= limit {
		for o := (&enumerator{}); ; {
			visitState(o)
			if !o.next() {
				return len(seen), true
			}
		}
	}
	for i := range uint64(limit) {
		visitState(randomChooser{m.kernel.Random.Sub(streamSample, i), m.id, i % biasCount})
	}
	return len(seen), false
}

// countCombinations counts the combinations of choices, stopping at limit+1.
func (m *Machine) countCombinations(kind Crash, limit int) int {
	o := &enumerator{}
	for count := 1; ; count++ {
		m.Clone().crash(kind, o)
		if count > limit || !o.next() {
			return count
		}
	}
}
