package scenario

import (
	"time"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
)

// Cluster is a scenario's interface for inspecting the simulated cluster and injecting faults. A
// fault takes effect immediately, and lasts until the scenario ends it.
type Cluster interface {
	// Nodes returns the IDs of all nodes, and Brokers those with the broker role.
	Nodes() []int32
	Brokers() []int32
	// Address returns a broker's client address. UsersAddress returns that of its SASL listener,
	// which exists if admin.password is set.
	Address(id int32) string
	UsersAddress(id int32) string
	// ClientHost returns the address from which the scenario connects.
	ClientHost() string
	// Setting returns the value of a config that the nodes were started with, or "".
	Setting(name string) string
	// Wall returns the brokers' wall clock time, in milliseconds.
	Wall() int64

	// Image returns the committed metadata.
	Image() *metadata.Image
	// Controller returns the active controller, or -1.
	Controller() int32
	// Process returns the process of a node, or nil.
	Process(id int32) *core.Broker
	// Count collects a node's metrics, and calls done on that node's loop.
	Count(id int32, done func(core.Metrics))
	// Disk returns the disk of a node. The data directory is "data".
	Disk(id int32) *simdisk.Machine
	// Traffic returns the events that all nodes have handled, the total bytes sent, and the node's
	// open connections.
	Traffic(id int32) (events, bytes uint64, connections int)
	// IsServing reports whether the node is ready, and neither paused nor partitioned from all
	// other nodes.
	IsServing(id int32) bool
	// PendingWork describes what the serving nodes have not finished yet, or returns "". If whole is
	// set, every node must be serving and every replica in sync.
	PendingWork(whole bool) string

	// Crash kills a node's process. If power is set, its machine also loses unsynced data.
	Crash(id int32, power bool)
	// BeginStop begins a clean shutdown, and BeginStart starts a new process. Neither waits.
	BeginStop(id int32)
	BeginStart(id int32)
	// Configure changes the configs of a node's next process.
	Configure(id int32, settings ...plan.Setting)
	// Reconfigure is Configure after the node's own configs have been removed.
	Reconfigure(id int32, settings ...plan.Setting)
	// AllowExit makes the next fatal error or rejected start of a node no violation. Its process then
	// ends and is not restarted, and exited is called with the error.
	AllowExit(id int32, exited func(error))
	// Wipe gives a node that is not running an empty disk.
	Wipe(id int32)
	// Freeze pauses a process until Thaw.
	Freeze(id int32)
	Thaw(id int32)
	// Cut partitions a node from the given nodes, or from all other nodes, until Mend. The scenario
	// can still reach it.
	Cut(id int32, from ...int32)
	Mend()
	// Slow slows a node's disk by a factor, and Fill makes it full, each for the given duration.
	Slow(id int32, factor int64, lasts time.Duration)
	Fill(id int32, lasts time.Duration)
	// SetClocksAhead advances the wall clocks of all nodes, and their uptimes. Timers are unaffected.
	SetClocksAhead(by time.Duration)
	// StepClocks moves only the wall clocks, as a wrong time source does. A node that is not running
	// takes a forward step for an outage.
	StepClocks(by time.Duration)

	Injector
	Copies
	Stores
	Tools

	// Violate reports a violated invariant. Trace writes a line to the trace and the failure page.
	Violate(invariant, detail string)
	Trace(line func() string)
	// OnRequest must be called for each request that is sent.
	OnRequest(request protocol.Message, version int16)
}

// Copies are the faults that involve copies of a data directory.
type Copies interface {
	// Restore gives a broker that is not running an older state of its disk.
	Restore(id int32, backup simdisk.Snapshot)
	// LoseCache drops the unsynced writes of a broker that is not running, without a reboot.
	LoseCache(id int32)
	// Clone runs a copy of a broker's directory on another machine for a while. The broker must not
	// be a voter.
	Clone(id int32, lasts time.Duration)
}

// Injector injects further faults.
type Injector interface {
	// Inject injects a fault as if it were in a plan. A process that it ends is restarted automatically.
	Inject(f plan.Fault)
	// FailPeerRequests makes one in n requests between nodes fail with one of RetriableErrors,
	// without any effect. 0 ends that. It requires Setup.PeerErrors.
	FailPeerRequests(oneIn int)
	// RejectPeerRequests makes the next requests of an API between nodes fail without any effect, one
	// with each of the codes. It requires Setup.PeerErrors.
	RejectPeerRequests(key int16, codes []protocol.Error)
}

// Stores gives access to the object store, which brokers use if their configs enable tiered
// storage.
type Stores interface {
	Store() *simstore.Store
	// StoreAt returns the store of the nodes that are configured with another URL than the cluster's.
	StoreAt(url string) *simstore.Store
}

// Tools runs offline tools.
type Tools interface {
	// Reformat gives the only broker, which must not be running, an empty disk. It runs the tool on
	// that machine, with the broker's options and object store, and calls done when it has ended.
	Reformat(tool func(*task.Task, env.Env, core.Options), done func())
	// RebuildQuorum restores a controller, and runs recover-quorum on its directory alone. The metadata
	// that was committed after the backup is lost. No node may be running.
	RebuildQuorum(id int32, backup simdisk.Snapshot, done func(error))
	// RestoreController is RebuildQuorum without recover-quorum, so the controller repeats its epochs.
	RestoreController(id int32, backup simdisk.Snapshot, done func(error))
}

// Start runs the scenario in a task of the process with the given env, and calls done when it
// finishes.
func Start(s Scenario, e env.Env, c Cluster, d *Draws, done func()) {
	r := &Run{Cluster: c, Draws: d, runState: &runState{env: e}}
	r.Go(func(r *Run) {
		r.Calm()
		s.Play(r)
		done()
	})
}
