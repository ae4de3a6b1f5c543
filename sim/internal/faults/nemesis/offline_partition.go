package nemesis

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
)

// replaceFailedDisk acts as the operator of a broker that no longer starts. A partition whose only
// ISR or ELR member was on that disk then needs an unclean election (CLAIMS, Durability). The
// checkers still require all its committed records, so the operator waits until no fault can stop
// the replica that has them.
func (n *Nemesis) replaceFailedDisk(b *machine.Broker) {
	n.ReplaceDisk(b)
	for p := range n.Partitions {
		if slices.Equal(slices.Concat(p.ISR, p.ELR), []int32{b.ID}) {
			n.electUncleanWhenOffline(view.KeyOf(p), func(p *metadata.Partition) bool { return n.Healed && n.haveAllReported(p) })
		}
	}
}

// ElectIfOnlyOnLostDisk acts as the operator of a partition whose only ISR member has lost its disk,
// but is not fenced yet. The fault budget cannot prevent that for a partition that is created while
// its replicas are down, and the controller cannot know that the old disk has no records of it.
func (n *Nemesis) ElectIfOnlyOnLostDisk(p *metadata.Partition) {
	b := n.Broker(p.Leader)
	if len(p.ISR) == 1 && len(p.Replicas) > 1 && n.HasUndetectedDiskLoss(n.State.Broker(p.ISR[0])) {
		n.Probe("isr-only-on-lost-disk")
	}
	if b != nil && b.HasNewDisk && len(p.ISR) == 1 || n.Plan.Compound && n.obligations.HasOnlyLostMembers(p) {
		n.electUncleanWhenOffline(view.KeyOf(p), func(p *metadata.Partition) bool { return !n.Plan.Compound || n.haveAllReported(p) })
	}
}

// electUncleanWhenOffline requests unclean elections once the partition has no ISR or ELR member,
// and while isSafe holds, until it has a leader.
func (n *Nemesis) electUncleanWhenOffline(key view.LogKey, isSafe func(*metadata.Partition) bool) {
	n.After(time.Second, func() {
		p := n.Partition(key)
		if p == nil || p.Leader != metadata.NoLeader && n.LeaderReplica(p) != nil {
			return
		}
		if len(p.ISR)+len(p.ELR) == 0 && isSafe(p) {
			n.Admin().ElectUnclean(partitionName(p))
		}
		n.electUncleanWhenOffline(key, isSafe)
	})
}

// haveAllReported reports whether the controller has had time to learn the logs of all replicas.
func (n *Nemesis) haveAllReported(p *metadata.Partition) bool {
	since := n.Now().Add(-2 * time.Second)
	return !slices.ContainsFunc(n.Brokers, func(b *machine.Broker) bool {
		return n.Causes.Until(excuse.Disruption, b.Place()) > since || slices.Contains(p.Replicas, b.ID) && n.checks.Availability.WasFenced(b.ID, since)
	})
}

// GiveUpIfConsentIsAwaited ends the run if, after all faults, a partition commits nothing until the
// operator accepts a loss. Clients could then be acknowledged for the lost batches, and no checker
// excuses that. The scenarios of package replicas test the command itself.
func (n *Nemesis) GiveUpIfConsentIsAwaited() {
	if n.Healed && n.obligations.HasDamage(n.obligations.AwaitsConsent) {
		n.Probe("loss-awaits-consent")
		n.traceOperator("would have to accept the loss of uncommitted records, so the run ends")
		n.HasGivenUp = true
	}
}
