package nemesis

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simworld"
)

// A node with a wrong data path, or without its volume, starts on an empty directory while its own
// stays intact. The simulator swaps the two, so that the checkers always find the directory in use
// at the same path. The ledger of copies counts both, until the operator deletes the wrong one.
//
// The correction does not wait for replication. A partition may then have its only complete replica
// in the wrong directory, and the controller waits for "the old disk". The operator starts the node
// on it again until another replica has caught up, and never needs an unclean election. The same applies
// to a wrong directory that has become a voter, and without which the quorum has no majority.

// reconcileDirectories runs after all nodes were corrected. It describes what remains to be done
// before the wrong directories can be deleted, or deletes them.
func (f *Mistake) reconcileDirectories(n *Nemesis) (pending string) {
	for _, node := range f.nodes {
		if b := n.Broker(node.id); n.states[b].environment == nil && n.needsVoter(b.ID, b.UnmountedDirectory) {
			n.traceOperator("returns node %d to the directory that the quorum waits for", b.ID)
			n.operator.environments[b.ID] = f.environment()
			return fmt.Sprintf("node %d has not restarted", b.ID)
		}
	}
	for _, node := range f.nodes {
		if !n.Broker(node.id).Up { // the metadata may not show its directory yet
			return fmt.Sprintf("node %d is not up", node.id)
		}
	}
	for _, node := range f.nodes {
		b := n.Broker(node.id)
		switch isCorrect := n.states[b].environment == nil; {
		case isCorrect && n.isAwaitedUnmounted(b):
			n.traceOperator("returns node %d to the directory that a partition waits for", b.ID)
			n.Probe("mistake-directory-needed")
			n.operator.environments[b.ID] = f.environment()
			return fmt.Sprintf("node %d has not restarted", b.ID)
		case isCorrect:
		case n.needsVoter(b.ID, b.DirectoryID):
			for _, other := range f.nodes {
				if other.wasVoter && other != node {
					n.restoreVoter(n.Broker(other.id))
				}
			}
			pending = fmt.Sprintf("the quorum still needs the wrong directory of node %d", b.ID)
		case n.hasOnlyCompleteReplica(b):
			n.replicateSoleReplicas(b)
			pending = fmt.Sprintf("a partition still needs the wrong directory of node %d", b.ID)
		default:
			n.traceOperator("corrects node %d again", b.ID)
			delete(n.operator.environments, b.ID)
			return fmt.Sprintf("node %d has not restarted", b.ID)
		}
	}
	if pending == "" && n.AnyPartition(awaitsDisk) {
		pending = "a partition waits for a disk"
	}
	for _, node := range f.nodes {
		if pending == "" && node.wasVoter {
			pending = n.restoreVoter(n.Broker(node.id))
		}
	}
	if pending != "" {
		return pending
	}
	for _, node := range f.nodes {
		n.Broker(node.id).DeleteUnmounted()
	}
	n.traceOperator("deletes the wrong directories")
	n.checks.Copies.CheckAll()
	return ""
}

// needsVoter reports whether a node's directory is a voter, and the other voters whose directories are in
// use are no majority.
func (n *Nemesis) needsVoter(id int32, directory protocol.UUID) bool {
	isVoter, others := false, 0
	for _, v := range n.VoterSet {
		if v.ID == id {
			isVoter = v.Directory == directory
		} else if v.Directory == n.Broker(v.ID).DirectoryID {
			others++
		}
	}
	return n.VotersHaveDirectoryIDs() && isVoter && 2*others <= len(n.VoterSet)
}

// awaitsDisk reports whether the last complete replica of the partition has returned with another
// directory.
func awaitsDisk(p *metadata.Partition) bool { return len(p.ISR)+len(p.ELR) == 0 }

// awaitsDirectory reports whether the partition can continue with the node's replica in the directory.
func awaitsDirectory(p *metadata.Partition, id int32, directory protocol.UUID) bool {
	at := slices.Index(p.Replicas, id)
	isListed := 0 <= at && at < len(p.Directories) && p.Directories[at] == directory
	return isListed && awaitsDisk(p) && slices.Contains(p.LastKnownELR, id)
}

// isAwaitedUnmounted reports whether a partition waits for the node's other directory, and for none
// that is in use.
func (n *Nemesis) isAwaitedUnmounted(b *machine.Broker) bool {
	return b.Unmounted != nil && n.AnyPartition(func(p *metadata.Partition) bool {
		return awaitsDirectory(p, b.ID, b.UnmountedDirectory) &&
			!n.AnyBroker(func(other *view.Broker) bool { return awaitsDirectory(p, other.ID, other.DirectoryID) })
	})
}

// replicateSoleReplicas adds replicas to the partitions that were created on the wrong directory alone.
func (n *Nemesis) replicateSoleReplicas(b *machine.Broker) {
	for p := range n.Partitions {
		if slices.Equal(p.Replicas, []int32{b.ID}) {
			n.Admin().Reassign(partitionName(p), extendReplicas(p, n.DataBrokerIDs()))
		}
	}
}

// hasOnlyCompleteReplica reports whether a partition depends on the node's current directory.
func (n *Nemesis) hasOnlyCompleteReplica(b *machine.Broker) bool {
	return n.AnyPartition(func(p *metadata.Partition) bool {
		return awaitsDirectory(p, b.ID, b.DirectoryID) || p.IsInISROrELR(b.ID) && len(metadata.Except(p.ISR, []int32{b.ID})) == 0
	})
}

// otherClusterID is the ID of the cluster that nodes found on wrong directories.
const otherClusterID = "b3RoZXItY2x1c3Rlci1pZA"

// openInOtherCluster runs a process that the checkers do not observe, because its metadata and logs
// are not the cluster'n. Only its controller listener keeps its address: a client would take the
// empty cluster for the real one.
func openInOtherCluster(e env.Env, o core.Options, logger otherClusterLogger) {
	controllerPort := fmt.Sprint(":", simworld.ControllerPort)
	listeners := slices.Clone(o.Listeners)
	for i := range listeners {
		if l := &listeners[i]; !strings.HasSuffix(l.Address, controllerPort) {
			l.Address, l.Advertised = strings.Replace(l.Address, ":9", ":19", 1), strings.Replace(l.Advertised, ":9", ":19", 1)
		}
	}
	e.Probe = env.NoProbe{}
	e.Log, e.Fail = event.Func(logger.logLine), logger.Fail
	core.Open(e, core.Options{Settings: o.Settings, Dir: o.Dir, ClusterID: otherClusterID, Listeners: listeners})
}

type otherClusterLogger struct {
	cluster *machine.Cluster
	id      int32
}

func (l otherClusterLogger) logLine(line string) {
	l.cluster.Tracef("broker %d log, in the other cluster: %s", l.id, line)
}

// Fail leaves the process to the operator's correction.
func (l otherClusterLogger) Fail(reason error) { l.logLine(reason.Error()) }
