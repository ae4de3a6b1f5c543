package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"barnabas/sim"
)

// Report is the merged result of a campaign. Its JSON form is the output of --output json.
type Report struct {
	Spec    Spec   `json:"campaign"`
	Shard   *Shard `json:"shard,omitempty"` // set if the report covers only one of several shards
	Outcome string `json:"outcome"`
	// Incomplete says what is missing. It is empty if the campaign is complete.
	Incomplete    []string     `json:"incomplete"`
	MissingBlocks []BlockRange `json:"missing_blocks"`

	Seeds     uint64                 `json:"seeds"`
	Rechecked uint64                 `json:"rechecked"`
	Verdicts  map[sim.Verdict]uint64 `json:"verdicts"`
	CPU       time.Duration          `json:"cpu_ns"` // of the seeds, without rechecks and shrinking
	Virtual   time.Duration          `json:"virtual_ns"`
	// Reruns count only here, and in the findings and failures.
	Reruns RerunTotals `json:"reruns,omitzero"`

	Findings    []Finding `json:"findings"`     // new ones first, then by first seed
	KnownUnseen []string  `json:"known_unseen"` // known signatures that no seed had
	// Groups has the same signatures, grouped by guarantee and cause.
	Groups []Group `json:"groups"`
	// Failures counts the runs by the class of their first violation.
	Failures map[sim.Class]uint64 `json:"failures_by_class"`

	Probes Coverage          `json:"probes"`
	Pairs  Coverage          `json:"pairs"`
	Checks map[string]Check  `json:"checks"`
	Faults map[string]uint64 `json:"faults"` // that took effect, by kind
	Vetoes map[string]uint64 `json:"vetoes"` // planned faults that were withheld or weakened

	records []seedRecord // ascending
}

// The values of Report.Outcome. The first that applies is chosen.
const (
	OutcomeNewFinding     = "new finding"
	OutcomeHarnessFailure = "harness failure" // all new findings have the class sim.Harness
	OutcomeIncomplete     = "incomplete"
	OutcomeTooFewSeeds    = "too few seeds" // the time ended before minSeeds had run
	OutcomeNothingNew     = "nothing new"
)

// minSeeds is how many clean seeds it takes to make a bug unlikely that fails one seed in seven.
const minSeeds = 20

// Finding is the seeds whose first violations have the same signature: one variant of a Group.
type Finding struct {
	Occurrences
	Known   bool          `json:"known"`
	Command string        `json:"command"`            // runs the first seed, or the plan of a rerun
	FoundAt time.Duration `json:"found_after_cpu_ns"` // CPU time of the seeds up to the first
	Example *Example      `json:"example"`            // nil if no shard has written one
}

// Coverage is how much of a set of probes or pairs was reached.
type Coverage struct {
	Total  int      `json:"total"`
	Missed []string `json:"missed"`
	// ReachedAt has, for each item that was reached, the CPU time of the seeds up to the first that
	// reached it. It is in ascending order.
	ReachedAt []time.Duration `json:"reached_after_cpu_ns"`
}

// BlockRange is a run of consecutive blocks that are absent or incomplete.
type BlockRange struct {
	First     uint64 `json:"first"`
	Last      uint64 `json:"last"`
	FirstSeed uint64 `json:"first_seed"`
	LastSeed  uint64 `json:"last_seed"`
}

// merger accumulates the directories of a campaign.
type merger struct {
	tally
	spec     *Spec
	complete map[uint64]bool // blocks
	shards   map[Shard]shardState
	examples map[string]*Example // the smallest for each signature
	reruns   RerunTotals
}

func load(dirs []*directory, shard Shard, known Known) (*Report, error) {
	m := &merger{
		tally: newTally(), spec: &dirs[0].Spec,
		complete: map[uint64]bool{}, shards: map[Shard]shardState{}, examples: map[string]*Example{},
	}
	// States are read before blocks, because a running shard writes them after its blocks.
	for _, d := range dirs {
		if err := m.addShardsAndExamples(d); err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(m.addBlocks(dirs, shard), m.addReruns(dirs, shard)); err != nil {
		return nil, err
	}
	r := m.report(dirs[0].manifest, known)
	if shard.Count > 1 {
		r.Shard = &shard
		r.checkShardComplete(m.shards[shard])
	} else {
		r.checkComplete(m)
	}
	r.Outcome = r.outcome()
	return r, nil
}

func (m *merger) addShardsAndExamples(d *directory) error {
	states, err := d.readShards()
	if err != nil {
		return err
	}
	for _, state := range states {
		if state.Elapsed >= m.shards[state.Shard].Elapsed {
			m.shards[state.Shard] = state
		}
	}
	examples, err := d.readExamples()
	for _, e := range examples {
		if best := m.examples[e.Violation.Signature]; best == nil || e.Size.Bytes < best.Size.Bytes {
			m.examples[e.Violation.Signature] = e
		}
	}
	return err
}

// addBlocks merges each block once. Of several copies it takes the one with the most seeds, and
// compares the digests of all. It reads the blocks twice, so that only one is in memory at a time.
func (m *merger) addBlocks(dirs []*directory, shard Shard) error {
	type source struct {
		dir   *directory
		seeds int
	}
	sources, records := map[uint64]source{}, map[uint64]seedRecord{}
	for _, d := range dirs {
		err := d.eachBlock(shard, func(b *block) {
			if len(b.Seeds) > sources[b.Number].seeds {
				sources[b.Number] = source{d, len(b.Seeds)}
			}
			for _, record := range b.Seeds {
				if other := records[record.Seed]; other.Digest == "" {
					records[record.Seed] = record
				} else if record.Digest != "" && record.Digest != other.Digest {
					m.addFinding(Occurrences{Violation: *newDigestMismatch(other, record), FirstSeed: record.Seed, Count: 1})
				}
			}
		})
		if err != nil {
			return err
		}
	}
	for number, from := range sources {
		b, err := from.dir.readBlock(from.dir.blockPath(number))
		if err != nil {
			return err
		}
		m.merge(&b.tally)
		m.complete[number] = from.dir.isComplete(b)
	}
	m.sortSeeds()
	return nil
}

func (m *merger) report(manifest *manifest, known Known) *Report {
	r := &Report{
		Spec: *m.spec, Seeds: uint64(len(m.Seeds)), Verdicts: map[sim.Verdict]uint64{}, Checks: m.Checks, Faults: m.Faults, Vetoes: m.Vetoes,
		Incomplete: []string{}, MissingBlocks: []BlockRange{}, Findings: m.findings(known), KnownUnseen: []string{},
		Failures: map[sim.Class]uint64{}, Reruns: m.reruns, records: m.Seeds,
	}
	cpuUpTo := make(map[uint64]time.Duration, len(m.Seeds))
	for _, record := range m.Seeds {
		r.CPU, r.Virtual = r.CPU+record.CPU, r.Virtual+record.Virtual
		r.Verdicts[record.Verdict]++
		if record.Rechecked {
			r.Rechecked++
		}
		cpuUpTo[record.Seed] = r.CPU
	}
	r.Probes, r.Pairs = newCoverage(manifest.Probes, m.Probes, cpuUpTo), newCoverage(manifest.Pairs, m.Pairs, cpuUpTo)
	for _, class := range sim.Classes() {
		r.Failures[class] = 0
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		f.Command, f.FoundAt, f.Example = m.spec.seedCommand(f.FirstSeed), cpuUpTo[f.FirstSeed], m.examples[f.Signature]
		if f.Rerun != nil {
			f.Command, f.FoundAt = "", r.CPU
			if f.Example != nil {
				f.Command = m.spec.rerunCommand("replay ") + shellQuote(filepath.Join(f.Example.Dir, planFile))
			}
		}
		r.Failures[f.Class] += f.Count
	}
	r.Groups = groupFindings(r.Findings)
	for _, signature := range slices.Sorted(maps.Keys(known)) {
		if _, seen := m.Findings[signature]; !seen {
			r.KnownUnseen = append(r.KnownUnseen, signature)
		}
	}
	return r
}

func newCoverage(names []string, firstSeeds map[string]uint64, cpuUpTo map[uint64]time.Duration) Coverage {
	c := Coverage{Total: len(names), Missed: []string{}, ReachedAt: []time.Duration{}}
	for _, name := range names {
		if seed, reached := firstSeeds[name]; reached {
			c.ReachedAt = append(c.ReachedAt, cpuUpTo[seed])
		} else {
			c.Missed = append(c.Missed, name)
		}
	}
	slices.Sort(c.ReachedAt)
	return c
}

// Runs returns the number of seeds and reruns.
func (r *Report) Runs() uint64 { return r.Seeds + r.Reruns.Runs }

// describeCount says how many of the runs a count is.
func (r *Report) describeCount(count uint64) string {
	return fmt.Sprintf("%d of %d %s", count, r.Runs(), r.runsNoun())
}

// runsNoun names what Runs counts.
func (r *Report) runsNoun() string {
	if r.Reruns.Runs > 0 {
		return "runs"
	}
	return "seeds"
}

// Status returns "new" or "known".
func (f *Finding) Status() string {
	if f.Known {
		return "known"
	}
	return "new"
}

func (r *Report) outcome() string {
	outcome := OutcomeNothingNew
	if len(r.Incomplete) > 0 {
		outcome = OutcomeIncomplete
	} else if r.Seeds < minSeeds && (r.Spec.Seeds == 0 || r.Seeds < r.Spec.Seeds && r.Shard == nil) {
		outcome = OutcomeTooFewSeeds
	}
	for _, f := range r.Findings {
		if !f.Known && f.Class != sim.Harness {
			return OutcomeNewFinding
		} else if !f.Known {
			outcome = OutcomeHarnessFailure
		}
	}
	return outcome
}

func (r *Report) addIncomplete(format string, args ...any) {
	r.Incomplete = append(r.Incomplete, fmt.Sprintf(format, args...))
}
