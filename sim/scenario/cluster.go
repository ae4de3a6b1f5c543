package scenario

import (
	"time"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// Cluster is the simulated world, as a scenario sees and harms it. A fault takes effect at once, and lasts until the scenario ends it.
type Cluster interface {
	// Nodes returns the ids of all nodes, and Brokers those of the nodes that keep records and serve clients.
	Nodes() []int32
	Brokers() []int32
	// Address returns where a broker serves clients, and UsersAddress where it asks them who they are, if it has admin.password.
	Address(id int32) string
	UsersAddress(id int32) string
	// ClientHost returns the address from which the scenario connects.
	ClientHost() string
	// Setting returns the value that the nodes were started with, or "".
	Setting(name string) string
	// Wall returns the time of the brokers' clocks, in milliseconds.
	Wall() int64

	// Image returns the committed metadata.
	Image() *metadata.Image
	// Controller returns the node that is the controller, or -1.
	Controller() int32
	// Process returns the process of a node, or nil.
	Process(id int32) *core.Broker
	// Count has a node's process count its metrics, and calls done on that process's loop.
	Count(id int32, done func(core.Metrics))
	// Disk returns the disk of a node. Its data folder is called "data".
	Disk(id int32) *simdisk.Machine
	// Traffic returns how many events all nodes have handled, how many bytes were sent, and how many connections a node has.
	Traffic(id int32) (events, bytes uint64, connections int)
	// IsServing says whether the node's process is ready, and neither stands still nor is cut off from all other nodes.
	IsServing(id int32) bool
	// Unrest says what the serving nodes have not finished yet, or "". If whole, every node must serve, and every replica be in sync.
	Unrest(whole bool) string

	// Crash kills a node's process. If power, its machine loses what was not synced.
	Crash(id int32, power bool)
	// BeginStop has a process stop cleanly, and BeginStart starts the next one.
	BeginStop(id int32)
	BeginStart(id int32)
	// Configure changes the settings of a node's next process.
	Configure(id int32, settings ...plan.Setting)
	// Wipe gives a node without a process an empty disk.
	Wipe(id int32)
	// Freeze has a process stand still until Thaw.
	Freeze(id int32)
	Thaw(id int32)
	// Cut keeps a node from these other nodes, or from all if none is named, until Mend. The scenario still reaches it.
	Cut(id int32, from ...int32)
	Mend()
	// Slow makes a node's disk so many times slower, and Fill leaves no room on it, each for a while.
	Slow(id int32, factor int64, lasts time.Duration)
	Fill(id int32, lasts time.Duration)
	// SetClocksAhead adds to the wall clocks of all nodes. Timers do not notice that.
	SetClocksAhead(by time.Duration)

	// Violate reports a broken invariant. Trace tells the log and the page about a failure what the scenario does.
	Violate(invariant, detail string)
	Trace(line func() string)
	// Asked is told of each request.
	Asked(request protocol.Message, version int16)
}

// Copies are the faults with copies of a data directory. The Cluster of a simulation run implements them.
type Copies interface {
	// Restore gives a broker that is not running an older state of its disk.
	Restore(id int32, backup simdisk.Snapshot)
	// LoseCache drops the unsynced writes of a broker that is not running, without a reboot.
	LoseCache(id int32)
	// Clone runs a copy of a broker's directory on another machine for a while. The broker must not be a voter.
	Clone(id int32, lasts time.Duration)
}

// Start has the scenario play in a task of the process with this env. It calls done when the scenario has come to its end.
func Start(s Scenario, e env.Env, c Cluster, d *Draws, done func()) {
	r := &Run{Cluster: c, Draws: d, runState: &runState{env: e}}
	r.Go(func(r *Run) {
		r.Calm()
		s.Play(r)
		done()
	})
}
