package check

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
)

// ForgetUnelected lowers what the checkers require of a partition to the committed records that its
// uncleanly elected leader has. It returns the first offset that is lost.
func (c *Checkers) ForgetUnelected(p *metadata.Partition) int64 {
	key, name := view.KeyOf(p), ledger.Partition{Topic: p.Topic, Index: p.ID}
	end := min(c.Ledger.AdoptLog(name, c.Recovery.ReadDisk(c.Broker(p.Leader), false)), int64(c.Obligations.Committed(key)))
	end = c.commonEnd(c.Broker(p.Leader), key, end)
	c.Obligations.Uncommit(key, record.Offset(end))
	c.Copies.forgetFrom(key, record.Offset(end))
	for _, id := range p.Replicas {
		if b := c.Broker(id); id != p.Leader {
			var runs []ledger.Run
			if b.HasAllData() && !b.HasFalseSyncs() { // false syncs leave holes in the durable image
				runs = c.Ledger.RequiredFrom(name, end, c.Recovery.ReadDisk(b, true))
			}
			c.Obligations.SetAside = append(c.Obligations.SetAside, &budget.SetAside{Broker: b, Key: key, ElectedAt: c.Now(), Runs: runs})
		}
	}
	return end
}

// commonEnd lowers end to where the broker's log has the committed leader epochs. A deposed leader may
// have equal records above that, if producers have sent them to its successor again.
func (c *Checkers) commonEnd(b *view.Broker, key view.LogKey, end int64) int64 {
	for log := b.Log(key); log != nil && end > int64(log.Start()); end-- {
		last := record.Offset(end - 1)
		isUnknown := c.Obligations.IsCommitted(key, last, -1)
		if isUnknown || c.Obligations.IsCommitted(key, last, log.Epochs().At(last)) {
			break
		}
	}
	return end
}

// CheckSetAside checks the replicas that have rejoined the partition's ISR after an unclean election.
// A replica that was reassigned away keeps nothing, and one with a full disk may not.
func (c *Copies) CheckSetAside(p *metadata.Partition) {
	c.env.Obligations.SetAside = slices.DeleteFunc(c.env.Obligations.SetAside, func(l *budget.SetAside) bool {
		b := l.Broker
		switch {
		case l.Key != view.KeyOf(p):
			return false
		case !slices.Contains(p.Replicas, b.ID) || b.IsZombie:
			return true
		case !p.IsInISR(b.ID):
			return false
		case len(l.Runs) > 0 && c.isEnforced() && b.HasAllData() && c.env.Causes.Until(excuse.DiskFull, b.Place()) < l.ElectedAt:
			c.env.Probe("set-aside-records-found")
			c.violated = !c.copies.CheckSetAside(l.Runs, b.PeekDisk(), fmt.Sprintf("broker %d", b.ID))
		}
		return true
	})
}
