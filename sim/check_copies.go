package sim

import (
	"fmt"
	"path"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/ledger"
	"barnabas/sim/simdisk"
)

// copyCheckInterval is the interval between two searches for all required records.
const copyCheckInterval = 15 * time.Second

// copyChecker decides when the ledger of copies is checked (rule O9). The records of a file are
// checked when a broker has removed or truncated it. All records are checked periodically and at
// the end, which covers overwritten bytes and the journal.
type copyChecker struct {
	sim      *simulation
	copies   *ledger.Copies
	removals map[diskOperation][]ledger.Run // the records that each operation in flight removes
	logs     map[logKey]*ledger.CommittedLog
	nextAt   task.Instant
	violated bool
}

// diskOperation identifies an operation on a broker's disk.
type diskOperation struct {
	broker *broker
	number uint64
}

func newCopyChecker(s *simulation) *copyChecker {
	c := &copyChecker{
		sim: s, removals: make(map[diskOperation][]ledger.Run), logs: make(map[logKey]*ledger.CommittedLog), nextAt: instant(copyCheckInterval),
	}
	c.copies = ledger.NewCopies(s.ledger, c.disks, c.objects)
	return c
}

// disks yields the disks of the cluster. Those of zombies and clones are not part of it.
func (c *copyChecker) disks(yield func(ledger.Image) bool) {
	for _, b := range c.sim.brokers {
		if !yield(b.peekDisk()) {
			return
		}
	}
}

func (c *copyChecker) objects(yield func(*ledger.Object) bool) {
	if c.sim.tiering == nil {
		return
	}
	for _, p := range c.sim.tiering.partitions {
		for _, o := range p.Objects {
			if !yield(o) {
				return
			}
		}
	}
}

// releasePolicy returns the policy of a topic whose records the ledger learns from its leaders. ok is
// false for the topics of plain producers, and for those whose workloads change their retention.
func (c *copyChecker) releasePolicy(topic string) (_ ledger.ReleasePolicy, ok bool) {
	switch topic {
	case offsetsTopic, protocol.TransactionState.String(), compactedTopicName:
		return ledger.ReleaseByKey, true
	case protocol.ShareGroupState.String():
		return ledger.ReleaseBySnapshot, true
	case client.PaymentsTopic, client.TotalsTopic:
		return ledger.ReleaseNever, !strings.Contains(c.sim.plan.Value("log.cleanup.policy"), "compact")
	}
	return 0, false
}

// onAppend implements core.Options.OnAppend.
func (c *copyChecker) onAppend(p *replica.Partition, base record.Offset, batch []byte) {
	key := logKey{p.Log.TopicID, p.ID}
	if policy, ok := c.releasePolicy(p.Topic); ok && c.sim.scenario == nil {
		if c.logs[key] == nil {
			c.logs[key] = c.copies.Track(p.Log.Name, policy)
		}
		_, epoch := p.Leader()
		c.logs[key].Append(int64(base), int32(epoch), batch)
	}
}

// onCommit requires the records of a leader's log up to its new high watermark.
func (c *copyChecker) onCommit(log *storage.Log, end record.Offset) {
	tracked := c.logs[logKey{log.TopicID, log.Partition}]
	if tracked != nil && c.isEnforced() {
		c.violated = !tracked.Commit(int64(end), func(offset int64) int32 { return int32(log.Epochs().At(record.Offset(offset))) })
	}
}

// forgetFrom releases the partition's records from the offset on.
func (c *copyChecker) forgetFrom(key logKey, offset record.Offset) {
	if tracked := c.logs[key]; tracked != nil {
		tracked.ForgetFrom(int64(offset))
	}
}

// isEnforced reports whether a missing copy is a new finding. The fault budget leaves a copy of
// each record, except when a fault corrupts the disk of the only broker (rule O3).
func (c *copyChecker) isEnforced() bool {
	return !c.violated && !c.sim.options.LedgerOff && !c.sim.hasCorruption()
}

func (c *copyChecker) checkIfDue() {
	if c.sim.kernel.Now() >= c.nextAt {
		c.checkAll()
	}
}

func (c *copyChecker) checkAll() {
	c.nextAt = c.sim.kernel.Now().Add(copyCheckInterval)
	if c.sim.causes.Count("LastCopyRemoved", c.isEnforced()); c.isEnforced() {
		c.violated = !c.copies.CheckAll("any more")
	}
}

// onDiskProgress checks the records of a file that the broker removes or truncates.
func (c *copyChecker) onDiskProgress(b *broker, p simdisk.Progress) {
	if p.Kind != simdisk.OpRemove && p.Kind != simdisk.OpTruncate {
		return
	}
	name, op := strings.TrimPrefix(p.Path, dataDir+"/"), diskOperation{b, p.Number}
	removed := c.removals[op]
	delete(c.removals, op)
	switch {
	case !c.isEnforced() || !ledger.MayHoldCopies(name):
	case p.Stage == simdisk.Submitted:
		file, _ := b.peekDisk().Read(name)
		c.removals[op] = c.copies.RecordsFrom(file, int(p.Offset))
	case p.Stage == simdisk.Done && len(removed) > 0:
		when := fmt.Sprintf("after broker %d's operation: %s %s", b.id, p.Kind, name)
		c.violated = !c.copies.CheckRemoved(removed, path.Dir(name), when)
	}
}
