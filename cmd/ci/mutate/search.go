package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// mutant is a sampled site and its results. Tests run only if the simulator has not found it.
type mutant struct {
	site
	simulator, tests outcome
}

func (m *mutant) isFound() bool { return m.simulator.status == found || m.tests.status == found }

type status int

const (
	unreached status = iota
	survived
	found
)

type outcome struct {
	status status
	detail string
}

// search runs the trials that reach the site, until one fails or the budget is spent.
func (o *options) search(s site, sites []site, trials []*trial, budget time.Duration) (outcome, error) {
	left := slices.DeleteFunc(slices.Clone(trials), func(t *trial) bool { return !t.reaches(s) })
	reaching := len(left)
	if reaching == 0 {
		return outcome{unreached, "unreached"}, nil
	}
	// Within a group, cheap and relevant trials go first. The time that was spent on a trial's family
	// counts as its cost, so that the budget goes to diverse ones.
	spent, effect, relevance := map[string]time.Duration{}, "", relevanceTo(s, sites, left)
	cost := func(t *trial) float64 { return (t.baseline.cpu + spent[t.family]).Seconds() / relevance[t] }
	// A scenario costs a tenth of a profile's seed, and its model is exact, so scenarios start first.
	spent["-profile"] = budget / 2
	for len(left) > 0 && budget > 0 {
		next := slices.MinFunc(left, func(a, b *trial) int {
			return cmp.Or(cmp.Compare(spent[a.group], spent[b.group]), cmp.Compare(cost(a), cost(b)))
		})
		left = slices.DeleteFunc(left, func(t *trial) bool { return t == next })
		e, err := o.execute(next, fmt.Sprint("MUTATE_ID=", s.id), 2*time.Second+10*next.baseline.cpu)
		if err != nil {
			return outcome{}, err
		}
		if e.failure != "" {
			return outcome{found, fmt.Sprintf("%s: %s", next, e.failure)}, nil
		}
		if e.output != next.baseline.output {
			effect = ", with another digest"
		}
		spent[next.group] += e.cpu
		spent[next.family] += e.cpu
		budget -= e.cpu
	}
	return outcome{survived, fmt.Sprintf("passed %d of %d runs%s", reaching-len(left), reaching, effect)}, nil
}

// relevanceTo rates how likely each trial is to find a mutant. Nearly all trials reach common code,
// but those that also reach its rare neighbors are about that code, and probably check its results.
func relevanceTo(s site, sites []site, trials []*trial) map[*trial]float64 {
	relevance := map[*trial]float64{}
	for _, neighbor := range sites {
		if neighbor.file != s.file {
			continue
		}
		reaching := slices.DeleteFunc(slices.Clone(trials), func(t *trial) bool { return !t.reaches(neighbor) })
		weight := 1 / math.Sqrt(float64(len(reaching)))
		if neighbor.function == s.function {
			weight *= 8
		}
		for _, t := range reaching {
			relevance[t] += weight
		}
	}
	for _, t := range trials {
		relevance[t] *= relevance[t] * math.Log(2+float64(t.hits[s.id]))
	}
	return relevance
}
