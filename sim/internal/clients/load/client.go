package load

import (
	"fmt"
	"math"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/simworld"
)

const (
	connectionSetupTimeout = 10 * time.Second // Java's socket.connection.setup.timeout.ms
	setupInterval          = 100 * time.Millisecond
)

// host is the machine of a client.
type host struct {
	*simworld.Machine
	id    uint64
	index int // among the clients of its kind, which take the zones in turn
}

func (r *Run) newHost(index int) *host {
	h := &host{id: uint64(len(r.cluster.ClientHosts) + 1), index: index}
	h.Machine = r.cluster.AddClientHost(h.id, h.name())
	r.zoneOfNode[h.Node.ID] = index % r.spec.Zones
	return h
}

func (h *host) name() string { return fmt.Sprint("client ", h.id) }

// client has what producers and consumers share: a process, and the cached leaders.
type client struct {
	run     *Run
	id      uint64
	node    int // its ID
	zone    int
	env     env.Env
	brokers []int32
	leaders []leader // by partition

	onMetadata    func()
	needsMetadata *task.Signal
	// sources are the brokers to send other requests to. One that fails moves to the end.
	sources      []int32
	controlConns map[int32]*wire.Peer
}

// leader is a partition's leader. The broker is -1 if there is none.
type leader struct{ broker, epoch int32 }

// newClient starts a process.
func (r *Run) newClient(h *host) *client {
	c := &client{
		run: r, id: h.id, node: h.Node.ID, zone: r.zoneOfNode[h.Node.ID], env: h.Start(), brokers: r.cluster.DataBrokerIDs(),
		leaders: slices.Repeat([]leader{{-1, -1}}, r.partitions), controlConns: make(map[int32]*wire.Peer),
	}
	r.cluster.ClientStarting(h.name(), h.Node, &c.env)
	c.needsMetadata = task.NewSignal(c.env.Loop)
	c.sources = slices.Repeat(c.brokers, 2)[h.index%len(c.brokers):][:len(c.brokers)]
	for _, broker := range c.brokers {
		c.controlConns[broker] = c.connect(broker)
	}
	c.env.Loop.Go("refresh metadata", c.refreshMetadata)
	return c
}

func (c *client) now() task.Instant { return c.env.Loop.Now() }

func (c *client) connect(broker int32) *wire.Peer {
	peer := wire.NewPeer(c.env, c.run.cluster.Broker(broker).Address, "load", math.MaxInt32, nil)
	peer.RedialAfterTimeout()
	return peer
}

func (c *client) send(conn *wire.Peer, request protocol.Message, version int16) *task.Pending[*wire.Reply] {
	return c.sendWithin(conn, request, version, c.run.spec.Timeout)
}

func (c *client) sendWithin(conn *wire.Peer, request protocol.Message, version int16, timeout time.Duration) *task.Pending[*wire.Reply] {
	c.run.Requests++
	return conn.Send(request, version, timeout)
}

// handshake checks a new connection. Real clients send nothing else before that, so requests do not
// wait for a whole request timeout on a broker that was already unreachable.
func (c *client) handshake(conn *wire.Peer) *task.Pending[*wire.Reply] {
	return c.sendWithin(conn, &protocol.ApiVersionsRequest{}, 0, min(c.run.spec.Timeout, connectionSetupTimeout))
}

// afterBackoff returns the time of a retry after the given number of earlier retries. The backoff
// doubles with each, and varies by 20% (KIP-580).
func (c *client) afterBackoff(retries int) task.Instant {
	const maxDoublings = 16
	backoff := c.run.clients.MaxBackoff
	if retries < maxDoublings && c.run.clients.Backoff < backoff>>retries {
		backoff = c.run.clients.Backoff << retries
	}
	jitter := c.run.cluster.Kernel.Random.Below(uint64(backoff*2/5), rng.StreamLoad, keyBackoff, c.id, uint64(c.now()))
	return c.now().Add(backoff*4/5 + time.Duration(jitter))
}

// poll waits for a condition of the setup, which is not measured.
func (c *client) poll(t *task.Task, isMet func() bool) {
	for !isMet() {
		t.Sleep(c.now().Add(setupInterval))
	}
}

// retryAt is afterBackoff, except that a client does not prolong the setup.
func (c *client) retryAt(retries int) task.Instant {
	if c.run.now() < c.run.spec.From {
		return c.now().Add(setupInterval)
	}
	return c.afterBackoff(retries)
}

// avoid makes the broker the last choice for requests that any broker can serve.
func (c *client) avoid(broker int32) {
	c.sources = append(slices.DeleteFunc(c.sources, func(id int32) bool { return id == broker }), broker)
}

// askAny repeats a request until a response is accepted. It changes the broker each time, because
// one that is partitioned from the controller responds with stale metadata.
func (c *client) askAny(t *task.Task, request protocol.Message, version int16, accept func(protocol.Message) bool) {
	// Real clients prefer brokers that have responded lately, so they seldom wait long for a dead one.
	timeout := time.Second + 3*slices.Max(append([]time.Duration{c.run.spec.LocalRoundTrip}, c.run.spec.RoundTrips...))
	for retries := 0; ; retries++ {
		broker := c.sources[0]
		reply, err := c.sendWithin(c.controlConns[broker], request, version, timeout).Wait(t)
		if err == nil {
			isAccepted := accept(reply.Message)
			reply.Release()
			if isAccepted {
				return
			}
		}
		c.avoid(broker)
		t.Sleep(c.retryAt(retries))
	}
}

// refreshMetadata looks up the leaders on demand, at most once per backoff.
func (c *client) refreshMetadata(t *task.Task) {
	for {
		c.askAny(t, protocoltest.MetadataWithoutAutoCreate(c.run.topic), 12, func(m protocol.Message) bool {
			for _, topic := range m.(*protocol.MetadataResponse).Topics {
				for _, p := range topic.Partitions {
					if p.LeaderEpoch >= c.leaders[p.PartitionIndex].epoch {
						c.leaders[p.PartitionIndex] = leader{p.LeaderId, p.LeaderEpoch}
					}
				}
			}
			c.onMetadata()
			return c.knowsAllLeaders()
		})
		t.Sleep(max(c.afterBackoff(0), c.now().Add(c.run.library.metadataMinAge)))
		c.needsMetadata.Wait(t, task.Never)
	}
}

func (c *client) knowsAllLeaders() bool {
	return !slices.ContainsFunc(c.leaders, func(l leader) bool { return l.broker < 0 })
}

// onError asks another broker for the leaders.
func (c *client) onError(broker int32) {
	c.avoid(broker)
	c.needsMetadata.Raise()
}

// followHint applies the leader that an error response names (KIP-951), if that is news.
func (c *client) followHint(partition int32, hint leader) {
	if hint.broker >= 0 && hint.epoch > c.leaders[partition].epoch {
		c.leaders[partition] = hint
		c.onMetadata()
	}
}

// release discards a response.
func release(reply *wire.Reply, err error) {
	if err == nil {
		reply.Release()
	}
}
