package blackbox

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/share"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// Rule T11. Each request comes from a node whose view is older than the receiver's leadership, and then
// from one with the current view.
func TestRequestFromBeforeALeadershipIsRejected(t *testing.T) {
	c := newLoadCluster(t)
	former := c.controller()
	former.crash(false) // for a second quorum epoch
	former.start()
	c.awaitAllReady()
	c.createAssigned("t", 1, 2, 3)
	c.advance(10 * time.Second)
	topic, controller := c.partitionsOf("t")[0].id, c.controller()
	stateKey := share.Key{Group: "group", Topic: topic}
	for _, test := range []struct {
		to        *node
		port      int
		position  int64
		request   protocol.Message
		code      func(protocol.Message) protocol.Error
		rejection protocol.Error
	}{
		{
			c.leader("t"), 9092, int64(controller.broker.Image().End),
			&protocol.WriteTxnMarkersRequest{Markers: []protocol.WritableTxnMarker{{
				ProducerId: 1, Topics: []protocol.WritableTxnMarkerTopic{{Name: "t", PartitionIndexes: []int32{0}}},
			}}},
			func(m protocol.Message) protocol.Error {
				return m.(*protocol.WriteTxnMarkersResponse).Markers[0].Topics[0].Partitions[0].ErrorCode
			},
			protocol.ErrNotLeaderOrFollower,
		},
		{
			c.nodes[c.coordinatorOf(protocol.ShareGroupState, stateKey.String())-1], 9092, int64(controller.broker.Image().End),
			&protocol.DeleteShareGroupStateRequest{GroupId: "group", Topics: []protocol.DeleteStateData{{
				TopicId: topic, Partitions: []protocol.DeleteShareGroupStatePartitionData{{}},
			}}},
			func(m protocol.Message) protocol.Error {
				return m.(*protocol.DeleteShareGroupStateResponse).Results[0].Partitions[0].ErrorCode
			},
			protocol.ErrNotCoordinator,
		},
		{
			controller, 9093, int64(controller.broker.Quorum().Epoch()), protocoltest.CreateTopic("u", 1, 1),
			func(m protocol.Message) protocol.Error { return m.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode },
			protocol.ErrNotController,
		},
	} {
		for i, position := range []int64{1, test.position} {
			e := wire.WithFencing(c.env, fmt.Sprint(test.request.APIKey(), "/", position), func() int64 { return position })
			peer := wire.NewPeer(e, fmt.Sprint(c.Network.HostOf(test.to.machine.Node), ":", test.port), "node", 1<<20, nil)
			api, _ := protocol.APIByKey(test.request.APIKey())
			got := protocol.ErrRequestTimedOut
			c.client.Do(func() {
				peer.Send(test.request, api.Max, time.Second).Then(func(reply *wire.Reply, err error) {
					if err == nil {
						got = test.code(reply.Message)
					}
				})
			})
			c.advance(time.Second)
			if want := []protocol.Error{test.rejection, protocol.ErrNone}[i]; got != want {
				t.Errorf("%s at position %d: got %v, want %v", api.Name, position, got, want)
			}
		}
	}
}

// envelopeProxy holds back each connection from its first Envelope on, including its close.
type envelopeProxy struct {
	env.Network
	loop *task.Loop
	held []func()
}

type envelopeProxyConn struct {
	env.Conn
	proxy  *envelopeProxy
	isHeld bool
}

func (p *envelopeProxy) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	dialed := task.NewPending[env.Conn](p.loop)
	p.Network.Dial(address, options, handler).Then(func(c env.Conn, err error) {
		dialed.Complete(&envelopeProxyConn{Conn: c, proxy: p}, err)
	})
	return dialed
}

func (c *envelopeProxyConn) Send(parts [][]byte, sent func()) {
	c.isHeld = c.isHeld || int16(binary.BigEndian.Uint16(parts[0][4:])) == protocol.KeyEnvelope
	if c.isHeld {
		c.proxy.held = append(c.proxy.held, func() { c.Conn.Send(parts, sent) })
	} else {
		c.Conn.Send(parts, sent)
	}
}

func (c *envelopeProxyConn) Close() {
	if !c.isHeld {
		c.Conn.Close()
	}
}

// Rule T11. A client gives up on a forwarded deletion, repeats it at the controller's broker, and creates
// the topic again.
func TestLateForwardedDeletionSparesTheNextTopic(t *testing.T) {
	for name, test := range map[string]struct {
		session       string
		patience      time.Duration // of the client
		hasProxy      bool
		isFirstOnLink bool // the forwarder has yet to connect
	}{
		"a proxy holds it":             {session: "9000", patience: 6 * time.Second, hasProxy: true},
		"the forwarder gives way":      {session: "1500", patience: 4 * time.Second},
		"the forwarder cannot connect": {session: "9000", patience: 500 * time.Millisecond, isFirstOnLink: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newNodes(t, 1, 3,
				config.Pair{Name: "broker.session.timeout.ms", Value: test.session},
				config.Pair{Name: "broker.heartbeat.interval.ms", Value: "300"})
			c.Network.DialTimeout = 200 * time.Millisecond // so that the forwarder soon dials again
			proxies := map[*node]*envelopeProxy{}
			for _, n := range c.nodes {
				if test.hasProxy {
					n.network = func(network env.Network) env.Network {
						proxies[n] = &envelopeProxy{Network: network, loop: n.loop}
						return proxies[n]
					}
				}
				n.start()
			}
			c.awaitAllReady()
			leader := int(c.nodes[0].broker.Quorum().Leader())
			controller, forwarder := c.nodes[leader-1], c.nodes[leader%len(c.nodes)]
			create, deletion := protocoltest.CreateTopic("t", 1, 1), protocoltest.DeleteTopic("t", time.Minute)
			if test.hasProxy || test.isFirstOnLink {
				c.request(controller, create)
			} else {
				c.request(forwarder, create)
			}
			if !test.hasProxy {
				c.Network.Block(forwarder.machine.Node, controller.machine.Node)
			}
			client := wire.NewPeer(c.env, c.Network.HostOf(forwarder.machine.Node)+":9092", "client", 1<<20, nil)
			var outcome error
			c.client.Do(func() {
				client.Send(deletion, 6, test.patience).Then(func(_ *wire.Reply, err error) { outcome = err })
			})
			c.wait("the client gives up", func() bool { return outcome != nil })
			c.request(controller, deletion)
			c.request(controller, create)
			if test.hasProxy {
				forwarder.machine.Do(proxies[forwarder].held[0])
			} else {
				c.Network.Unblock(forwarder.machine.Node, controller.machine.Node)
			}
			c.advance(20 * time.Second)
			if controller.partition("t") == nil {
				t.Error("the abandoned request has deleted the new topic")
			}
		})
	}
}
