package campaign

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"barnabas/sim"
)

// tally holds the results of a set of seeds. Merging tallies in any order gives the same result.
type tally struct {
	Seeds    []seedRecord           `json:"seeds"`
	Findings map[string]Occurrences `json:"findings"` // by signature
	Probes   map[string]uint64      `json:"probes"`   // the lowest seed that reached each probe
	Pairs    map[string]uint64      `json:"pairs"`    // the same for feature-fault pairs
	Checks   map[string]Check       `json:"checks"`
	Faults   map[string]uint64      `json:"faults"`
	Vetoes   map[string]uint64      `json:"vetoes"`
}

// seedRecord is what is kept of every seed.
type seedRecord struct {
	Seed      uint64        `json:"seed"`
	Digest    string        `json:"digest,omitempty"` // "" if the worker failed
	Verdict   sim.Verdict   `json:"verdict"`
	CPU       time.Duration `json:"cpu_ns"`
	Virtual   time.Duration `json:"virtual_ns"`
	Rechecked bool          `json:"rechecked,omitempty"` // it also ran in a second process
	Invariant string        `json:"invariant,omitempty"` // of its finding

	Measurements *sim.Measurements `json:"measurements,omitempty"` // only with a variant
}

// Violation is the first violation of a run, or the failure of its worker.
type Violation struct {
	Signature string        `json:"signature"`
	Class     sim.Class     `json:"class"`
	Invariant string        `json:"invariant"`
	Detail    string        `json:"detail"`
	At        time.Duration `json:"at_ns"`
	Check     string        `json:"check,omitempty"` // the function that reported it
	// Rule is the first rule of the replication model that the run broke. Occurrences have it only
	// if all their seeds broke the same.
	Rule string `json:"rule,omitempty"`
	// Mutant is the campaign's mutant, if the seed passes without it. Occurrences have it only if all
	// their seeds do.
	Mutant string `json:"mutant,omitempty"`
}

// Occurrences summarizes the seeds that have one signature.
type Occurrences struct {
	Violation        // of FirstSeed
	FirstSeed uint64 `json:"first_seed"`
	Count     uint64 `json:"count"`
	// Rerun is set if only reruns have the signature. Violation is then of this rerun of FirstSeed.
	Rerun *Rerun `json:"rerun,omitempty"`
}

// Check is how often a check was active.
type Check struct {
	Applicable uint64            `json:"applicable_seeds"` // seeds that have the check's feature
	Active     uint64            `json:"active_seeds"`     // seeds in which it could have failed
	Evaluated  uint64            `json:"evaluated"`        // cases that it examined
	Enforced   uint64            `json:"enforced"`         // cases in which an anomaly would have been a violation
	Excused    uint64            `json:"excused"`
	ByCause    map[string]uint64 `json:"excused_by_cause"`
}

func newTally() tally {
	return tally{
		Findings: map[string]Occurrences{}, Probes: map[string]uint64{}, Pairs: map[string]uint64{},
		Checks: map[string]Check{}, Faults: map[string]uint64{}, Vetoes: map[string]uint64{},
	}
}

func (t *tally) merge(other *tally) {
	t.Seeds = append(t.Seeds, other.Seeds...)
	for _, found := range other.Findings {
		t.addFinding(found)
	}
	keepLowest(t.Probes, other.Probes)
	keepLowest(t.Pairs, other.Pairs)
	t.Faults, t.Vetoes = addCounts(t.Faults, other.Faults), addCounts(t.Vetoes, other.Vetoes)
	for name, c := range other.Checks {
		sum := t.Checks[name]
		t.Checks[name] = Check{
			sum.Applicable + c.Applicable, sum.Active + c.Active, sum.Evaluated + c.Evaluated,
			sum.Enforced + c.Enforced, sum.Excused + c.Excused, addCounts(sum.ByCause, c.ByCause),
		}
	}
}

func (t *tally) addFinding(found Occurrences) {
	sum, exists := t.Findings[found.Signature]
	if exists && sum.Rule != found.Rule {
		sum.Rule, found.Rule = "", ""
	}
	if exists && sum.Mutant != found.Mutant {
		sum.Mutant, found.Mutant = "", ""
	}
	if !exists || found.precedes(&sum) {
		sum.Violation, sum.FirstSeed, sum.Rerun = found.Violation, found.FirstSeed, found.Rerun
	}
	sum.Count += found.Count
	t.Findings[found.Signature] = sum
}

// precedes orders seeds before reruns, because a seed is easier to repeat.
func (o *Occurrences) precedes(other *Occurrences) bool {
	switch {
	case (o.Rerun == nil) != (other.Rerun == nil):
		return o.Rerun == nil
	case o.Rerun != nil && o.FirstSeed == other.FirstSeed:
		return o.Rerun.Seed < other.Rerun.Seed
	}
	return o.FirstSeed < other.FirstSeed
}

func (t *tally) sortSeeds() {
	slices.SortFunc(t.Seeds, func(a, b seedRecord) int { return cmp.Compare(a.Seed, b.Seed) })
}

func keepLowest(lowest, other map[string]uint64) {
	for name, seed := range other {
		if before, exists := lowest[name]; !exists || seed < before {
			lowest[name] = seed
		}
	}
}

func addCounts(sum, other map[string]uint64) map[string]uint64 {
	if sum == nil {
		sum = map[string]uint64{}
	}
	for name, count := range other {
		sum[name] += count
	}
	return sum
}

// coverageOf returns the tally of what a run reached, without its seed record and finding.
func coverageOf(seed uint64, r *sim.Result) tally {
	t := newTally()
	for _, name := range r.ProbesHit {
		t.Probes[name] = seed
	}
	for _, met := range r.Overlaps {
		t.Pairs[pairName(met)] = seed
	}
	for _, f := range r.Faults {
		t.Faults[f.Kind] += f.Count
	}
	for _, f := range r.Vetoes {
		t.Vetoes[f.Kind] += f.Count
	}
	for _, c := range r.Checks {
		check := Check{Evaluated: c.Evaluated, Enforced: c.Enforced, Excused: c.Excused, ByCause: map[string]uint64{}}
		if c.Applicable {
			check.Applicable = 1
		}
		if c.Active() {
			check.Active = 1
		}
		for _, cause := range c.ByCause {
			check.ByCause[cause.Cause] = cause.Count
		}
		t.Checks[c.Check] = check
	}
	return t
}

// block is the content of a block's file.
type block struct {
	Campaign string `json:"campaign"`
	Number   uint64 `json:"block"`
	tally
}

func (d *directory) newBlock(number uint64) *block { return &block{d.id, number, newTally()} }

func (d *directory) blockPath(number uint64) string {
	return filepath.Join(d.path, blocksDir, fmt.Sprintf("%06d.json", number))
}

func (d *directory) isComplete(b *block) bool {
	_, count := d.Spec.blockSeeds(b.Number)
	return uint64(len(b.Seeds)) == count
}

func (d *directory) readBlock(path string) (*block, error) {
	const remedy = "delete it, and the campaign runs its seeds again"
	b, read := d.newBlock(0), &block{}
	if err := d.read(path, read, &read.Campaign, remedy); err != nil {
		return nil, err
	}
	if want := d.blockPath(read.Number); path != want {
		return nil, fmt.Errorf("%s contains block %d, which belongs in %s; move it out of the directory", path, read.Number, want)
	}
	b.Number = read.Number
	b.merge(&read.tally)
	b.sortSeeds()
	first, count := d.Spec.blockSeeds(b.Number)
	for i, record := range b.Seeds {
		if b.Number >= d.Spec.blockCount() || record.Seed-first >= count || i > 0 && record.Seed == b.Seeds[i-1].Seed {
			return nil, fmt.Errorf("%s is corrupt: unexpected seed %d; %s", path, record.Seed, remedy)
		}
	}
	return b, nil
}

// eachBlock reads the blocks of a shard, one at a time.
func (d *directory) eachBlock(shard Shard, visit func(*block)) error {
	paths, err := d.list(blocksDir)
	for _, path := range paths {
		var number uint64
		if _, err := fmt.Sscanf(filepath.Base(path), "%d.json", &number); err == nil && !shard.owns(number) {
			continue
		}
		b, err := d.readBlock(path)
		if err != nil {
			return err
		}
		visit(b)
	}
	return err
}
