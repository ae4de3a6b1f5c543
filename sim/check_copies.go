package sim

import (
	"fmt"
	"strings"
	"time"

	"barnabas/core/task"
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
	nextAt   task.Instant
	violated bool
}

// diskOperation identifies an operation on a broker's disk.
type diskOperation struct {
	broker *broker
	number uint64
}

func newCopyChecker(s *simulation) *copyChecker {
	c := &copyChecker{sim: s, removals: make(map[diskOperation][]ledger.Run), nextAt: instant(copyCheckInterval)}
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
		c.violated = !c.copies.CheckRemoved(removed, fmt.Sprintf("after broker %d's operation: %s %s", b.id, p.Kind, name))
	}
}
