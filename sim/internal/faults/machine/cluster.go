// Package machine has the machines of a simulated cluster: each broker's process, disk and clock, the
// clients' hosts, the links between them, and the object stores. It offers the mechanisms that faults
// use, but decides nothing: package nemesis says when a process starts or dies.
package machine

import (
	"fmt"
	"sync"
	"time"

	"barnabas/core/config"
	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
	"barnabas/sim/simnet"
	"barnabas/sim/simstore"
	"barnabas/sim/simworld"
)

// Cluster is the machines of one run.
type Cluster struct {
	*view.State
	Events
	World   *simworld.World
	Kernel  *kernel.Kernel  // World.Kernel
	Network *simnet.Network // World.Network
	Causes  *excuse.Table

	Brokers     []*Broker // as in State.Brokers
	Zombies     []*Broker // as in State.Zombies
	ClientHosts []*simworld.Machine

	// Unregistered has the brokers for which an UnregisterBroker request may still arrive.
	Unregistered map[int32]bool
	// MinClockShift is the smallest wall clock error so far. MaxSharedClockShift is MaxClockShift
	// without the operator's mistakes, which affect one node at a time.
	MinClockShift, MaxSharedClockShift int64

	brokersByNode []*Broker               // indexed by node ID; includes zombies
	helpers       map[uint64]helperClient // by client ID
	partitions    []*networkPartition
	otherStores   map[string]*simstore.Store // of nodes with a URL of their own; their objects count as no copy
	clone         *simworld.Machine          // as in State.Clone
	cloneCount    int
	imageBuffer   *view.ImageBuffer
}

// Node keys, which key the random choices of a node. Each kind of node has its own range above the
// keys of brokers, so that removing nodes of one kind from a plan does not affect the others.
const (
	firstReplacementKey = 500                 // machines that replace a broker whose process is still alive
	firstCloneKey       = 750                 // machines that run on a copy of a broker's disk
	FirstClientKey      = view.FirstClientKey // clients
)

// imageBuffers keeps the buffers, which grow to many megabytes, for later runs.
var imageBuffers = sync.Pool{New: func() any { return new(view.ImageBuffer) }}

// New returns a cluster without machines.
func New(p *plan.Plan, events Events) *Cluster {
	w := simworld.New(rng.ForSeed(p.Seed))
	c := &Cluster{
		State:  &view.State{Plan: p, Now: w.Kernel.Now, StoredNames: w.Store.Names, LastVoterAt: make(map[int32]task.Instant)},
		Events: events, World: w, Kernel: w.Kernel, Network: w.Network,
		helpers: make(map[uint64]helperClient), otherStores: make(map[string]*simstore.Store),
		Unregistered: make(map[int32]bool), imageBuffer: imageBuffers.Get().(*view.ImageBuffer),
	}
	c.Causes = excuse.New(c.Now)
	return c
}

// Build creates the machine of each broker, without starting a process.
func (c *Cluster) Build(configs []*config.Settings) {
	c.Network.SetFaults(c.Plan.Network)
	c.Network.OnFault, c.Network.OnDelay = c.CountFault, c.recordDelay
	if len(configs) > 1 {
		c.Image = new(metadata.Image)
	}
	for i := range configs {
		b := c.newBroker(int32(i+1), configs[i])
		c.Brokers, c.State.Brokers = append(c.Brokers, b), append(c.State.Brokers, b.Broker)
		c.Network.Name(b.Node, simworld.HostName(i+1))
	}
}

// Release ends all processes and gives up the memory that later runs can reuse.
func (c *Cluster) Release() {
	c.Kernel.End()
	imageBuffers.Put(c.imageBuffer)
}

// Replace gives the broker's ID and host name to a new machine with an empty disk, and returns that.
// The old process becomes a zombie.
func (c *Cluster) Replace(b *Broker) *Broker {
	next := c.newBroker(b.ID, b.Config)
	next.Node.Key = uint64(firstReplacementKey + len(c.Zombies))
	next.Address, next.Starts, next.HasNewDisk, next.clockShift = b.Address, b.Starts, true, b.clockShift
	next.skippedMs = b.skippedMs
	c.Network.TransferNames(b.Node, next.Node)
	b.IsZombie = true
	c.Zombies, c.Brokers[b.ID-1] = append(c.Zombies, b), next
	c.State.Zombies, c.State.Brokers[b.ID-1] = append(c.State.Zombies, b.Broker), next.Broker
	return next
}

// Broker returns the broker with the ID, or nil.
func (c *Cluster) Broker(id int32) *Broker {
	if id < 1 || int(id) > len(c.Brokers) {
		return nil
	}
	return c.Brokers[id-1]
}

// BrokerOfNode returns the broker that runs on the node, or nil for other nodes.
func (c *Cluster) BrokerOfNode(node int) *Broker {
	if node < len(c.brokersByNode) {
		return c.brokersByNode[node]
	}
	return nil
}

// ActiveController returns the active controller of a multi-broker run, or nil.
func (c *Cluster) ActiveController() *Broker {
	for _, b := range c.Brokers {
		if c.IsCluster() && b.Process != nil && b.Process.Quorum() != nil && b.Process.Quorum().IsLeader() {
			return b
		}
	}
	return nil
}

// After calls f after the delay, outside the step of any process.
func (c *Cluster) After(delay time.Duration, f func()) { c.Kernel.At(c.Now().Add(delay), f) }

// Tracef writes a message to the trace.
func (c *Cluster) Tracef(format string, arguments ...any) {
	c.Trace(func() string { return fmt.Sprintf(format, arguments...) })
}
