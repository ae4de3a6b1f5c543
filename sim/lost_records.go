package sim

import (
	"fmt"
	"strings"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/machine"
)

// Some faults lower the guarantees, by exactly the records that docs/CLAIMS.md allows them to lose. The
// workloads then treat those records as if their outcome were unknown.

// probeIfReplicated hits the probe for an event under durability=replicated.
func (s *simulation) probeIfReplicated(event string) {
	if s.IsReplicated() {
		s.probe("replicated-" + event)
	}
}

// forgetUnsynced lowers the guarantee to the synced records. Clients learn of a coordinator's records
// only after their commit, so what they observed before the first lost one was committed still holds.
func (s *simulation) forgetUnsynced() {
	s.LastBlackout = s.kernel.Now()
	lostSince := s.checks.ForgetUnsynced(s.forgetFrom)
	if since := lostSince(protocol.ConsumerOffsets.String()); since != task.Never {
		s.ledger.RewindGroups()
		if s.witness.ForgetRegistersSince(client.OffsetKeyPrefix, since) {
			s.probe("unsynced-group-state-lost")
		}
	}
	if since := min(lostSince(protocol.ShareGroupState.String()), lostSince(client.ShareTopic)); since != task.Never && s.shareGroup != nil {
		s.shareGroup.model.RecordLoss(since, s.kernel.Now())
		s.probe("unsynced-share-state-lost")
	}
}

// forgetFrom makes the checkers treat the partition's records from the offset on as unacknowledged.
func (s *simulation) forgetFrom(p ledger.Partition, offset int64) {
	s.ledger.ForgetFrom(p, offset)
	s.witness.ForgetFrom(p, offset)
	for _, c := range s.Clients {
		if c.RewindConsumers(p, offset); s.Plan.Compound {
			c.RewindMembers(p, offset)
		}
	}
}

// clientNetwork wraps a client's network, to check how its connections end. A blackout drops the
// responses in flight and fails the dials in progress, so that no request or response from before it
// refers to forgotten records. An unclean election does so for the brokers that it replaces.
type clientNetwork struct {
	env.Network
	sim *simulation
}

// Dial implements env.Network. The SASL listener is not checked: its users are legitimately rejected
// and deleted, and their workload checks that.
func (n clientNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	var checkDial func(error)
	if !strings.HasSuffix(address, fmt.Sprint(":", machine.SASLPort)) {
		handler, checkDial = n.sim.checks.Connections.Watch(address, handler)
	}
	c := &blackoutConn{ConnHandler: handler, sim: n.sim, address: address, lastLoss: n.sim.lastLossAt(address)}
	pending := n.Network.Dial(address, options, c)
	pending.Then(func(conn env.Conn, err error) {
		if err == nil && c.precedesLoss() {
			conn.Close()
		}
		if checkDial != nil {
			checkDial(err)
		}
	})
	return pending
}

// blackoutConn is one connection of a clientNetwork.
type blackoutConn struct {
	env.ConnHandler
	sim      *simulation
	address  string
	lastLoss task.Instant // as of the dial
}

func (c *blackoutConn) precedesLoss() bool { return c.lastLoss != c.sim.lastLossAt(c.address) }

// lastLossAt returns when records that the broker at the address had served were last forgotten.
func (s *simulation) lastLossAt(address string) task.Instant {
	return max(s.LastBlackout, s.nemesis.ReplacedUncleanlyAt[address])
}

// OnFrame implements env.ConnHandler.
func (c *blackoutConn) OnFrame(f *env.Frame) {
	if c.precedesLoss() {
		f.Release()
		return
	}
	c.ConnHandler.OnFrame(f)
}
