package sim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/record"
	"barnabas/sim/plan"
)

// All logs of a node depend on its journal, its checkpoints and meta.properties, so damage to the
// files in the data directory's root may cost all its records and votes. It has the budget of a
// restore (fault_restore.go): the other nodes have everything, and no further fault is injected until
// the node has restarted and is whole. If it refuses to start, the operator follows its advice.

// maxUptimeAfterDamage is how long a process may keep running in a damaged directory. It exceeds
// the time in which a broker notices that meta.properties is gone.
const maxUptimeAfterDamage = 12 * time.Second

// directoryDamage is damage that may affect any log of a rewound broker.
type directoryDamage struct {
	starts      uint64 // broker.starts at the time
	metadataEnd record.Offset
	mayRefuse   bool // the node cannot start without the file
	isReplaced  bool // the operator has given it an empty directory
}

// mayLoseDirectory reports whether the cluster can do without the node's records and votes.
func (c *cluster) mayLoseDirectory(b *broker) bool {
	return b.formatted && c.isUndisturbedExcept(b) && c.mayDisrupt() && c.hasOtherISRMembers(b) &&
		!c.mayBeLeftAlone(b) && (!c.isRecentVoter(b) || c.isQuorumReplicated(b)) && c.replaceKeeper(b)
}

// mayBeLeftAlone reports whether canceling a reassignment would make the broker a partition's only
// ISR member.
func (c *cluster) mayBeLeftAlone(b *broker) bool {
	return c.anyPartition(func(p *metadata.Partition) bool {
		return slices.Equal(metadata.Except(p.ISR, p.Adding), []int32{b.id})
	})
}

// recordDirectoryDamage records damage that mayLoseDirectory has allowed.
func (c *cluster) recordDirectoryDamage(b *broker, mayRefuse bool) {
	c.rewound = &rewoundBroker{b, c.registeredEpoch(b), &directoryDamage{starts: b.starts, metadataEnd: c.image.End, mayRefuse: mayRefuse}}
	b.lostAckedData, b.diskFaults.corrupted = true, true
	b.forgetDurableEnds()
}

// hasDamagedDirectory reports whether the node has not recovered from a directoryDamage yet.
func (b *broker) hasDamagedDirectory() bool {
	c := b.sim.cluster
	return c != nil && c.isRewound(b) && c.rewound.damage != nil
}

// restartSoon stops or kills a process whose directory was damaged, because only a start reads most
// of the files.
func (c *cluster) restartSoon(b *broker, f *plan.Fault) {
	s, starts := c.sim, b.starts
	uptime := maxUptimeAfterDamage >> s.faultRandom(12, f, damageAttempts<<8)
	s.kernel.At(s.kernel.Now().Add(uptime), func() {
		switch {
		case b.starts != starts || !b.node.Alive() || b.stopping:
		case b.up && !s.healed && s.faultRandom(2, f, damageAttempts<<8|1) == 0:
			s.shutDown(b, &plan.Fault{ID: f.ID})
		default:
			s.countFault("P1")
			b.crash(false)
			s.restartAfter(b, 0)
		}
	})
}

// followAdvice acts as the operator of a node that refuses to start in a damaged directory.
func (c *cluster) followAdvice(b *broker, refusal error) {
	switch d := c.rewound.damage; {
	case !d.mayRefuse || d.isReplaced:
		c.sim.reportViolation("RefusedRecoverable", fmt.Sprintf("broker %d does not start, although it can do without the damaged file: %v", b.id, refusal))
	case !strings.Contains(refusal.Error(), "empty directory"):
		c.sim.reportViolation("RefusalNamesPlace", fmt.Sprintf("broker %d does not start, and does not say what to do: %v", b.id, refusal))
	default:
		b.checkErrorNamesLocation(refusal)
	}
	c.rewound.damage.isReplaced = true
	c.recordInSyncDiskLoss(b)
	c.replaceFailedDisk(b)
}

// followLoggedAdvice acts as the operator of a node that keeps waiting, because the others reject the
// cluster ID in its damaged meta.properties.
func (b *broker) followLoggedAdvice(line string) {
	if !b.hasDamagedDirectory() || b.up || !strings.Contains(line, "belongs to another cluster") {
		return
	}
	s, starts := b.sim, b.starts
	s.kernel.At(s.kernel.Now(), func() {
		if b.starts == starts && b.node.Alive() {
			b.crash(false)
			s.cluster.followAdvice(b, errors.New(line))
			s.restartAfter(b, 0)
		}
	})
}

// clearDirectoryDamage subjects the rewound broker to all checks again if it has restarted and is
// whole, and reports whether it has no directoryDamage now.
func (c *cluster) clearDirectoryDamage() bool {
	b, d := c.rewound.broker, c.rewound.damage
	if d == nil {
		return true
	}
	if b.starts == d.starts || !b.isRepaired() || b.durableMetadataEnd() < d.metadataEnd || c.isVoter(b) && !c.isCurrentVoter(b) {
		return false
	}
	if b.diskFaults.clearCorruption(); d.isReplaced {
		c.sim.probe("damaged-directory-replaced")
	} else {
		c.sim.probe("damaged-directory-recovered")
	}
	c.sim.trace(func() string { return fmt.Sprintf("broker %d is whole again", b.id) })
	return true
}
