package simdisk

import (
	"slices"

	"barnabas/sim/kernel"
)

// Exploration configures Explore, which crashes a machine at every state change in every way that
// its Strictness allows.
type Exploration struct {
	// Kinds lists the kinds of crash to try. Nil means both.
	Kinds []Crash
	// CombinationsMax limits the combinations of choices enumerated per crash point and kind. If
	// there are more, the same number of random samples is tried as well. Zero means 1<<16.
	CombinationsMax int
	// Guaranteed, if set, returns a number that changes whenever the program guarantees that more
	// data survives. A state is checked again for each value.
	Guaranteed func() uint64
	// Check checks one crash state. It receives a private clone that no process uses yet and that
	// is still attached to the original kernel. It may call Explore on the clone to crash the
	// recovery too.
	Check func(left *Machine, kind Crash) error
	// Seen is the set of states already checked. Explorations that share it check no state twice.
	// Nil means a new set.
	Seen map[uint64]bool
}

// ExplorationResult summarizes an exploration.
type ExplorationResult struct {
	Moments      int // crash points: instants at which the state had changed
	Combinations int // combinations of choices tried
	States       int // distinct states checked
	Incomplete   int // (crash point, kind) pairs that were not fully enumerated
	Wrong        []error
}

// Explore calls run, which must advance the simulation, and crashes a clone of the machine after
// every completed operation and every step of the machine's process. The first failed check ends
// the exploration, but run continues. From this call on, the machine keeps every unsynced version
// of blocks and file sizes.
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

// explorer is the state of a running exploration.
type explorer struct {
	Exploration
	machine *Machine
	last    stateKey
	result  ExplorationResult
}

// stateKey distinguishes the successive states of one machine.
type stateKey struct {
	clock, issued, promised uint64
	inFlight                int
}

// checkMoment explores the current instant if the state has changed since the last call.
func (x *explorer) checkMoment() {
	m := x.machine
	now := stateKey{clock: m.clock, issued: m.issued, inFlight: m.inFlight()}
	if x.Guaranteed != nil {
		now.promised = x.Guaranteed()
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

// tryCrashes enumerates the combinations of choices up to CombinationsMax, and adds random samples
// if there are more.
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

// checkState crashes a clone and checks the result, unless that state was seen before.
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
	if err := x.Check(left, kind); err != nil {
		x.result.Wrong = append(x.result.Wrong, err)
	}
}

// exhaustiveChooser is an enumerator that also enumerates the sector subsets of a torn write and
// the orders of in-flight operations. It sets partial when there are too many of either.
type exhaustiveChooser struct {
	enumerator
	partial bool
}

const (
	maxSubsetUnits = 8 // largest write, in units, whose subsets are enumerated
	maxPermutedOps = 4 // most operations whose orders are enumerated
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

// reorder enumerates the permutations of the operations whose effects depend on their order.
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

// fingerprint hashes everything that a later crash could expose. Unlike Hash, it includes unsynced
// versions.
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
