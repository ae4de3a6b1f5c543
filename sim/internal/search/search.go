// Package search derives new plans from those that reached rare abstract states. A child repeats
// its parent up to such a state, and has another fault just after it.
package search

import (
	"math/rand/v2"
	"slices"
	"time"

	"barnabas/sim"
	"barnabas/sim/internal/nemesis"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/search/state"
	"barnabas/sim/plan"
)

const (
	planLength = 15 * time.Second
	// spareSlots is how many faults can be added to a plan without reordering earlier events.
	spareSlots = 16
)

// Fresh returns the short plan of a seed, without scenarios.
func Fresh(seed uint64) *plan.Plan {
	p := sim.Draw(sim.Options{Seed: seed, Virtual: planLength})
	p.Scenarios = nil
	p.FaultSlots += spareSlots
	return p
}

// Corpus holds the cheapest plan that reaches each state.
type Corpus struct {
	random  *rand.Rand
	byHash  map[uint64]*target
	targets []*target // in the order of discovery
}

type target struct {
	state.Visit
	runs   int     // that reached the state
	parent *parent // nil if none of their plans can take a fault there
}

type parent struct {
	plan     *plan.Plan
	events   uint64
	children int
}

// NewCorpus returns an empty corpus whose choices depend on the seed.
func NewCorpus(seed uint64) *Corpus {
	return &Corpus{random: rand.New(rand.NewPCG(seed, 0)), byHash: make(map[uint64]*target)}
}

// States returns the number of distinct states that runs have reached.
func (c *Corpus) States() int { return len(c.targets) }

// Add records a run of the plan, which took the given number of events.
func (c *Corpus) Add(p *plan.Plan, events uint64, visits []state.Visit) {
	// The workloads of a plan without faults may rely on their absence.
	takesFaults := len(p.Faults) > 0 && len(p.Faults) < p.FaultSlots
	added := &parent{plan: p, events: events}
	for _, v := range visits {
		t := c.byHash[v.Hash]
		if t == nil {
			t = new(target)
			c.byHash[v.Hash], c.targets = t, append(c.targets, t)
		}
		t.runs++
		isCheapest := t.parent == nil || events < t.parent.events
		if takesFaults && isCheapest && v.At < p.Virtual-time.Second {
			t.Visit, t.parent = v, added
		}
	}
}

// Child returns a mutated plan, or nil if the corpus has no plan. It favors rare states, cheap
// plans, and plans with few children.
func (c *Corpus) Child() *plan.Plan {
	var chosen *target
	total := 0.0
	for _, t := range c.targets {
		if t.parent == nil {
			continue
		}
		weight := 1 / (float64(t.runs*t.runs*(1+t.parent.children)) * float64(t.parent.events))
		total += weight
		if c.random.Float64()*total < weight {
			chosen = t
		}
	}
	if chosen == nil {
		return nil
	}
	chosen.parent.children++
	return c.mutate(chosen.parent.plan, chosen.Visit)
}

// mutate moves, copies or adds a fault, to at most 131 ms after the visit. It uses only the plan's
// own faults and those that every workload tolerates.
func (c *Corpus) mutate(original *plan.Plan, v state.Visit) *plan.Plan {
	p := original.Clone()
	h := nemesis.Header{At: v.At + c.upTo(time.Microsecond<<(5+c.random.IntN(13))), Broker: v.Broker}
	for _, f := range p.Faults {
		h.ID = max(h.ID, f.ID+1)
	}
	f := &p.Faults[c.random.IntN(len(p.Faults))]
	isSequenced := slices.Contains([]plan.Kind{plan.Grow, plan.Downgrade, plan.Mistake, plan.Procedure, plan.Tier}, f.Kind)
	awaitsTrigger := f.When != "" || f.Kind == plan.CrashWithin || f.Kind == plan.CrashTopic
	switch {
	case isSequenced || awaitsTrigger || c.random.IntN(2) == 0:
		p.Faults = append(p.Faults, nemesis.Encode(c.disruption(p, h)))
	case f.At > h.At:
		f.At = h.At
	default:
		copied := *f
		copied.ID, copied.At = h.ID, h.At
		p.Faults = append(p.Faults, copied)
	}
	return p
}

func (c *Corpus) disruption(p *plan.Plan, h nemesis.Header) nemesis.Fault {
	mayLosePower := p.Brokers() > 1 || p.Value("durability") != "replicated" || nemesis.ToleratesLostRecords(p)
	switch kind := c.random.IntN(4); {
	case kind == 0 && mayLosePower:
		return &nemesis.PowerLoss{Header: h, Down: c.upTo(planinfo.MaxDowntime)}
	case kind == 1 && p.Brokers() > 1:
		return &nemesis.Partition{Header: h, Peers: plan.FromBrokers, For: c.upTo(6 * time.Second)}
	case kind == 2:
		return &nemesis.Pause{Header: h, For: c.upTo(4 * time.Second)}
	}
	return &nemesis.Crash{Header: h, Down: c.upTo(planinfo.MaxDowntime)}
}

func (c *Corpus) upTo(limit time.Duration) time.Duration {
	return time.Duration(1+c.random.Int64N(limit.Microseconds())) * time.Microsecond
}
