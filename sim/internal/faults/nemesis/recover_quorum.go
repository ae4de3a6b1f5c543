package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/quorum"
	"barnabas/core/raft"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// All nodes are killed, and the dedicated controllers lose their disks, except perhaps the fault's
// own. The operator rebuilds the quorum on that node as `barnabas recover-quorum` does (rule S29),
// starts the nodes, confirms the recovery and adds the voters again. It runs the tool until it
// succeeds, because any fault of the machine may interrupt it. The procedure begins only while
// every node has exactly the committed metadata, so none of it may be lost.
//
// With plan.RecoverQuorumRestored, the node returns with an earlier backup. It is not started before
// the tool has run: it would raise leader epochs in a history that the checkers do not know.

// maxToolRuntime bounds when the operator interrupts the tool, from when it begins to write.
const maxToolRuntime = 64 * time.Millisecond

// quorumRecovery is a Procedure that rebuilds the quorum.
type quorumRecovery struct {
	*Procedure
	formerVoters  []*view.Broker    // nil until the nodes are killed
	backup        *simdisk.Snapshot // that the fault's node returns with; may be nil
	backupAt      task.Instant
	runs          uint64       // of the tool
	runsNeeded    int          // successful ones that remain
	isInterrupted bool         // the operator has yet to interrupt a run
	confirmAt     task.Instant // the earliest time of the next confirmation
}

func (r *quorumRecovery) begin(n *Nemesis) budget.Reason {
	if !r.losesOnlyCopies(n) {
		return cmp.Or(n.ask(budget.NeedsDirectories, nil), noTarget)
	}
	r.runsNeeded, r.isInterrupted = 1, r.Steps < plan.MaxProcedureSteps
	if r.Repeats {
		r.runsNeeded++
	}
	if r.Name == plan.RecoverQuorumRestored {
		n.traceOperator("backs up node %d", r.Broker)
		backup := n.Broker(r.Broker).Disk.Snapshot()
		r.backup, r.backupAt = &backup, n.Now()
	} else {
		r.killNodes(n)
	}
	return ""
}

// isLost reports whether the node loses its current directory.
func (r *quorumRecovery) isLost(n *Nemesis, b *machine.Broker) bool {
	return n.IsVoter(b.ID) && (b.ID != r.Broker || r.Name != plan.RecoverQuorum)
}

// losesOnlyCopies reports whether the lost directories would hold nothing but copies of the metadata.
func (r *quorumRecovery) losesOnlyCopies(n *Nemesis) bool {
	return n.IsVoter(r.Broker) && n.ask(budget.NeedsDirectories, nil) == "" && !slices.ContainsFunc(n.Brokers, func(b *machine.Broker) bool {
		log := b.Log(view.MetadataKey)
		return log.End() != n.Image.End || log.DurableEnd() != n.Image.End || r.isLost(n, b) && n.Plan.IsBroker(int(b.ID))
	})
}

func (r *quorumRecovery) killNodes(n *Nemesis) {
	n.traceOperator("kills all nodes to rebuild the quorum on node %d", r.Broker)
	r.formerVoters, n.operator.holdsNodes = n.Voters(), true
	for _, b := range n.Brokers {
		n.CountFault("P1")
		n.Kill(b, false)
		if b.ID == r.Broker && r.backup != nil {
			b.Disk.Restore(*r.backup)
			n.obligations.ReleasePromises(b.Broker)
		} else if r.isLost(n, b) {
			n.ReplaceDisk(b)
		}
	}
}

func (r *quorumRecovery) step(n *Nemesis) string {
	target := n.Broker(r.Broker)
	switch {
	case r.formerVoters == nil && n.Healed:
		return ""
	case r.formerVoters == nil:
		if n.Now().Sub(r.backupAt) >= r.Patience && r.losesOnlyCopies(n) {
			r.killNodes(n)
		}
		return "the backup is not restored"
	case r.runsNeeded > 0:
		if !target.Alive() {
			r.runTool(n, target)
		}
		return "recover-quorum has not succeeded"
	case n.operator.holdsNodes:
		n.operator.holdsNodes = false
		n.Probe("procedure-" + r.Name)
		n.Start(target)
		for _, b := range n.Brokers {
			n.restartAfter(b, n.randomDelay(r.Down, r, uint64(b.ID)))
		}
	}
	if _, isHeld := n.Image.BrokerSetting(view.FactsBroker, "recovery.hold.cleanup"); isHeld {
		if n.Now() >= r.confirmAt {
			r.confirmAt = n.Now().Add(time.Second)
			n.Admin().AlterConfigs(machine.ConfirmRecovery())
		}
		return "the recovery is not confirmed"
	}
	for _, b := range r.formerVoters {
		if pending := n.restoreVoter(n.Broker(b.ID)); pending != "" {
			return pending
		}
	}
	return ""
}

// runTool starts a process that rebuilds the quorum in the node's directory.
func (r *quorumRecovery) runTool(n *Nemesis, b *machine.Broker) {
	r.runs++
	n.checks.OnStart(b.Broker)
	e := b.StartTool()
	exitAfter := func(delay time.Duration, then func()) {
		b.IfStillRunning(delay, func() {
			n.Kill(b, false)
			then()
		})
	}
	e.Loop.Go("recover-quorum", func(t *task.Task) {
		recovery, err := r.readSurvivors(n, t, e, b)
		if err != nil { // the copies have no faults
			n.checks.Report("BrokerStarts", fmt.Sprintf("recover-quorum on node %d: %v", b.ID, err))
			return
		}
		if r.isInterrupted {
			r.isInterrupted = false
			exitAfter(maxToolRuntime>>n.random(8, r, r.runs<<16), func() { n.Probe("procedure-interrupted") })
		}
		clock := &check.ClockReadings{Clock: e.Clock}
		e.Clock = clock
		rebuilt, err := machine.WriteRecovery(t, e, b.Config, recovery)
		if err == nil {
			n.checks.CheckNewHistory(recovery.Survivors, rebuilt, clock)
		}
		n.traceOperator("has run recover-quorum on node %d, with the error: %v", b.ID, err)
		exitAfter(0, func() {
			if err == nil {
				r.recordRebuilt(n, b, rebuilt)
			}
		})
	})
	b.Node.Poke()
}

// readSurvivors reads a copy of each node's directory, unless it is empty.
func (r *quorumRecovery) readSurvivors(n *Nemesis, t *task.Task, e env.Env, at *machine.Broker) (*quorum.Recovery, error) {
	recovery := new(quorum.Recovery)
	for _, b := range n.Brokers {
		if !slices.Contains(b.Disk.Names(view.DataDir), "meta.properties") {
			continue
		}
		survivor, err := machine.ReadSurvivor(t, e, at.Host, b.Disk, b.Config)
		if err != nil {
			return nil, err
		}
		recovery.Survivors = append(recovery.Survivors, survivor)
	}
	recovery.Source = quorum.LongestLog(recovery.Survivors)
	return recovery, nil
}

// recordRebuilt continues the committed metadata at the new snapshot. Only its offset, the voters, the
// partitions' epochs and recovery states, the next producer ID, the addresses and the facts of the
// new history may have changed, which MetadataDiverged checks at the end of the run.
func (r *quorumRecovery) recordRebuilt(n *Nemesis, b *machine.Broker, rebuilt *quorum.Survivor) {
	r.runsNeeded--
	if r.runsNeeded > 0 {
		n.Probe("procedure-repeated")
	}
	n.Image.End, n.Image.NextProducerID = rebuilt.Image.End, max(n.Image.NextProducerID, rebuilt.Image.NextProducerID)
	facts := metadata.ResourceOf(metadata.ResourceBroker, view.FactsBroker)
	n.Image.Configs.Set(facts, rebuilt.Image.Configs.At(facts))
	n.Image.Auxiliary.Controllers = metadata.Auxiliary{}.Controllers
	for _, registered := range n.Image.Brokers.All {
		registered.EndPoints = nil
	}
	r.adoptEpochs(n, rebuilt) // after the addresses, which decide whether a partition has a leader
	n.FirstProducerID = rebuilt.Image.NextProducerID
	n.VoterSet = []raft.Voter{{ID: b.ID, Directory: rebuilt.Directory}}
	b.DirectoryID, b.Formatted = rebuilt.Directory, true
}

// adoptEpochs gives each committed partition the epochs that it has in the rebuilt metadata.
func (r *quorumRecovery) adoptEpochs(n *Nemesis, rebuilt *quorum.Survivor) {
	for _, t := range rebuilt.Image.Topics.All {
		for id, p := range t.Partitions.All {
			if before := n.Image.Partition(t.ID, id); before != nil {
				after := *before
				after.LeaderEpoch, after.PartitionEpoch, after.Recovering = p.LeaderEpoch, p.PartitionEpoch, p.Recovering
				n.Image.Topic(t.ID).Partitions.Set(id, &after)
				n.checks.RecordRebuiltPartition(*before, after)
			}
		}
	}
}
