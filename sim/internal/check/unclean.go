package check

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/view"
	"barnabas/sim/ledger"
)

// lostRecords are the records of one replica that an unclean election has lost. The replica must
// still have a copy of them when it rejoins the ISR (rule S26).
type lostRecords struct {
	broker    *view.Broker
	key       view.LogKey
	electedAt task.Instant
	runs      []ledger.Run // nil once a fault may have destroyed them
}

// ForgetUnelected lowers what the checkers require of a partition to the committed records that its
// uncleanly elected leader has. It returns the first offset that is lost.
func (c *Checkers) ForgetUnelected(p *metadata.Partition) int64 {
	key, name := view.KeyOf(p), ledger.Partition{Topic: p.Topic, Index: p.ID}
	end := min(c.Ledger.AdoptLog(name, c.Recovery.ReadDisk(c.Broker(p.Leader), false)), int64(c.Replicas.Committed(key)))
	c.Replicas.lowerCommitPoint(key, record.Offset(end))
	for _, id := range p.Replicas {
		if b := c.Broker(id); id != p.Leader {
			var runs []ledger.Run
			if b.HasAllData() {
				runs = c.Ledger.RequiredFrom(name, end, c.Recovery.ReadDisk(b, true))
			}
			c.Copies.lost = append(c.Copies.lost, &lostRecords{b, key, c.Now(), runs})
		}
	}
	return end
}

// hasLostRecords reports whether the replica has not rejoined the ISR since an unclean election.
func (c *Copies) hasLostRecords(b *view.Broker, key view.LogKey) bool {
	return slices.ContainsFunc(c.lost, func(l *lostRecords) bool { return l.broker == b && l.key == key })
}

// ReleaseSetAside must be called when a fault may destroy any of the broker's files.
func (c *Copies) ReleaseSetAside(b *view.Broker) {
	for _, l := range c.lost {
		if l.broker == b {
			l.runs = nil
		}
	}
}

// CheckSetAside checks the replicas that have rejoined the partition's ISR after an unclean election.
// A replica that was reassigned away keeps nothing, and one with a full disk may not.
func (c *Copies) CheckSetAside(p *metadata.Partition) {
	c.lost = slices.DeleteFunc(c.lost, func(l *lostRecords) bool {
		b := l.broker
		switch {
		case l.key != view.KeyOf(p):
			return false
		case !slices.Contains(p.Replicas, b.ID) || b.IsZombie:
			return true
		case !p.IsInISR(b.ID):
			return false
		case len(l.runs) > 0 && c.isEnforced() && b.HasAllData() && c.Causes.Until(excuse.DiskFull, b.Place()) < l.electedAt:
			c.Probe("set-aside-records-found")
			c.violated = !c.copies.CheckSetAside(l.runs, b.PeekDisk(), fmt.Sprintf("broker %d", b.ID))
		}
		return true
	})
}
