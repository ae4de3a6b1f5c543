package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Under durability=replicated, a blackout may lose acknowledged records: all machines lose power at
// once, or the only one does. The fault is injected and the guarantee is lowered by exactly what
// docs/CLAIMS.md allows (rule O3). Each partition must keep the records that every replica that may
// be elected has synced, according to the ledger's own parser. The checkers treat later records as
// if their outcome were unknown, and no broker is exempt from any check.

// injectBlackout injects plan.Blackout.
func (s *simulation) injectBlackout(f *plan.Fault) {
	s.whenAllowed(f, s.mayBlackOut, func() {
		for _, b := range s.brokers {
			if b.node.Alive() { // the others have a restart scheduled
				s.countFault("P2")
				s.restartAfter(b, time.Duration(s.faultRandom(uint64(f.Down)+1, f, uint64(b.ID))))
			}
		}
		s.blackOut()
	})
}

// mayBlackOut reports whether the synced records would survive a blackout, and the workloads can
// tolerate the loss of the others.
func (s *simulation) mayBlackOut() bool {
	if s.Plan.Value("durability") == "replicated" && !planinfo.ToleratesLostRecords(s.Plan) {
		return false
	}
	return s.cluster == nil || s.cluster.mayDisrupt() && !slices.ContainsFunc(s.brokers, func(b *broker) bool {
		return b.LostAckedData || b.hasFalseSyncs() || b.Corrupted && !isRepaired(b.Broker) ||
			b.isKeeper() && !b.survivesPowerLoss()
	})
}

// blackOut cuts the power of all machines.
func (s *simulation) blackOut() {
	s.trace(func() string { return "all machines lose power" })
	if s.Plan.Value("durability") == "replicated" {
		s.LastBlackout = s.kernel.Now()
		s.checks.ForgetUnsynced(s.forgetFrom)
	}
	for _, b := range slices.Concat(s.brokers, s.zombies) {
		if b.node.Alive() {
			b.crash(true)
			b.LostAckedData, b.LostAckedDataInEpoch = false, 0
		} else {
			b.disk.PowerLost()
		}
	}
}

// forgetFrom makes the checkers treat the partition's records from the offset on as unacknowledged.
func (s *simulation) forgetFrom(p ledger.Partition, offset int64) {
	s.ledger.ForgetFrom(p, offset)
	s.witness.ForgetFrom(p, offset)
	for _, c := range s.Clients {
		c.RewindConsumers(p, offset)
	}
}

// clientNetwork wraps a client's network, to check how its connections end. A blackout drops the
// responses in flight and fails the dials in progress, so that no request or response from before it
// refers to forgotten records.
type clientNetwork struct {
	env.Network
	sim *simulation
}

// Dial implements env.Network. The SASL listener is not checked: its users are legitimately rejected
// and deleted, and their workload checks that.
func (n clientNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	var checkDial func(error)
	if !strings.HasSuffix(address, fmt.Sprint(":", saslPort)) {
		handler, checkDial = n.sim.checks.Connections.Watch(address, handler)
	}
	c := &blackoutConn{ConnHandler: handler, sim: n.sim, lastBlackout: n.sim.LastBlackout}
	pending := n.Network.Dial(address, options, c)
	pending.Then(func(conn env.Conn, err error) {
		if err == nil && c.precedesBlackout() {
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
	sim          *simulation
	lastBlackout task.Instant // as of the dial
}

func (c *blackoutConn) precedesBlackout() bool { return c.lastBlackout != c.sim.LastBlackout }

// OnFrame implements env.ConnHandler.
func (c *blackoutConn) OnFrame(f *env.Frame) {
	if c.precedesBlackout() {
		f.Release()
		return
	}
	c.ConnHandler.OnFrame(f)
}
