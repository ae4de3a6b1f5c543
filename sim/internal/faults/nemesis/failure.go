package nemesis

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
)

// This file acts as the operator of a node that fails.

// maxFailedStarts is the number of consecutive failures after which a broker is no longer restarted
// on the same disk.
const maxFailedStarts = 8

// maxFailedStartsAfterHeal replaces maxFailedStarts for a corrupt disk once faults are healed. It
// is lower because a start that cannot read a checkpoint retries for seconds.
const maxFailedStartsAfterHeal = 3

// OnFatalError handles a failed start or an offline log directory, and restarts the broker where
// possible. It reports whether a fault or the operator justifies the error.
func (n *Nemesis) OnFatalError(b *machine.Broker, reason error) (isJustified bool) {
	if state := n.states[b]; state.onExit != nil {
		b.IfStillRunning(0, func() {
			exited := state.onExit
			state.onExit = nil
			n.Kill(b, false)
			exited(reason)
		})
		return true
	}
	restart := func() { n.killAndRestart(b, Restart{Down: planinfo.MaxDowntime / 2}) }
	if n.followRefusal(b, reason) || n.followUnregistration(b, reason) {
		n.traceOperator("restarts node %d, which has exited: %v", b.ID, reason)
		b.IfStillRunning(0, restart)
		return true
	}
	cause := n.causeOfFailure(b, reason)
	if cause == 0 {
		b.IfStillRunning(0, restart)
		return false
	}
	n.Causes.CountExcuse("BrokerFailed", cause)
	n.Probe("broker-gave-up")
	n.Tracef("broker %d failed: %v", b.ID, reason)
	b.IfStillRunning(0, func() { n.restartFailed(b, reason, cause) })
	return true
}

// AllowExit justifies the broker's next fatal error. It ends that process, and then calls exited.
func (n *Nemesis) AllowExit(b *machine.Broker, exited func(error)) { n.states[b].onExit = exited }

// causeOfFailure returns the disk fault that justifies a fatal error, or 0. Only the first start needs
// disk space, to create the log directory (rules J15, A5).
func (n *Nemesis) causeOfFailure(b *machine.Broker, reason error) excuse.Cause {
	isCorrupt := !b.HasIntactDisk() || b.RecoverablyCorrupted
	switch {
	case slices.ContainsFunc(n.states[b].errors, func(e diskError) bool { return e.Fired > e.firedAtStart }):
		return excuse.DiskError
	case errors.Is(reason, env.ErrNoSpace) && (isCorrupt || !b.Formatted):
		return excuse.DiskFull
	case isCorrupt:
		return excuse.Corruption
	}
	return 0
}

// restartFailed restarts a broker after a justified failure, in the end on another disk.
func (n *Nemesis) restartFailed(b *machine.Broker, reason error, cause excuse.Cause) {
	if cause != excuse.DiskError || !b.HasIntactDisk() {
		b.FailedStarts++ // a transient error says nothing about recoverable corruption
	}
	isRefusal := !b.Up && cause == excuse.Corruption
	n.Kill(b, false)
	isCorrupt, limit := b.Corrupted || b.RecoverablyCorrupted, maxFailedStarts
	if n.Healed && isCorrupt {
		limit = maxFailedStartsAfterHeal
	}
	switch {
	case isRefusal && n.HasDamagedDirectory(b.Broker):
		n.followAdvice(b, reason)
	case b.FailedStarts < limit:
	case isCorrupt && !n.IsCluster():
		if b.Corrupted {
			n.Probe("broker-refused-for-good")
		}
		n.checks.Corruption.CheckFailedStarts(b.Broker, reason)
		n.HasGivenUp = true
		return
	case isCorrupt:
		n.checks.Corruption.CheckFailedStarts(b.Broker, reason)
		n.replaceFailedDisk(b)
	case b.LostSyncedData:
		n.Probe("broker-got-new-disk")
		n.replaceFailedDisk(b)
	}
	down := n.Kernel.Random.Below(uint64(planinfo.MaxDowntime), rng.StreamFaultDetails, uint64(b.ID), b.Starts, 1)
	n.restartAfter(b, n.limitDowntime(b, time.Duration(down)))
}

// followAdvice acts as the operator of a node that refuses to start in a damaged directory.
func (n *Nemesis) followAdvice(b *machine.Broker, refusal error) {
	n.checks.Corruption.CheckRefusal(b.Broker, refusal)
	if n.Rewound.Damage.File == identityPath && n.rebuildIdentity(b, refusal) {
		return
	}
	n.Rewound.Damage.IsReplaced = true
	n.loseRegisteredDisk(b)
	n.replaceFailedDisk(b)
}

const identityPath = view.DataDir + "/meta.properties"

var (
	identityAdvice = regexp.MustCompile(`(directory\.id=[\w-]+), (version=\d)`)
	clusterIDLine  = regexp.MustCompile(`cluster\.id=.*`)
)

// rebuildIdentity takes the next step to rebuild meta.properties, and reports whether there was one.
// The operator moves a corrupt file aside only if the other nodes may lack records: a slow follower
// can leave the ISR while the damaged node is still running.
func (n *Nemesis) rebuildIdentity(b *machine.Broker, refusal error) bool {
	lines := identityAdvice.FindStringSubmatch(refusal.Error())
	if lines == nil {
		return !n.budget.HasOtherISRMembers(b.Broker) && b.Disk.Remove(identityPath)
	}
	other, _ := n.Brokers[int(b.ID)%len(n.Brokers)].Disk.Bytes(identityPath)
	content := fmt.Sprintf("%s\n%s\nnode.id=%d\n%s\n", lines[1], lines[2], b.ID, clusterIDLine.Find(other))
	if b.Disk.Create(identityPath, []byte(content)) == nil { // otherwise the next start repeats the advice
		n.Probe("identity-rebuilt")
	}
	return true
}

// OnLogLine must be called for each line of a broker's log. A node keeps waiting if the others reject
// the cluster ID in its damaged meta.properties, and logs its advice.
func (n *Nemesis) OnLogLine(b *machine.Broker, line string) {
	n.acceptLoggedCorruption(b, line)
	if n.HasDamagedDirectory(b.Broker) && !b.Up && strings.Contains(line, "belongs to another cluster") {
		b.IfStillRunning(0, func() {
			n.Kill(b, false)
			n.followAdvice(b, errors.New(line))
			n.restartAfter(b, 0)
		})
	}
}
