package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/client"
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
				s.restartAfter(b, time.Duration(s.faultRandom(uint64(f.Down)+1, f, uint64(b.id))))
			}
		}
		s.blackOut()
	})
}

// mayBlackOut reports whether the synced records would survive a blackout, and the workloads can
// tolerate the loss of the others.
func (s *simulation) mayBlackOut() bool {
	if s.plan.Value("durability") == "replicated" && !planinfo.ToleratesLostRecords(s.plan) {
		return false
	}
	return s.cluster == nil || s.cluster.mayDisrupt() && !slices.ContainsFunc(s.brokers, func(b *broker) bool {
		return b.lostAckedData || b.hasFalseSyncs() || b.diskFaults.corrupted && !b.isRepaired() ||
			b.isKeeper() && !b.survivesPowerLoss()
	})
}

// blackOut cuts the power of all machines.
func (s *simulation) blackOut() {
	s.trace(func() string { return "all machines lose power" })
	if s.plan.Value("durability") == "replicated" {
		s.forgetUnsynced()
	}
	for _, b := range slices.Concat(s.brokers, s.zombies) {
		if b.node.Alive() {
			b.crash(true)
			b.lostAckedData, b.lostAckedDataInEpoch = false, 0
		} else {
			b.disk.PowerLost()
		}
	}
}

// forgetUnsynced lowers what the checkers require of each partition to its synced records.
func (s *simulation) forgetUnsynced() {
	s.lastBlackout = s.kernel.Now()
	synced := make([]map[logKey]record.Offset, len(s.brokers))
	keys, alwaysSynced := make(map[string]logKey), map[logKey]bool{metadataKey: true}
	for i, b := range s.brokers {
		held, err := b.durableReader.Read(b.diskImage(true))
		b.checkLogStructure(err)
		written := b.readDisk()
		synced[i] = make(map[logKey]record.Offset)
		for number, log := range held.Logs {
			key := logKey{log.Topic, log.Partition}
			synced[i][key], keys[log.Name] = record.Offset(held.SyncedEnd(number, written)), key
			alwaysSynced[key] = alwaysSynced[key] || isTransactionalLog(log.Name)
		}
		if s.cluster == nil { // a follower may learn of a deletion later
			s.ledger.CheckDeletionsSynced(held)
		}
	}
	for key, committed := range s.committed {
		if end := s.syncedEnd(key, synced); end < committed.end && !alwaysSynced[key] {
			s.committed[key] = commitPoint{end: end, writtenInEpoch: -1, committedInEpoch: committed.committedInEpoch}
			s.copies.forgetFrom(key, end)
		}
	}
	for i, b := range s.brokers {
		for key, end := range b.observed.durableEnds {
			if !alwaysSynced[key] {
				b.observed.durableEnds[key] = min(end, synced[i][key])
			}
		}
	}
	for _, p := range s.ledger.Partitions() {
		key := keys[p.String()]
		if id, ok := s.ledger.TopicID(p); ok { // several incarnations may have that name
			key = logKey{id, p.Index}
		}
		end := int64(s.committed[key].end)
		if known := s.ledger.End(p); end < known {
			s.probe("unsynced-records-at-blackout")
			s.trace(func() string { return fmt.Sprintf("%s may lose its unsynced offsets %d to %d", p, end, known-1) })
		}
		s.forgetFrom(p, end)
	}
}

// forgetFrom makes the checkers treat the partition's records from the offset on as unacknowledged.
func (s *simulation) forgetFrom(p ledger.Partition, offset int64) {
	s.ledger.ForgetFrom(p, offset)
	s.witness.ForgetFrom(p, offset)
	for _, c := range s.clients {
		c.RewindConsumers(p, offset)
	}
}

// isTransactionalLog reports whether the log has only batches that are synced before they are
// acknowledged (rule S24).
func isTransactionalLog(name string) bool {
	topic := name[:strings.LastIndexByte(name, '-')]
	return topic == protocol.TransactionState.String() || topic == client.PaymentsTopic || topic == client.TotalsTopic
}

// syncedEnd returns the offset up to which every replica that may be elected has synced the
// partition. That includes replicas that have caught up, because a pending change may add them to
// the ISR. synced has the synced end offsets of each broker.
func (s *simulation) syncedEnd(key logKey, synced []map[logKey]record.Offset) record.Offset {
	if s.cluster == nil {
		return synced[0][key]
	}
	committed, p := s.committed[key].end, s.cluster.partition(key)
	if p == nil {
		return 0 // the topic was deleted
	}
	end := committed
	for _, id := range p.Replicas {
		if b := s.broker(id); !b.hasNewDisk && (p.IsInISROrELR(id) || b.observed.durableEnds[key] >= committed) {
			end = min(end, synced[id-1][key])
		}
	}
	return end
}

// blackoutNetwork wraps a client's network. A blackout drops the responses in flight and fails the
// dials in progress, so that no request or response from before it refers to forgotten records.
type blackoutNetwork struct {
	env.Network
	sim *simulation
}

// Dial implements env.Network.
func (n blackoutNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	c := &blackoutConn{ConnHandler: handler, sim: n.sim, lastBlackout: n.sim.lastBlackout}
	pending := n.Network.Dial(address, options, c)
	pending.Then(func(conn env.Conn, err error) {
		if err == nil && c.precedesBlackout() {
			conn.Close()
		}
	})
	return pending
}

// blackoutConn is one connection of a blackoutNetwork.
type blackoutConn struct {
	env.ConnHandler
	sim          *simulation
	lastBlackout task.Instant // as of the dial
}

func (c *blackoutConn) precedesBlackout() bool { return c.lastBlackout != c.sim.lastBlackout }

// OnFrame implements env.ConnHandler.
func (c *blackoutConn) OnFrame(f *env.Frame) {
	if c.precedesBlackout() {
		f.Release()
		return
	}
	c.ConnHandler.OnFrame(f)
}
