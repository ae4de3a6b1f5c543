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
	"barnabas/sim/internal/rng"
)

// retryBackoff is the Java client's retry.backoff.ms.
const retryBackoff = 100 * time.Millisecond

// client has what producers and consumers share: a machine, and the cached leaders.
type client struct {
	run     *Run
	id      uint64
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

// newClient starts a process. The clients of each kind take the zones in turn, by their index.
func (r *Run) newClient(index int) *client {
	id := uint64(len(r.cluster.ClientHosts) + 1)
	name := fmt.Sprint("client ", id)
	host := r.cluster.AddClientHost(id, name)
	r.zoneOfNode[host.Node.ID] = index % r.spec.Zones
	c := &client{
		run: r, id: id, env: host.Start(), brokers: r.cluster.DataBrokerIDs(),
		leaders: slices.Repeat([]leader{{-1, -1}}, r.partitions), controlConns: make(map[int32]*wire.Peer),
	}
	r.cluster.ClientStarting(name, host.Node, &c.env)
	c.needsMetadata = task.NewSignal(c.env.Loop)
	c.sources = slices.Repeat(c.brokers, 2)[index%len(c.brokers):][:len(c.brokers)]
	for _, broker := range c.brokers {
		c.controlConns[broker] = c.connect(broker)
	}
	c.env.Loop.Go("refresh metadata", c.refreshMetadata)
	return c
}

func (c *client) connect(broker int32) *wire.Peer {
	peer := wire.NewPeer(c.env, c.run.cluster.Broker(broker).Address, "load", math.MaxInt32)
	peer.RedialAfterTimeout()
	return peer
}

func (c *client) send(conn *wire.Peer, request protocol.Message, version int16) *task.Pending[*wire.Reply] {
	c.run.Requests++
	return conn.Send(request, version, c.run.spec.Timeout)
}

// afterBackoff returns the time of a retry, which varies by 20% as in the Java client.
func (c *client) afterBackoff() task.Instant {
	now := c.env.Loop.Now()
	jitter := c.run.cluster.Kernel.Random.Below(uint64(retryBackoff*2/5), rng.StreamLoad, keyBackoff, c.id, uint64(now))
	return now.Add(retryBackoff*4/5 + time.Duration(jitter))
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
	for {
		broker := c.sources[0]
		c.run.Requests++
		reply, err := c.controlConns[broker].Send(request, version, timeout).Wait(t)
		if err == nil {
			isAccepted := accept(reply.Message)
			reply.Release()
			if isAccepted {
				return
			}
		}
		c.avoid(broker)
		t.Sleep(c.afterBackoff())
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
		t.Sleep(c.afterBackoff())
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
