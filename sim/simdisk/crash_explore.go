package simdisk

import (
	"slices"

	"barnabas/sim/kernel"
)

// Exploration says how to crash a machine wherever its state changes, in every way its Strictness allows.
type Exploration struct {
	// Kinds are the ways to crash; none is both.
	Kinds []Crash
	// CombinationsMax bounds the choices tried of one moment and one kind. Where there are more, as many samples are
	// tried too. 0 is 1<<16.
	CombinationsMax int
	// Promised, if set, returns a number that changes whenever more must survive. A state is judged again for it.
	Promised func() uint64
	// Judge says what is wrong with a state. It has a machine of its own that no process uses yet, attached to the old
	// world. It may explore it in turn, which is how a recovery is crashed.
	Judge func(left *Machine, kind Crash) error
	// Seen holds the states judged before; explorations that share it judge none twice. Nil is a new one.
	Seen map[uint64]bool
}

// ExplorationResult is what an exploration did.
type ExplorationResult struct {
	Moments      int // at which the state was another one
	Combinations int // of choices, tried
	States       int // judged
	Incomplete   int // moments and kinds that had more combinations than were tried
	Wrong        []error
}

// Explore calls run, which has the machine's world go on, and crashes a copy of the machine at every moment: after every
// operation the device is done with, and after every step of the machine's process. The first state that is wrong
// ends the exploration, not the run. The machine forgets no version of a block or a length from now on.
func (m *Machine) Explore(e Exploration, run func()) ExplorationResult {
	x := explorer{Exploration: e, machine: m, last: stateKey{clock: ^uint64(0)}}
	if x.Kinds == nil {
		x.Kinds = []Crash{ProcessDeath, PowerLoss}
	}
	if x.CombinationsMax == 0 {
		x.CombinationsMax = 1 << 16
	}
	if x.Seen == nil {
		x.Seen = map[uint64]bool{}
	}
	m.exhaustive, m.onApplied = true, x.checkMoment
	k, node, after := m.kernel, m.node, m.kernel.AfterStep
	k.AfterStep = func(n *kernel.Node) {
		if after != nil {
			after(n)
		}
		if n == node {
			x.checkMoment()
		}
	}
	x.checkMoment()
	run()
	m.applyCompleted()
	x.checkMoment()
	k.AfterStep, m.onApplied = after, nil
	return x.result
}

// explorer is an exploration under way.
type explorer struct {
	Exploration
	machine *Machine
	last    stateKey
	result  ExplorationResult
}

// stateKey is what tells the states of one machine apart, as time goes on.
type stateKey struct {
	clock, issued, promised uint64
	inFlight                int
}

// checkMoment crashes the machine now, if it is not as it was.
func (x *explorer) checkMoment() {
	m := x.machine
	now := stateKey{clock: m.clock, issued: m.issued, inFlight: m.inFlight()}
	if x.Promised != nil {
		now.promised = x.Promised()
	}
	if now == x.last || len(x.result.Wrong) > 0 {
		return
	}
	x.last = now
	x.result.Moments++
	for _, kind := range x.Kinds {
		x.tryCrashes(kind)
	}
}

// tryCrashes tries all combinations of choices, or as many as may be and samples.
func (x *explorer) tryCrashes(kind Crash) {
	m, chooser := x.machine, &exhaustiveChooser{}
	tried := 0
	for tried < x.CombinationsMax {
		tried++
		x.checkState(kind, chooser)
		if len(x.result.Wrong) > 0 {
			return
		}
		if !chooser.next() {
			if chooser.partial {
				x.result.Incomplete++
			}
			return
		}
	}
	x.result.Incomplete++
	for i := range uint64(x.CombinationsMax) {
		x.checkState(kind, randomChooser{m.kernel.Random.Sub(streamSample, i), m.id, i % biasCount})
	}
}

// checkState has one state judged, if it is new.
func (x *explorer) checkState(kind Crash, c crashChooser) {
	x.result.Combinations++
	left := x.machine.Clone()
	left.crash(kind, c)
	h := mixHash(mixHash(left.fingerprint(), x.last.promised), uint64(kind))
	if x.Seen[h] || len(x.result.Wrong) > 0 {
		return
	}
	x.Seen[h] = true
	x.result.States++
	left.exhaustive = false
	if err := x.Judge(left, kind); err != nil {
		x.result.Wrong = append(x.result.Wrong, err)
	}
}

// exhaustiveChooser is an odometer that also takes every subset of the sectors of a torn write, and every order of what was in
// progress. Where that is too much it is partial.
type exhaustiveChooser struct {
	enumerator
	partial bool
}

const (
	maxSubsetUnits = 8 // units of a write whose subsets are taken
	maxPermutedOps = 4 // operations whose orders are taken
)

func (e *exhaustiveChooser) unitSurvives(m *Machine, o *operation, unit, units uint64) bool {
	if units > maxSubsetUnits {
		e.partial = true
		return randomUnitSurvives(m, o, unit, units)
	}
	return e.choose(2, streamTear, o.key, o.seq, unit) == 1
}

func (e *exhaustiveChooser) garbageUnits(_ *Machine, o *operation, limit uint64) uint64 {
	return 1 + e.choose(limit, streamGarbage, o.key, o.seq, 0)
}

// reorder takes every order of the operations whose effects may depend on it.
func (e *exhaustiveChooser) reorder(kind Crash, pending []*operation) {
	var positions []int
	for i, o := range pending {
		if orderSensitiveKinds.Has(o.kind) {
			positions = append(positions, i)
		}
	}
	if len(positions) > maxPermutedOps {
		e.partial = true
		maybeReverse(e, kind, pending)
		return
	}
	for i := range positions {
		j := i + int(e.choose(uint64(len(positions)-i), streamInterrupted, 0, 0, uint64(i)))
		pending[positions[i]], pending[positions[j]] = pending[positions[j]], pending[positions[i]]
	}
}

const orderSensitiveKinds Kinds = 1<<OpOpen | 1<<OpMakeDir | 1<<OpRename | 1<<OpRemove | 1<<OpWriteAt | 1<<OpTruncate

// fingerprint is a hash of everything that a later crash may bring to light: Hash leaves out history.
func (m *Machine) fingerprint() uint64 {
	h := m.root.fingerprint()
	for _, c := range m.dirChanges {
		h = mixHash(mixHash(h, kernel.HashBytes([]byte(c.name))), c.dir.key)
		if c.to != nil {
			h = mixHash(h, c.to.key)
		}
	}
	return h
}

func (f *inode) fingerprint() uint64 {
	h := f.hash()
	h = f.names.fingerprint(h)
	if !slices.Equal(f.names.entries, f.durableNames.entries) {
		h = f.durableNames.fingerprint(h)
	}
	for _, l := range f.unsyncedSizes {
		h = mixHash(h, uint64(l.size))
	}
	for _, block := range f.dirtyBlocks {
		if d := f.slots[block].dirty; d != nil {
			for _, v := range d.versions {
				h = mixHash(h, uint64(v.page.checksum())<<1|1)
			}
		}
	}
	return h
}

func (n *dirEntries) fingerprint(h uint64) uint64 {
	h = mixHash(h, uint64(n.Len()))
	for _, e := range n.entries {
		h = mixHash(mixHash(h, kernel.HashBytes([]byte(e.name))), e.inode.fingerprint())
	}
	return h
}
