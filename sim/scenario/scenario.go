// Package scenario is what scenarios are written with. A scenario uses one part of the broker in a small cluster of its own, and keeps a model of
// what the cluster must answer. The seed draws the cluster, the requests, and the faults between them.
//
// In the rest of a run, faults come at any time. So clients there often can't know what became of a request, and their checks must allow for
// much. A scenario causes each fault itself. So it knows the one right answer, and it can bring about a rare state in a few steps.
//
// The scenarios stand in the packages below this one. Package sim gives them their clusters, and checks the brokers' invariants there too.
package scenario

import (
	"barnabas/core/env"
	"barnabas/sim/plan"
)

// Scenario is one way to use the broker.
type Scenario struct {
	Name string // in plans and on the command line
	Doc  string // one line that says what it does
	// Setup draws the cluster.
	Setup func(d *Draws) Setup
	// Play sends the requests and judges the answers. It begins when the cluster is calm.
	Play func(r *Run)
}

// Setup is the cluster of a scenario. Its brokers have the defaults, but for these:
//   - The seed draws the settings that change no answer, such as the sizes of the journal.
//   - Brokers miss each other after 2 s, and leaders do not move by themselves.
//   - The internal topics have 2 partitions, and a new group waits for no more members.
type Setup struct {
	Brokers  int            // nodes, whose ids begin with 1
	Voters   int            // the first so many elect the controller; 0: all do
	Apart    bool           // the voters keep no records
	Settings []plan.Setting // of all nodes
	// Own are the settings that differ between nodes, such as broker.rack, by the node's id.
	Own map[int32][]plan.Setting
	// Usual says that the brokers take no rare paths, and have their usual limits. Both would cost more.
	Usual bool
	// Unjudged are invariants that the scenario breaks on purpose, as an unclean election does.
	Unjudged []string
	// Steady keeps the brokers from taking their rare paths by chance, such as dropping batches from memory.
	Steady bool
	// UsualLimits are the limits of core that are never drawn smaller.
	UsualLimits []env.Limit
	// Limits are limits of core that the scenario sets itself.
	Limits []plan.Limit
}

// With returns the setup with more settings of all nodes: a name, its value, the next name, and so on.
func (s Setup) With(pairs ...string) Setup {
	for i := 0; i < len(pairs); i += 2 {
		s.Settings = append(s.Settings, plan.Setting{Name: pairs[i], Value: pairs[i+1]})
	}
	return s
}

// OneOrThree draws a single broker or three. A single one takes a fifth of the time to simulate.
func OneOrThree(d *Draws) Setup { return Setup{Brokers: Pick(d, 1, 3)} }

// Draws are the random numbers of one scenario, one after the other.
type Draws struct {
	random env.Random
	count  uint64
}

// NewDraws returns the numbers that follow from this randomness.
func NewDraws(random env.Random) *Draws { return &Draws{random: random} }

// streamScenario is of all draws of scenarios.
const streamScenario env.Stream = env.StreamSimulator + 360

// Below draws a number from 0 to n-1.
func (d *Draws) Below(n int) int {
	d.count++
	return int(d.random.Below(uint64(n), streamScenario, d.count))
}

// Between draws a number from least to most.
func (d *Draws) Between(least, most int) int { return least + d.Below(most-least+1) }

// OneIn says yes in one of n draws.
func (d *Draws) OneIn(n int) bool { return d.Below(n) == 0 }

// Drawer is a Draws, or a Run.
type Drawer interface{ Below(n int) int }

// Pick draws one of the values.
func Pick[T any](d Drawer, values ...T) T { return values[d.Below(len(values))] }

// Shuffled returns the values in a drawn order.
func Shuffled[T any](d Drawer, values []T) []T {
	out := append([]T(nil), values...)
	for i := len(out) - 1; i > 0; i-- {
		k := d.Below(i + 1)
		out[i], out[k] = out[k], out[i]
	}
	return out
}

// Some draws one or more of the values, in a drawn order.
func Some[T any](d Drawer, values []T) []T { return Shuffled(d, values)[:1+d.Below(len(values))] }
