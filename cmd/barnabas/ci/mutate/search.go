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
func (o *options) search(s site, trials []*trial, budget time.Duration) (outcome, error) {
	left := slices.DeleteFunc(slices.Clone(trials), func(t *trial) bool { return !t.reaches(s) })
	reaching := len(left)
	if reaching == 0 {
		return outcome{unreached, "unreached"}, nil
	}
	// Cheap trials that reach the site often go first. Without groups, scenarios would take it all.
	spent, effect := map[string]time.Duration{}, ""
	cost := func(t *trial) float64 { return t.baseline.cpu.Seconds() / math.Sqrt(float64(t.hits[s.id])) }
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
		budget -= e.cpu
	}
	return outcome{survived, fmt.Sprintf("passed %d of %d runs%s", reaching-len(left), reaching, effect)}, nil
}
