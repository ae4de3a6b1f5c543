package disaster

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/scenario"
	"barnabas/sim/simdisk"
)

// The operator acts only on the text of errors, log lines and remedies, so a state without advice
// is a violation. It has no further backup. Among several ways out, it takes the one that keeps most.
const (
	adviceMoveIdentity  = "If the file is corrupt, move it aside"
	adviceDirectoryID   = "correct its line to directory.id="
	adviceClusterID     = "cluster.id in this node's meta.properties"
	adviceMoveJournal   = "to start a single broker from them, move all journal-* files"
	adviceRebuild       = "barnabas rebuild-journal"
	adviceEmptyDir      = "an empty directory"
	adviceKeepDir       = "keep the old one"
	adviceRecoverQuorum = "barnabas recover-quorum"
	adviceAcceptLoss    = "barnabas cluster accept-loss"
	adviceElectUnclean  = "barnabas cluster elect --unclean"
	adviceConfirm       = "barnabas cluster confirm-recovery"
)

var (
	adviceWriteIdentity = regexp.MustCompile(`(directory\.id=[\w-]+), (version=\d)`)
	directoryIDLine     = regexp.MustCompile(`directory\.id=[\w-]+`)
)

// beyondRebuild matches the usual reasons for which a single broker may give up its directory: it has
// lost its metadata or its identity too, or it has remote records.
var beyondRebuild = regexp.MustCompile(`only the journal had the metadata|the metadata log starts at offset|` +
	`but no meta\.properties|it has tiered topics`)

// isBeyondRebuild also accepts metadata that a rebuild cannot replay because of a misdirected write. A
// rebuild has no placement checksums, so it takes the foreign batches for the log's own (rule J44).
func (n *node) isBeyondRebuild(message string) bool {
	return beyondRebuild.MatchString(message) ||
		n.hadMisdirectedMetadata && strings.Contains(message, "cannot replay "+storage.MetadataDir)
}

const (
	pollInterval = 200 * time.Millisecond
	// patience is how long the operator waits for a leader before it forces one.
	patience        = 12 * time.Second
	recoveryTimeout = 3 * time.Minute
)

// recoverCluster starts the nodes, and follows their advice until all replicas are in sync and
// readable. It returns what they serve, or nil after a violation.
func (d *disaster) recoverCluster() []*partitionRead {
	d.waitingSince = d.now()
	previous := ""
	for deadline := d.now().Add(recoveryTimeout); !d.hasFailed; d.pause() {
		pending := cmp.Or(d.followAdvice(), d.pendingReplication())
		if pending == "" {
			var reads []*partitionRead
			reads, pending = d.readAll()
			if pending == "" {
				d.clusterID, d.powerCuts = d.nodes[0].clusterID(), nil
				for _, n := range d.nodes {
					n.isNew = false
				}
				return reads
			}
		}
		if pending != previous {
			d.tracef("the operator waits: %s", pending)
			previous = pending
		}
		if d.now() >= deadline {
			d.reportf("RecoveryStalled", "%s", pending)
		}
	}
	return nil
}

// pause waits for the next poll, or until the next power loss.
func (d *disaster) pause() {
	if len(d.powerCuts) == 0 || d.powerCuts[0] > d.now().Add(pollInterval) {
		d.sleep(pollInterval)
		return
	}
	d.sleep(max(0, d.powerCuts[0].Sub(d.now())))
	d.origin.Probe("disaster-power-lost-again")
	d.cutPower(scenario.Pick(d, d.nodes, scenario.Some(d, d.nodes)))
	d.powerCuts, d.waitingSince = d.powerCuts[1:], d.now()
}

func (d *disaster) isOutOfPatience() bool { return d.now().Sub(d.waitingSince) > patience }

// followAdvice takes the steps that the nodes advise now, and describes what is blocked.
func (d *disaster) followAdvice() (pending string) {
	for _, n := range d.nodes {
		d.attendNode(n)
		n.start()
		if !n.isServing() {
			pending = cmp.Or(pending, fmt.Sprintf("node %d does not start: %s", n.id, cmp.Or(n.advice, "it gives no advice")))
		}
	}
	isComplete := pending == ""
	for _, n := range d.nodesWhere((*node).isBroker) {
		if n.isServing() && (isComplete || d.isOutOfPatience()) {
			d.do(d.client, func(t *task.Task) { pending = cmp.Or(pending, d.unblock(t, n, isComplete)) })
		}
	}
	return pending
}

// attendNode follows the advice of a node that has failed, or that finds no quorum.
func (d *disaster) attendNode(n *node) {
	isStuck := !n.isReady || n.process.Quorum().Leader() < 0
	switch {
	case n.failure != nil && (n.hadDiskError || n.divergedAfterFailure):
		n.kill(false)
		d.waitingSince = d.now()
	case n.failure != nil:
		message := n.failure.Error()
		n.kill(false)
		d.waitingSince = d.now()
		if strings.Contains(message, adviceRecoverQuorum) {
			d.recoverQuorum()
		} else {
			d.repairDirectory(n, message)
		}
	case !isStuck:
		n.advice = ""
	case strings.Contains(n.advice, adviceClusterID) && n.clusterID() != d.clusterID && !n.isNew:
		n.kill(false)
		n.correctClusterID()
	case strings.Contains(n.advice, adviceRecoverQuorum) && d.isOutOfPatience():
		d.recoverQuorum()
	}
}

func (n *node) correctClusterID() {
	n.tracef("gets its cluster ID corrected")
	wrong := "cluster.id=" + n.clusterID()
	n.Disk.Rewrite(identityPath, func(p []byte) []byte {
		return []byte(strings.Replace(string(p), wrong, "cluster.id="+n.disaster.clusterID, 1))
	})
}

// repairDirectory follows the advice in an error about the directory of a stopped node.
func (d *disaster) repairDirectory(n *node, message string) {
	switch lines := adviceWriteIdentity.FindStringSubmatch(message); {
	case lines != nil:
		content := fmt.Sprintf("%s\n%s\nnode.id=%d\ncluster.id=%s\n", lines[1], lines[2], n.id, cmp.Or(d.clusterID, anyClusterID))
		_ = n.Disk.Create(identityPath, []byte(content)) // otherwise the next start repeats the advice
	case strings.Contains(message, adviceDirectoryID):
		line := directoryIDLine.Find([]byte(message))
		n.Disk.Rewrite(identityPath, func(p []byte) []byte { return directoryIDLine.ReplaceAll(p, line) })
	case strings.Contains(message, adviceMoveIdentity):
		n.Disk.Remove(identityPath)
	case strings.Contains(message, adviceMoveJournal) && len(d.nodes) == 1:
		n.removeFiles(view.DataDir + "/journal-")
	case strings.Contains(message, adviceRebuild) && len(d.nodes) == 1:
		d.rebuildJournal(n)
	case strings.Contains(message, adviceEmptyDir) && (len(d.nodes) > 1 || n.isBeyondRebuild(message)):
		d.replaceDirectory(n, strings.Contains(message, adviceKeepDir))
	default:
		d.reportf("RecoveryStalled", "node %d exits without advice: %s", n.id, message)
	}
}

// rebuildJournal does what that command does. It may lose no record that has an intact copy.
func (d *disaster) rebuildJournal(n *node) {
	d.origin.Probe("disaster-journal-rebuilt")
	n.tracef("gets its journal rebuilt")
	n.watchRebuild()
	n.noteForeignBatches()
	_ = n.Disk.Create(rebuildRequest, nil) // otherwise the next start repeats the advice
}

// anyClusterID is for a single broker whose ID was destroyed before the disaster began.
const anyClusterID = "AAAAAAAAAAAAAAAAAAAAAg"

func (d *disaster) replaceDirectory(n *node, keepsOld bool) {
	d.origin.Probe("disaster-directory-replaced")
	if keepsOld {
		d.addAllCopies(d.retired, n.intactImage(false))
	}
	n.tracef("gets an empty directory")
	n.Disk.Restore(simdisk.Snapshot{})
	n.isNew = true
}

// unblock applies the remedies that `barnabas cluster status` would show for the broker, and describes
// one of its blocked states. It gives up no records unless all nodes are serving.
func (d *disaster) unblock(t *task.Task, n *node, isComplete bool) (pending string) {
	request := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}}
	response, err := ask[*protocol.DescribeLogDirsResponse](t, n, request, 4)
	if err != nil {
		return fmt.Sprintf("node %d does not describe its state: %v", n.id, err)
	}
	for _, b := range response.Results[0].Blocked {
		name := logName(b.Topic, b.Partition)
		switch {
		case b.State == "cleanup" || b.State == "tiering" || b.State == "dead-letter" || b.State == "under-min-isr":
			continue // pendingReplication requires a full ISR, and the others block no read or write
		case strings.Contains(b.Remedy, adviceRecoverQuorum):
			n.advice = b.Remedy
		case !isComplete:
		case strings.Contains(b.Remedy, adviceConfirm):
			err := d.confirmRecovery(t, n)
			d.tracef("the operator confirms the recovery; error: %v", err)
			// A controller that was only moved holds the store too, but continues its history (rule R13).
			d.hasNewHistory = d.hasNewHistory || b.State == "unconfirmed"
		case strings.Contains(b.Remedy, adviceAcceptLoss) && b.Loss != nil: // a wait for the store has none at first
			accept := protocoltest.DeleteRecords(b.Topic, b.Partition, -2, requestTimeout)
			accept.Topics[0].Partitions[0].Loss = (*protocol.DeleteRecordsLoss)(b.Loss)
			_, err := ask[protocol.Message](t, n, accept, 2)
			n.tracef("gets accept-loss for offsets %d to %d of %s; error: %v", b.Loss.Base, b.Loss.End-1, name, err)
			d.origin.Probe("disaster-accept-loss")
		case strings.Contains(b.Remedy, adviceElectUnclean) && d.isOutOfPatience():
			_, err := ask[protocol.Message](t, n, protocoltest.ElectLeader(protocoltest.Unclean, b.Topic, b.Partition, requestTimeout), 1)
			d.tracef("the operator elects uncleanly in %s; error: %v", name, err)
			d.origin.Probe("disaster-unclean-election")
		}
		pending = fmt.Sprintf("node %d is in the state %s for %s: %s", n.id, b.State, name, b.Cause)
	}
	return pending
}

// pendingReplication describes a node or a replica that has not caught up, or returns "".
func (d *disaster) pendingReplication() string {
	for _, n := range d.nodes {
		if !n.isServing() || n.process.Image().End != d.image().End || n.clusterID() != d.nodes[0].clusterID() {
			return fmt.Sprintf("node %d has other metadata than its peers", n.id)
		}
		if dir := n.pendingStray(); dir != "" {
			return fmt.Sprintf("node %d has not set %s aside", n.id, dir)
		}
	}
	for _, p := range d.partitions() {
		if p.Leader == metadata.NoLeader || p.IsMoving() || len(p.ISR) < len(p.Replicas) || len(p.Unverified()) > 0 {
			return fmt.Sprintf("%s is not fully replicated: leader %d, ISR %d, unverified %d",
				logName(p.Topic, p.ID), p.Leader, p.ISR, p.Unverified())
		}
		if leader := d.nodes[p.Leader-1].replica(p); leader == nil || !leader.IsLeader() || leader.HighWatermark() < leader.Log.End() {
			return logName(p.Topic, p.ID) + " has uncommitted records"
		}
	}
	return ""
}

// pendingStray returns a log of the serving node that belongs to none of its replicas, or "".
func (n *node) pendingStray() string {
	for _, l := range n.process.Directory().Logs().All {
		if l.Name != view.MetadataLogName && n.process.Replicas().Find(l.TopicID, l.Partition) == nil {
			return l.Name
		}
	}
	return ""
}
