package check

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
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/simdisk"
	"barnabas/sim/simstore"
)

// CompactedTopic is the name of the topic of the compaction workload.
const CompactedTopic = "values"

// copyCheckInterval is the interval between two searches for all required records.
const copyCheckInterval = 15 * time.Second

// Copies decides when the ledger of copies is checked (rule O9). The records of a file are
// checked when a broker has removed or truncated it. All records are checked periodically and at
// the end, which covers overwritten bytes and the journal.
type Copies struct {
	env      *Env
	tiering  *Tiering
	copies   *ledger.Copies
	removals map[diskOperation][]ledger.Run // the records that each operation in flight removes
	logs     map[view.LogKey]*ledger.CommittedLog
	nextAt   task.Instant
	violated bool

	isReleased bool // see ReleaseAllRecords
}

// diskOperation identifies an operation on a broker's disk.
type diskOperation struct {
	broker *view.Broker
	number uint64
}

func newCopies(e *Env, tiering *Tiering) *Copies {
	c := &Copies{
		env: e, tiering: tiering, removals: make(map[diskOperation][]ledger.Run), logs: make(map[view.LogKey]*ledger.CommittedLog),
		nextAt: task.Instant(copyCheckInterval),
	}
	c.copies = ledger.NewCopies(e.Ledger, c.disks, c.objects)
	return c
}

// disks yields the disks of the cluster. Those of zombies and clones are not part of it.
func (c *Copies) disks(yield func(ledger.Image) bool) {
	for _, b := range c.env.Brokers {
		if !yield(b.PeekDisk()) || b.Unmounted != nil && !yield(b.PeekUnmounted()) {
			return
		}
	}
}

func (c *Copies) objects(yield func(*ledger.Object) bool) {
	for _, p := range c.tiering.partitions {
		for _, o := range p.Objects {
			if !yield(o) {
				return
			}
		}
	}
}

// releasePolicy returns the policy of a topic whose records the ledger learns from its leaders. ok is
// false for the topics of plain producers, and for those whose workloads change their retention.
func (c *Copies) releasePolicy(topic string) (_ ledger.ReleasePolicy, ok bool) {
	switch topic {
	case protocol.ConsumerOffsets.String(), protocol.TransactionState.String(), CompactedTopic:
		return ledger.ReleaseByKey, true
	case protocol.ShareGroupState.String():
		return ledger.ReleaseBySnapshot, true
	case client.PaymentsTopic, client.TotalsTopic:
		return ledger.ReleaseNever, !strings.Contains(c.env.Plan.Value("log.cleanup.policy"), "compact")
	}
	return 0, false
}

// OnAppend implements core.Options.OnAppend.
func (c *Copies) OnAppend(p *replica.Partition, base record.Offset, batch []byte) {
	key := view.KeyOfLog(p.Log)
	if policy, ok := c.releasePolicy(p.Topic); ok && !c.env.IsScenario {
		if c.logs[key] == nil {
			c.logs[key] = c.copies.Track(p.Log.Name, policy)
		}
		_, epoch := p.Leader()
		c.logs[key].Append(int64(base), int32(epoch), batch)
	}
}

// onCommit requires the records of a leader's log up to its new high watermark.
func (c *Copies) onCommit(log *storage.Log, end record.Offset) {
	tracked := c.logs[view.KeyOfLog(log)]
	if tracked != nil && c.isEnforced() {
		c.violated = !tracked.Commit(int64(end), func(offset int64) int32 { return int32(log.Epochs().At(record.Offset(offset))) })
	}
}

// forgetFrom releases the partition's records from the offset on.
func (c *Copies) forgetFrom(key view.LogKey, offset record.Offset) {
	if tracked := c.logs[key]; tracked != nil {
		tracked.ForgetFrom(int64(offset))
	}
}

// ReleaseCorrupted releases the records of a segment file that corruption of the only broker has hit.
// It takes the file's contents before and after the fault.
func (c *Copies) ReleaseCorrupted(before, after []byte) { c.copies.ReleaseCorrupted(before, after) }

// isEnforced reports whether a missing copy is a new finding. The fault budget leaves a copy of
// each record, except when a fault corrupts the only broker, and the affected records are
// unknown (rule O3).
func (c *Copies) isEnforced() bool {
	return !c.violated && !c.isReleased && !c.env.IsBlackBox && !c.env.HasUnconfinedCorruption()
}

func (c *Copies) checkIfDue() {
	if c.env.Now() >= c.nextAt && !c.isReleased {
		c.CheckAll()
	}
}

// CheckAll searches for all required records.
func (c *Copies) CheckAll() {
	c.nextAt = c.env.Now().Add(copyCheckInterval)
	if c.env.enforces("LastCopyRemoved", c.isEnforced()) {
		c.violated = !c.copies.CheckAll("any more")
	}
}

// OnDiskProgress checks the records of a file that the broker removes or truncates.
func (c *Copies) OnDiskProgress(b *view.Broker, p simdisk.Progress) {
	if p.Kind != simdisk.OpRemove && p.Kind != simdisk.OpTruncate {
		return
	}
	name, op := strings.TrimPrefix(p.Path, view.DataDir+"/"), diskOperation{b, p.Number}
	removed := c.removals[op]
	delete(c.removals, op)
	switch {
	case !c.isEnforced() || !ledger.MayHoldCopies(name):
	case p.Stage == simdisk.Submitted:
		file, _ := b.PeekDisk().Read(name)
		c.removals[op] = c.copies.RecordsFrom(file, int(p.Offset))
	case p.Stage == simdisk.Done && len(removed) > 0:
		when := fmt.Sprintf("after broker %d's operation: %s %s", b.ID, p.Kind, name)
		c.violated = !c.copies.CheckRemoved(removed, path.Dir(name), when)
	}
}

// OnDelete checks the records of an object that a broker has deleted from the store.
func (c *Copies) OnDelete(r *simstore.Request) {
	if o := c.tiering.sent[r.Name].object; o != nil && c.isEnforced() && len(o.Runs) > 0 {
		c.violated = !c.copies.CheckRemoved(o.Runs, "", fmt.Sprintf("after broker %d's DELETE of %s", r.Broker, r.Name))
	}
}
