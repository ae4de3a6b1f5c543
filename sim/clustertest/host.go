package clustertest

import (
	"errors"
	"net"
	"sync"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// errKilled is the result of all I/O of a killed process.
var errKilled = errors.New("the process was killed")

// killedCallDelay is how long a killed process takes to dial or sleep. Without it, a retry loop
// would never block, and so would stop virtual time.
const killedCallDelay = 100 * time.Millisecond

// clientHost is a simulated machine from which clients connect: that of the test itself, or that of
// one process of an instance.
type clientHost struct {
	machine  *simworld.Machine
	network  env.Network
	instance *Instance     // nil unless the host runs a process
	killed   chan struct{} // closed when the process has ended

	addresses []string       // of the brokers, as this host knows them
	listeners []net.Listener // for those addresses; nil in virtual time
	endpoints []endpoint     // to replace in responses; nil in virtual time

	// Accessed only by the driver.
	hasSent          bool // a request has reached a broker
	partitioned      bool
	partitionCounted bool          // the current partition has blocked a message
	members          []groupMember // that its requests have named since the last eviction
	history          processHistory

	heartbeatsHeldUntil time.Duration // see zombieLead

	mu      sync.Mutex
	lane    string        // the host's name in the log and on the failure page
	resumed chan struct{} // nil unless the process is paused; closed when the pause ends
	onPause func(bool)    // nil unless the host runs a program
}

// newClientHost adds a machine. A nonzero key replaces its node ID as the key of its latencies, so
// that they do not depend on how many machines were added before it.
func (c *Cluster) newClientHost(lane string, key uint64) *clientHost {
	h := &clientHost{machine: c.world.Add(simdisk.Plain(simdisk.Ordered)), killed: make(chan struct{})}
	if key != 0 {
		h.machine.Node.Key = key
	}
	h.network = h.machine.Start().Network
	c.nameHost(h, lane)
	if c.testHost != nil {
		h.addresses, h.endpoints = c.testHost.addresses, c.testHost.endpoints
	}
	return h
}

// attachHost subjects a host to the cluster's network partitions, and shows it on the failure page.
// In real time, the host also gets sockets of its own.
func (c *Cluster) attachHost(h *clientHost) {
	h.addresses, h.endpoints = nil, nil
	for _, b := range c.brokers {
		h.addresses = append(h.addresses, b.advertisedAddress())
	}
	if c.isRealTime() {
		c.listen(h)
	}
	c.hosts = append(c.hosts, h)
	c.hostsByNode[h.machine.Node.ID] = h
	c.hostsByName[c.world.Network.HostOf(h.machine.Node)] = h
	for _, b := range c.brokers {
		for _, isBlocked := range []bool{b.partitioned, c.clientsPartitioned} {
			if isBlocked {
				c.setBlocked(true, b.host.Node, h.machine.Node)
			}
		}
	}
}

func (c *Cluster) nameHost(h *clientHost, lane string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lane = lane
	c.recorder.NameNode(h.machine.Node, lane)
}

func (h *clientHost) name() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lane
}

func (h *clientHost) isKilled() bool {
	select {
	case <-h.killed:
		return true
	default:
		return false
	}
}

// kill resets the host's connections and fails all its further I/O.
func (h *clientHost) kill() {
	close(h.killed)
	h.machine.Crash(false)
	h.setPaused(false)
}

// setPaused stops or resumes the host's network traffic, and reports whether that is a change.
func (h *clientHost) setPaused(paused bool) (isChanged bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case paused == (h.resumed != nil):
		return false
	case paused:
		h.resumed = make(chan struct{})
		h.machine.Node.Pause()
	default:
		close(h.resumed)
		h.resumed = nil
		h.machine.Node.Resume()
	}
	if h.onPause != nil && !h.isKilled() {
		h.onPause(paused)
	}
	return true
}

// awaitResume blocks while the host is paused. Goroutines cannot be suspended, so each blocking
// call of a process waits here before it returns. Until then the process does not learn of a
// response or of an expired deadline, and what it has written is sent when the pause ends.
func (h *clientHost) awaitResume() {
	h.mu.Lock()
	resumed := h.resumed
	h.mu.Unlock()
	if resumed != nil {
		<-resumed
	}
}
