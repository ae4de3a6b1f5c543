package workload

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/scenario"
)

// MinimalOperation is a sequence of requests that the client repeats. It has its own connections, so that it
// never waits behind another operation (rule T4).
type MinimalOperation struct {
	Writes      []ledger.Partition // the partitions that must accept writes for it to succeed
	LastSuccess task.Instant       // when the latest successful attempt began
	HasStopped  bool

	name      string
	client    *MinimalClient
	task      *task.Task
	peers     map[string]*wire.Peer
	reply     *wire.Reply // the latest one, or nil
	attempts  int
	lastError error
}

func (o *MinimalOperation) String() string {
	return fmt.Sprintf("the minimal client's %s %v (last error: %v)", o.name, o.Writes, o.lastError)
}

func (c *MinimalClient) start(name string, attempt func(*MinimalOperation) error, writes ...ledger.Partition) {
	o := &MinimalOperation{Writes: writes, name: name, client: c, peers: make(map[string]*wire.Peer)}
	c.Operations = append(c.Operations, o)
	c.process.Go(name, func(t *task.Task) {
		for o.task = t; !c.isStopping || o.lastError != nil; o.attempts++ {
			began, pause := c.process.Now(), retryInterval
			o.lastError = attempt(o)
			if o.lastError == nil {
				o.LastSuccess, pause = began, repeatInterval
			}
			t.Sleep(c.process.Now().Add(pause))
		}
		o.HasStopped = true
	})
}

// bootstrap returns the address of Client.Bootstrap that the current attempt uses.
func (o *MinimalOperation) bootstrap() string {
	return o.client.Bootstrap[o.attempts%len(o.client.Bootstrap)]
}

func (o *MinimalOperation) timeout() time.Duration {
	return client.RequestTimeout + o.client.ExtraTimeout
}

// brokerTimeout returns the timeout that requests carry.
func (o *MinimalOperation) brokerTimeout() time.Duration { return o.timeout() - time.Second }

// send returns the response, which is valid until the next call, and its first error code.
func (o *MinimalOperation) send(address string, request protocol.Message, version int16) (protocol.Message, error) {
	if o.reply != nil {
		o.reply.Release()
		o.reply = nil
	}
	if o.peers[address] == nil {
		o.peers[address] = wire.NewPeer(o.client.process.Env(), address, MinimalName, client.MaxFrameBytes, nil)
	}
	api, _ := protocol.APIByKey(request.APIKey())
	reply, err := o.peers[address].Send(request, version, o.timeout()).Wait(o.task)
	if err != nil {
		return nil, fmt.Errorf("%s to %s: %w", api.Name, address, err)
	}
	o.reply = reply
	if code := scenario.Code(reply.Message); code != protocol.ErrNone {
		return reply.Message, fmt.Errorf("%s to %s: %w", api.Name, address, code)
	}
	return reply.Message, nil
}
