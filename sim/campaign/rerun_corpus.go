package campaign

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"
)

const (
	// Each run that executes a branch multiplies the value of the next by its decay, as if it had a
	// fixed chance to expose a bug there. Beyond the limit, a branch is common and has no value.
	rareDecay, rareLimit = 0.8, 20
	// A changed branch is worth more, for longer.
	changedValue, changedDecay, changedLimit = 10, 0.95, 100

	// flukeDiscount is subtracted from a branch's hits. About a third of the branches that a plan
	// has executed once recur in a rerun.
	flukeDiscount = 0.7
	// unseenValue is what the branches that a plan has not yet shown are worth after its first run.
	// It keeps every plan from starving.
	unseenValue = 1.0

	maxKeptClusters = 1000
)

// rarity gives each branch a value: what one more run that executes it is worth.
type rarity struct {
	runs    []uint64 // by branch
	changed []bool   // by branch; may be nil
}

func (r rarity) isChanged(branch int32) bool { return r.changed != nil && r.changed[branch] }

func (r rarity) isRare(branch int32) bool {
	return r.runs[branch] <= rareLimit || r.isChanged(branch) && r.runs[branch] <= changedLimit
}

func (r rarity) value(branch int32) float64 {
	if r.isChanged(branch) {
		return changedValue * math.Pow(changedDecay, float64(r.runs[branch]))
	}
	return math.Pow(rareDecay, float64(r.runs[branch]))
}

// keptPlan is a plan that is worth rerunning, with the results of its runs so far.
type keptPlan struct {
	Origin uint64           `json:"origin"` // the seed that it derives from
	Rerun  Rerun            `json:"rerun"`
	Runs   uint64           `json:"runs"`
	CPU    time.Duration    `json:"cpu_ns"`
	Hits   map[int32]uint64 `json:"hits,omitempty"` // how many of the runs executed each rare branch

	running int // reruns
}

// corpus is the plans that a shard keeps: every scenario that its seeds have had, and the clusters
// that executed rare branches.
type corpus struct {
	Plans []*keptPlan `json:"plans"`
	// InScenarios has the rare branches that the rerun of a scenario has executed. A seed runs its
	// cluster and its scenarios in one process, so it cannot tell their branches apart.
	InScenarios map[int32]bool `json:"in_scenarios,omitempty"`
}

func (c *corpus) isValid(branches int) bool {
	for _, p := range c.Plans {
		if p == nil {
			return false
		}
		for branch := range p.Hits {
			if branch < 0 || int(branch) >= branches {
				return false
			}
		}
	}
	return true
}

func (p *keptPlan) addRun(out *response, r rarity) {
	p.Runs, p.CPU = p.Runs+1, p.CPU+out.Record.CPU
	if p.Hits == nil {
		p.Hits = map[int32]uint64{}
	}
	for _, branch := range out.executed {
		if r.isRare(branch) {
			p.Hits[branch]++
		}
	}
}

func (p *keptPlan) cpuPerRun() time.Duration {
	return max(p.CPU/time.Duration(max(p.Runs, 1)), time.Millisecond)
}

// addSeed keeps the scenarios and the cluster of a fresh seed.
func (c *corpus) addSeed(seed uint64, out *response, r rarity) {
	for _, s := range out.Scenarios {
		isSame := func(p *keptPlan) bool { return p.Rerun.Scenario == s.Name && p.Rerun.AllKnobs == s.AllKnobs }
		if !slices.ContainsFunc(c.Plans, isSame) {
			c.Plans = append(c.Plans, &keptPlan{Origin: seed, Rerun: Rerun{Scenario: s.Name, AllKnobs: s.AllKnobs}})
		}
	}
	if out.HasCluster {
		c.addCluster(&keptPlan{Origin: seed}, out, r)
	}
}

// addRerun records a rerun of a kept plan. If that was shortened or had further faults, it is a
// candidate of its own too.
func (c *corpus) addRerun(p *keptPlan, rerun Rerun, out *response, r rarity) {
	p.running--
	isOtherPlan := len(out.Redraws) > len(p.Rerun.Redraws) || rerun.IsShortened != p.Rerun.IsShortened
	if isOtherPlan {
		c.addCluster(&keptPlan{Origin: p.Origin, Rerun: Rerun{IsShortened: rerun.IsShortened, Redraws: out.Redraws}}, out, r)
		// The new plan gets the credit for the branches that only it has executed.
		own := *out
		own.executed = slices.DeleteFunc(slices.Clone(out.executed), func(branch int32) bool { return p.Hits[branch] == 0 })
		out = &own
	}
	p.addRun(out, r)
	if rerun.Scenario == "" {
		return
	}
	if c.InScenarios == nil {
		c.InScenarios = map[int32]bool{}
	}
	for branch := range p.Hits {
		c.InScenarios[branch] = true
	}
}

// addCluster keeps a plan if its first run executed a rare branch. A full corpus drops its worst half.
func (c *corpus) addCluster(p *keptPlan, out *response, r rarity) {
	if p.addRun(out, r); len(p.Hits) == 0 {
		return
	}
	c.Plans = append(c.Plans, p)
	clusters := slices.DeleteFunc(slices.Clone(c.Plans), func(p *keptPlan) bool { return p.Rerun.Scenario != "" })
	if len(clusters) <= maxKeptClusters {
		return
	}
	scores := map[*keptPlan]float64{}
	for _, p := range clusters {
		scores[p] = c.score(p, r)
	}
	slices.SortFunc(clusters, func(a, b *keptPlan) int { return cmp.Compare(scores[a], scores[b]) })
	worst := clusters[:len(clusters)/2]
	c.Plans = slices.DeleteFunc(c.Plans, func(p *keptPlan) bool { return slices.Contains(worst, p) })
}

// forgetCommon drops the hits of the branches that are no longer rare.
func (c *corpus) forgetCommon(r rarity) {
	for _, p := range c.Plans {
		// A copy, because a map never shrinks, and the first seeds hit half of all branches.
		hits := map[int32]uint64{}
		for branch, count := range p.Hits {
			if r.isRare(branch) {
				hits[branch] = count
			}
		}
		p.Hits = hits
	}
	maps.DeleteFunc(c.InScenarios, func(branch int32, _ bool) bool { return !r.isRare(branch) })
}

// score estimates the value of the branches that the plan's next rerun executes, per CPU second.
// Reruns that are still running count as misses, so that parallel workers take different plans.
func (c *corpus) score(p *keptPlan, r rarity) float64 {
	if p.Runs == 0 && p.running == 0 {
		return math.Inf(1)
	} else if p.Runs == 0 {
		return 0
	}
	sum := unseenValue
	for branch, hits := range p.Hits {
		mayBeOfScenario := p.Rerun.Scenario == "" && hits == 1 && c.InScenarios[branch]
		if !mayBeOfScenario && r.isRare(branch) {
			sum += (float64(hits) - flukeDiscount) * r.value(branch)
		}
	}
	return sum / float64(p.Runs+uint64(p.running)) / p.cpuPerRun().Seconds()
}

// take returns the plan with the best score, for a rerun that addRerun must record.
func (c *corpus) take(r rarity) *keptPlan {
	best, bestScore := c.Plans[0], 0.0
	for _, p := range c.Plans {
		if score := c.score(p, r); score > bestScore {
			best, bestScore = p, score
		}
	}
	best.running++
	return best
}

// runningCPU estimates the CPU time of the reruns that are running.
func (c *corpus) runningCPU() (cpu time.Duration) {
	for _, p := range c.Plans {
		cpu += time.Duration(p.running) * p.cpuPerRun()
	}
	return cpu
}
