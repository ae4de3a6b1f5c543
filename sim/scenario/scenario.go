// Package scenario is the framework for model-based scenario tests. A scenario exercises one part
// of the broker in a small cluster of its own, and compares the responses with a model. The seed
// chooses the cluster, the requests, and the faults between them.
//
// A [Scenario] chooses a [Setup] with [Draws], and then plays on a [Run]. [Run.MakeTopicOn], [Run.Write]
// and [Run.Read] use the cluster, [Call] sends any request, and [Run.Kill] and the methods of [Cluster]
// inject faults. [Same] and [Run.Wrong] report violations. sim.Extensions adds the scenario to a run.
//
// In the rest of a run, faults occur at arbitrary times, so clients often cannot know the outcome
// of a request and their checks must be lenient. A scenario injects each fault itself. It therefore
// knows the exact expected response, and can reach a rare state in a few steps.
//
// The built-in scenarios are in sim/internal/scenarios. Package sim provides their clusters, and checks
// the brokers' invariants there too.
package scenario

import (
	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/sim/plan"
)

// Scenario is one model-based test.
type Scenario struct {
	Name string // used in plans and on the command line
	Doc  string // a one-line description
	// Setup chooses the cluster.
	Setup func(d *Draws) Setup
	// Play sends the requests and checks the responses. It starts once the cluster is healthy.
	Play func(r *Run)
}

// Setup describes the cluster of a scenario. Brokers use their default configs, with these
// exceptions:
//   - The seed chooses configs that do not affect responses, such as journal sizes.
//   - Broker sessions time out after 2 s, and automatic leader rebalancing is off.
//   - Internal topics have 2 partitions, and groups have no initial rebalance delay.
type Setup struct {
	Brokers  int            // the number of nodes; IDs start at 1
	Voters   int            // this many nodes, from ID 1, are voters; 0 means all
	Apart    bool           // voters are dedicated controllers
	Settings []plan.Setting // configs of all nodes
	// NodeSettings holds per-node configs, such as broker.rack, by node ID.
	NodeSettings map[int32][]plan.Setting
	// NoRandomization disables buggify points and randomized knobs, both of which add cost.
	NoRandomization bool
	// AllowedViolations lists invariants that the scenario violates on purpose, for example with an
	// unclean election.
	AllowedViolations []string
	// NoBuggify disables buggify points, such as dropping batches from memory.
	NoBuggify bool
	// UsualLimits are knobs of core that keep their default values.
	UsualLimits []simhook.Knob
	// Limits are knobs of core that the scenario sets explicitly.
	Limits []plan.Limit
	// PeerErrors enables Injector.FailPeerRequests.
	PeerErrors bool
	// RequestFaults lets Injector.Inject add faults to the requests of clients.
	RequestFaults bool
}

// With returns the setup with additional configs for all nodes, given as alternating names and
// values.
func (s Setup) With(pairs ...string) Setup {
	for i := 0; i < len(pairs); i += 2 {
		s.Settings = append(s.Settings, plan.Setting{Name: pairs[i], Value: pairs[i+1]})
	}
	return s
}

// OneOrThree chooses one or three brokers. A single broker takes a fifth of the time to simulate.
func OneOrThree(d *Draws) Setup { return Setup{Brokers: Pick(d, 1, 3)} }

// Draws is the sequence of random numbers of one scenario.
type Draws struct {
	random env.Random
	count  uint64
}

// NewDraws returns the sequence for a source of randomness.
func NewDraws(random env.Random) *Draws { return &Draws{random: random} }

// streamScenario is the random stream of all scenarios.
const streamScenario env.Stream = env.StreamSimulator + 360

// Below returns a random number in [0, n).
func (d *Draws) Below(n int) int {
	d.count++
	return int(d.random.Below(uint64(n), streamScenario, d.count))
}

// Between returns a random number in [least, most].
func (d *Draws) Between(least, most int) int { return least + d.Below(most-least+1) }

// OneIn returns true with probability 1/n.
func (d *Draws) OneIn(n int) bool { return d.Below(n) == 0 }

// Drawer is a source of random numbers: a Draws or a Run.
type Drawer interface{ Below(n int) int }

// Pick returns one of the values at random.
func Pick[T any](d Drawer, values ...T) T { return values[d.Below(len(values))] }

// Shuffled returns a copy of the values in random order.
func Shuffled[T any](d Drawer, values []T) []T {
	out := append([]T(nil), values...)
	for i := len(out) - 1; i > 0; i-- {
		k := d.Below(i + 1)
		out[i], out[k] = out[k], out[i]
	}
	return out
}

// Some returns a random nonempty subset of the values, in random order.
func Some[T any](d Drawer, values []T) []T { return Shuffled(d, values)[:1+d.Below(len(values))] }
