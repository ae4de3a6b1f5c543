package machine

import (
	"fmt"
	"slices"

	"barnabas/core/task"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// IDs of the clients that a run starts in addition to those of its plan. They are above the ID of
// any client of a plan. A client's ID keys its random choices, so the values are distinct and
// part of every digest.
const (
	FinalReaderID            = 1 << 33    // reads every partition again at the end
	CompactedTopicClientID   = 1<<33 + 1  // writes and verifies the compacted topic
	GroupAdminID             = 1<<33 + 2  // administers consumer groups
	ClusterAdminID           = 1<<33 + 3  // reassigns partitions, elects leaders and changes voters
	TransactionFinalReaderID = 1<<33 + 4  // reads the transactional topics again at the end
	ShareAdminID             = 1<<33 + 5  // administers the share group
	TransactionReaderID      = 1<<33 + 6  // consumes the transactional topics during the run
	MinimalClientID          = 1<<33 + 31 // must make progress in liveness rounds
	StalledClientID          = 1<<33 + 8  // disconnects in the middle of responses
	HealthCheckID            = 1<<33 + 9  // measures the latency of each operation in an idle cluster
	LastTransactionsID       = 1<<33 + 10 // runs transactions once no fault excuses an error
	LastTopicsID             = 1<<33 + 11 // creates their topics if necessary
	TieringAdminID           = 1<<33 + 12 // changes the tiered storage configs of topics
	LateTransactionReaderID  = 1<<33 + 13 // consumes tiered transactional topics from their start
	OutageWriterID           = 1<<33 + 14 // writes to the majority while one broker is broken
	TopicCreatorID           = 1<<33 + 15 // creates the plan's topics if nothing else does
	BoundedTopicClientID     = 1<<33 + 40 // writes the compact,delete topic
	FirstWorkloadID          = 1 << 34    // plus the seed of a plan.Workload
)

// StartClient starts a client on a machine of its own.
func (c *Cluster) StartClient(o client.Options) *client.Client {
	name := fmt.Sprintf("client %d", o.ID)
	host := c.AddClientHost(o.ID, name)
	e := host.Start()
	c.ClientStarting(name, host.Node, &e)
	return client.Start(e, o)
}

// RestartClient kills the process of a client. Its next one begins to work at the given time.
func (c *Cluster) RestartClient(one *client.Client, at task.Instant) {
	runsIt := func(host *simworld.Machine) bool { return host.Node.Loop() == one.Env().Loop }
	host := c.ClientHosts[slices.IndexFunc(c.ClientHosts, runsIt)]
	host.Crash(false)
	e := host.Start()
	c.ClientStarting(fmt.Sprintf("client %d", one.Options().ID), host.Node, &e)
	one.Restart(e, at)
}

// AddClientHost adds the machine of a client, without starting a process.
func (c *Cluster) AddClientHost(id uint64, name string) *simworld.Machine {
	host := c.World.Add(simdisk.Plain(simdisk.Ordered)) // clients use no disk
	host.Node.Key = FirstClientKey + id
	host.Node.Crashed = func(cause any, stack string) { c.Panicked(name, cause, stack) }
	c.ClientHosts = append(c.ClientHosts, host)
	return host
}

// LastClientHost returns the machine of the client that was started last.
func (c *Cluster) LastClientHost() *simworld.Machine { return c.ClientHosts[len(c.ClientHosts)-1] }

// helperClient is a client without a script, through which faults and phases send requests.
type helperClient struct {
	*client.Client
	node *kernel.Node
}

// Helper returns the helper client with the ID, and starts it on first use.
func (c *Cluster) Helper(id uint64, fetchVersion int16) *client.Client {
	if c.helpers[id].Client == nil {
		o := client.Options{ID: id, FetchVersion: fetchVersion}
		c.HelperStarting(&o)
		started := c.StartClient(o)
		c.helpers[id] = helperClient{started, c.LastClientHost().Node}
	}
	c.helpers[id].node.Poke() // otherwise a new task would wait for the client's next step
	return c.helpers[id].Client
}

// Admin returns the client that reassigns partitions, elects leaders and changes voters.
func (c *Cluster) Admin() *client.Client { return c.Helper(ClusterAdminID, 13) }

// NewAdmin replaces an Admin that was killed.
func (c *Cluster) NewAdmin() *client.Client {
	delete(c.helpers, ClusterAdminID)
	return c.Admin()
}

// KillClients kills all clients, except those on the nodes with the given keys.
func (c *Cluster) KillClients(except ...uint64) {
	for _, host := range c.ClientHosts {
		if host.Node.Alive() && !slices.Contains(except, host.Node.Key) {
			host.Crash(false)
		}
	}
}
