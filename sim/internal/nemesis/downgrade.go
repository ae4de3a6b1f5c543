package nemesis

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/budget"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/machine"
	"barnabas/sim/simworld"
)

// Downgrade restarts the broker as release 0.4, and after For as the current one.
//
// A node of that release neither sends nor reads the tagged fields that were added to requests between
// nodes since. The fault drops those fields on all connections of a node, so both ends take their paths
// for mixed releases. The node still runs the current code, and no guarantee is lowered.
type Downgrade struct {
	Header
	Down, For time.Duration
}

// Effect implements Fault.
func (f *Downgrade) Effect() Effect {
	return Effect{
		Harm:     budget.MixesReleases | budget.EndsProcess,
		Disrupts: excuse.OtherFault, For: f.For, Needs: SeveralBrokers,
	}
}

func (f *Downgrade) inject(n *Nemesis, _ *machine.Broker) {
	f.restart(n, true)
	n.After(f.For, func() { f.restart(n, false) })
}

func (f *Downgrade) restart(n *Nemesis, isDowngraded bool) {
	if n.Healed {
		return
	}
	b := n.Broker(f.Broker)
	n.states[b].isDowngraded = isDowngraded
	if !b.Stopping {
		n.Stop(b, f.ID, Restart{Down: f.Down})
	}
}

// dropNewFields resets the fields of the message that release 0.4 lacks.
func dropNewFields(m protocol.Message) {
	switch m := m.(type) {
	case *protocol.BrokerHeartbeatRequest:
		m.CorruptReplicas, m.LogRanks, m.ReleasedTopics = nil, nil, nil
		m.AppliesDeletions, m.Health, m.Slowness, m.MinIsr = false, 0, 0, 0
		m.StoreClaim, m.StoredWriter, m.ReplacedWriter = 0, "", ""
	case *protocol.BrokerHeartbeatResponse:
		m.Health = nil
	case *protocol.EnvelopeRequest:
		m.ClusterId = ""
	case *protocol.FetchRequest:
		m.Repair, m.WallClockMs = nil, 0
		m.FullStateKinds = 0
		for _, topic := range m.Topics {
			for i := range topic.Partitions {
				topic.Partitions[i].NeedsEpochStart, topic.Partitions[i].Cleanup = false, protocol.FetchFollowerCleanup{}
				topic.Partitions[i].NeedsCompleteLog = false
				topic.Partitions[i].StartBySize = -2
				topic.Partitions[i].CleanEnd = protocol.FetchFollowerCleanEnd{}
			}
		}
	case *protocol.FetchResponse:
		m.Repair, m.WallClockMs = nil, 0
		m.CoordinatorSizes = nil
		for _, topic := range m.Responses {
			for i := range topic.Partitions {
				topic.Partitions[i].EpochStartOffset, topic.Partitions[i].Cleanup = -1, protocol.FetchLeaderCleanup{}
				topic.Partitions[i].LastDeletedEpoch, topic.Partitions[i].LastChecksum = -2, -2
				topic.Partitions[i].Purges = protocol.FetchPurges{}
				topic.Partitions[i].CleanEnd = protocol.FetchLeaderCleanEnd{}
			}
		}
	}
}

// mixedNetwork is a node's network in a plan with a Downgrade. The side that dials rewrites both
// directions.
type mixedNetwork struct {
	env.Network
	loop    *task.Loop
	nemesis *Nemesis
	broker  *machine.Broker
}

// Dial implements env.Network.
func (n mixedNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	c := &mixedConn{handler: handler, events: n.nemesis.Events, from: n.nemesis.states[n.broker], fetchVersions: make(map[int32]int16)}
	host, _, _ := strings.Cut(address, ":")
	for _, b := range n.nemesis.Brokers {
		if host == simworld.HostName(int(b.ID)) || strings.HasPrefix(b.Address, host+":") {
			c.to = n.nemesis.states[b]
		}
	}
	dialed := task.NewPending[env.Conn](n.loop)
	n.Network.Dial(address, options, c).Then(func(conn env.Conn, err error) {
		if c.Conn = conn; err != nil {
			dialed.Complete(nil, err)
		} else {
			dialed.Complete(c, nil)
		}
	})
	return dialed
}

// mixedConn is a connection of a mixedNetwork, and its handler.
type mixedConn struct {
	env.Conn
	handler       env.ConnHandler
	events        machine.Events
	from, to      *brokerState
	fetchVersions map[int32]int16 // of the rewritten fetches in flight, by correlation ID
}

// rewriteBudget bounds the memory for decoding one message.
const rewriteBudget = 64 << 20

// Send implements env.Conn. The parts are one request with its length prefix.
func (c *mixedConn) Send(parts [][]byte, sent func()) {
	if c.from.runsPreviousRelease || c.to.runsPreviousRelease {
		parts = [][]byte{c.rewriteRequest(slices.Concat(parts...))}
	}
	c.Conn.Send(parts, sent)
}

func (c *mixedConn) rewriteRequest(frame []byte) []byte {
	r, w := protocol.NewReader(frame[4:], rewriteBudget), protocol.NewWriter(nil)
	h, err := protocol.DecodeRequestHeader(r)
	if err != nil || !slices.Contains([]int16{protocol.KeyFetch, protocol.KeyBrokerHeartbeat, protocol.KeyEnvelope}, h.RequestApiKey) {
		return frame
	}
	if h.RequestApiKey == protocol.KeyFetch {
		c.fetchVersions[h.CorrelationId] = h.RequestApiVersion
	}
	m := protocol.NewRequest(h.RequestApiKey)
	m.Decode(r, h.RequestApiVersion)
	dropNewFields(m)
	if err := cmp.Or(r.Done(), protocol.EncodeRequest(w, h, m)); err != nil {
		panic(err)
	}
	if !bytes.Equal(w.Bytes(), frame) {
		c.events.Probe("previous-release-fields-dropped")
	}
	return w.Bytes()
}

// OnFrame implements env.ConnHandler.
func (c *mixedConn) OnFrame(f *env.Frame) {
	id := int32(binary.BigEndian.Uint32(f.Bytes))
	version, ok := c.fetchVersions[id]
	if !ok || isFromWrongNode(f.Bytes) {
		c.handler.OnFrame(f)
		return
	}
	delete(c.fetchVersions, id)
	w := protocol.NewWriter(nil)
	_, m, err := protocol.DecodeResponse(protocol.NewReader(f.Bytes, rewriteBudget), protocol.KeyFetch, version)
	if err == nil {
		dropNewFields(m)
		err = protocol.EncodeResponse(w, version, id, m)
	}
	if err != nil {
		panic(err)
	}
	c.handler.OnFrame(&env.Frame{Bytes: w.Bytes()[4:], Free: func(*env.Frame) { f.Release() }})
}

// isFromWrongNode reports whether a response with a flexible header is a rejection without a body.
func isFromWrongNode(frame []byte) bool {
	var h protocol.ResponseHeader
	h.Decode(protocol.NewReader(frame, rewriteBudget), 1)
	return h.WrongNode != ""
}

// OnClose implements env.ConnHandler.
func (c *mixedConn) OnClose(err error) { c.handler.OnClose(err) }
