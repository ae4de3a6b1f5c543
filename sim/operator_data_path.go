package sim

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// A node with a wrong data path, or without its volume, starts on an empty directory while its own
// stays intact. The simulator swaps the two, so that the checkers always find the directory in use
// at the same path. The ledger of copies counts both, until the operator deletes the wrong one.
//
// The correction does not wait for replication. A partition may then have its only complete replica
// in the wrong directory, and the controller waits for "the old disk". The operator starts the node
// on it again until another replica has caught up, and never needs an unclean election.

// swapDirectories exchanges the data directory of a node that is not running for its other one,
// which at first is empty.
func (b *broker) swapDirectories() {
	s, next, isNew := b.sim, simdisk.Snapshot{}, b.unmounted == nil
	nextID := protocol.UUID{}
	if !isNew {
		next, nextID = b.unmounted.Snapshot(), b.UnmountedDirectory
	}
	b.unmounted = simdisk.New(s.kernel, b.node, b.disk.Profile())
	b.unmounted.Restore(b.disk.LiveSnapshot())
	b.disk.Restore(next)
	b.LostDirectory, b.LostMetadataEnd = b.DirectoryID, b.durableMetadataEnd()
	b.Unmounted, b.UnmountedDirectory, b.DirectoryID = b.unmounted, b.DirectoryID, nextID
	b.formatted = !nextID.IsZero()
	s.checks.Replicas.SwapDirectories(b.Broker, isNew)
	s.trace(func() string { return fmt.Sprintf("broker %d starts on its other data directory", b.ID) })
}

// reconcileDirectories runs after all nodes were corrected. It describes what remains to be done
// before the wrong directories can be deleted, or deletes them.
func (a *mistakeAction) reconcileDirectories() string {
	s := a.sim
	for _, n := range a.nodes {
		if !s.broker(n.id).Up { // the metadata may not show its directory yet
			return fmt.Sprintf("node %d is not up", n.id)
		}
	}
	pending := ""
	for _, n := range a.nodes {
		switch b := s.broker(n.id); {
		case b.mistake == nil && a.AnyPartition(b.isAwaitedUnmounted):
			s.traceOperator("returns node %d to the directory that a partition waits for", n.id)
			s.probe("mistake-directory-needed")
			s.operator.mistakes[n.id] = a.mistake
			return fmt.Sprintf("node %d has not restarted", n.id)
		case b.mistake == nil:
		case a.AnyPartition(b.hasOnlyCompleteReplica):
			pending = fmt.Sprintf("a partition still needs the wrong directory of node %d", n.id)
		default:
			s.traceOperator("corrects node %d again", n.id)
			delete(s.operator.mistakes, n.id)
			return fmt.Sprintf("node %d has not restarted", n.id)
		}
	}
	if pending == "" && a.AnyPartition(awaitsDisk) {
		pending = "a partition waits for a disk"
	}
	for _, n := range a.nodes {
		if pending == "" && n.wasVoter {
			pending = s.cluster.restoreVoter(s.broker(n.id))
		}
	}
	if pending != "" {
		return pending
	}
	for _, n := range a.nodes {
		s.broker(n.id).unmounted, s.broker(n.id).Unmounted = nil, nil
	}
	s.traceOperator("deletes the wrong directories")
	s.checks.Copies.CheckAll()
	return ""
}

// awaitsDisk reports whether the last complete replica of the partition has returned with another
// directory.
func awaitsDisk(p *metadata.Partition) bool { return len(p.ISR)+len(p.ELR) == 0 }

// isAwaited reports whether the partition can continue with the node's replica in the directory.
func (b *broker) isAwaited(p *metadata.Partition, directory protocol.UUID) bool {
	at := slices.Index(p.Replicas, b.ID)
	return awaitsDisk(p) && slices.Contains(p.LastKnownELR, b.ID) && 0 <= at && at < len(p.Directories) && p.Directories[at] == directory
}

// isAwaitedUnmounted reports whether the partition waits for the node's other directory, and for
// none that is in use.
func (b *broker) isAwaitedUnmounted(p *metadata.Partition) bool {
	return b.unmounted != nil && b.isAwaited(p, b.UnmountedDirectory) &&
		!slices.ContainsFunc(b.sim.brokers, func(other *broker) bool { return other.isAwaited(p, other.DirectoryID) })
}

// hasOnlyCompleteReplica reports whether the partition depends on the node's current directory.
func (b *broker) hasOnlyCompleteReplica(p *metadata.Partition) bool {
	return b.isAwaited(p, b.DirectoryID) || p.IsInISROrELR(b.ID) && len(metadata.Except(p.ISR, []int32{b.ID})) == 0
}

// otherClusterID is the ID of the cluster that nodes found on wrong directories.
const otherClusterID = "b3RoZXItY2x1c3Rlci1pZA"

// startInOtherCluster runs a process that the checkers do not observe, because its metadata and logs
// are not the cluster's. Only its controller listener keeps its address: a client would take the
// empty cluster for the real one.
func (b *broker) startInOtherCluster(e env.Env, o core.Options) {
	controllerPort := fmt.Sprint(":", simworld.ControllerPort)
	listeners := slices.Clone(o.Listeners)
	for i := range listeners {
		if l := &listeners[i]; !strings.HasSuffix(l.Address, controllerPort) {
			l.Address, l.Advertised = strings.Replace(l.Address, ":9", ":19", 1), strings.Replace(l.Advertised, ":9", ":19", 1)
		}
	}
	e.Probe, e.Talk = env.NoProbe{}, otherClusterLogger{b}
	core.Open(e, core.Options{Settings: o.Settings, Dir: o.Dir, ClusterID: otherClusterID, Listeners: listeners})
}

type otherClusterLogger struct{ b *broker }

func (t otherClusterLogger) Say(line string) {
	t.b.sim.trace(func() string { return fmt.Sprintf("broker %d log, in the other cluster: %s", t.b.ID, line) })
}

// Fail leaves the process to the operator's correction.
func (t otherClusterLogger) Fail(reason error) { t.Say(reason.Error()) }
