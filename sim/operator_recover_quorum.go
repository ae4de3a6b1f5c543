package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/quorum"
	"barnabas/core/raft"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// All nodes are killed, and the dedicated controllers lose their disks, except perhaps the fault's
// own. The operator rebuilds the quorum on that node as `barnabas recover-quorum` does (rule S29),
// starts the nodes and adds the voters again. It runs the tool until it succeeds, because any fault
// of the machine may interrupt it. The procedure begins only while every node has exactly the
// committed metadata, so none of it may be lost.
//
// With plan.RecoverQuorumRestored, the node returns with an earlier backup. It is not started before
// the tool has run: it would raise leader epochs in a history that the checkers do not know.

// maxToolRuntime bounds when the operator interrupts the tool, from when it begins to write.
const maxToolRuntime = 64 * time.Millisecond

// quorumRecovery is a plan.Procedure that rebuilds the quorum.
type quorumRecovery struct {
	*cluster
	fault         *plan.Fault
	formerVoters  []*broker         // nil until the nodes are killed
	backup        *simdisk.Snapshot // that the fault's node returns with; may be nil
	backupAt      task.Instant
	runs          uint64 // of the tool
	runsNeeded    int    // successful ones that remain
	isInterrupted bool   // the operator has yet to interrupt a run
}

// newQuorumRecovery returns nil if the procedure cannot begin now.
func (c *cluster) newQuorumRecovery(f *plan.Fault) action {
	r := &quorumRecovery{cluster: c, fault: f, runsNeeded: 1, isInterrupted: f.Number < plan.MaxProcedureSteps}
	if !r.losesOnlyCopies() {
		return nil
	}
	if f.Flag {
		r.runsNeeded++
	}
	if f.How == plan.RecoverQuorumRestored {
		c.sim.traceOperator("backs up node %d", f.Broker)
		backup := c.sim.broker(f.Broker).disk.Snapshot()
		r.backup, r.backupAt = &backup, c.Now()
	} else {
		r.killNodes()
	}
	return r
}

// isLost reports whether the node loses its current directory.
func (r *quorumRecovery) isLost(b *broker) bool {
	return r.IsVoter(b.ID) && (b.ID != r.fault.Broker || r.fault.How != plan.RecoverQuorum)
}

// losesOnlyCopies reports whether the lost directories would hold nothing but copies of the metadata.
func (r *quorumRecovery) losesOnlyCopies() bool {
	return r.IsVoter(r.fault.Broker) && r.sim.hasIntactDirectories() && !slices.ContainsFunc(r.sim.brokers, func(b *broker) bool {
		log := b.Log(view.MetadataKey)
		return log.End() != r.Image.End || log.DurableEnd() != r.Image.End || r.isLost(b) && r.Plan.Keeps(int(b.ID))
	})
}

func (r *quorumRecovery) killNodes() {
	s := r.sim
	s.traceOperator("kills all nodes to rebuild the quorum on node %d", r.fault.Broker)
	r.formerVoters, s.operator.holdsNodes = r.voters(), true
	for _, b := range s.brokers {
		s.countFault("P1")
		if b.crash(false); b.ID == r.fault.Broker && r.backup != nil {
			b.disk.Restore(*r.backup)
			s.checks.Replicas.ForgetDurableEnds(b.Broker)
		} else if r.isLost(b) {
			b.replaceDisk()
		}
	}
}

func (r *quorumRecovery) withholds(kind plan.Kind) bool { return planinfo.MayTakeDirectory(kind) }

func (r *quorumRecovery) step() string {
	s, target := r.sim, r.sim.broker(r.fault.Broker)
	switch {
	case r.formerVoters == nil && s.Healed:
		return ""
	case r.formerVoters == nil:
		if r.Now().Sub(r.backupAt) >= r.fault.For && r.losesOnlyCopies() {
			r.killNodes()
		}
		return "the backup is not restored"
	case r.runsNeeded > 0:
		if !target.node.Alive() {
			r.runTool(target)
		}
		return "recover-quorum has not succeeded"
	case s.operator.holdsNodes:
		s.operator.holdsNodes = false
		s.probe("procedure-" + r.fault.How)
		target.start()
		for _, b := range s.brokers {
			s.restartAfter(b, time.Duration(s.faultRandom(uint64(r.fault.Down)+1, r.fault, uint64(b.ID))))
		}
	}
	for _, b := range r.formerVoters {
		if pending := r.restoreVoter(b); pending != "" {
			return pending
		}
	}
	return ""
}

// runTool starts a process that rebuilds the quorum in the node's directory.
func (r *quorumRecovery) runTool(b *broker) {
	s := r.sim
	r.runs++
	s.checks.OnStart(b.Broker)
	e := b.host.Start()
	e.Clock, e.Limits = brokerClock{b, e.Loop}, s.Plan.EnvLimits()
	incarnation := b.node.Incarnation()
	exitAfter := func(delay time.Duration, then func()) {
		s.kernel.At(s.kernel.Now().Add(delay), func() {
			if b.node.Alive() && b.node.Incarnation() == incarnation {
				b.crash(false)
				then()
			}
		})
	}
	e.Loop.Go("recover-quorum", func(t *task.Task) {
		recovery, err := r.readSurvivors(t, e, b)
		if err != nil { // the copies have no faults
			s.reportViolation("BrokerStarts", fmt.Sprintf("recover-quorum on node %d: %v", b.ID, err))
			return
		}
		if r.isInterrupted {
			r.isInterrupted = false
			exitAfter(maxToolRuntime>>s.faultRandom(8, r.fault, r.runs<<16), func() { s.probe("procedure-interrupted") })
		}
		rebuilt, err := writeRecovery(t, e, b, recovery)
		s.traceOperator("has run recover-quorum on node %d, with the error: %v", b.ID, err)
		exitAfter(0, func() {
			if err == nil {
				r.recordRebuilt(b, rebuilt)
			}
		})
	})
	b.node.Poke()
}

// readSurvivors reads a copy of each node's directory, unless it is empty.
func (r *quorumRecovery) readSurvivors(t *task.Task, e env.Env, at *broker) (*quorum.Recovery, error) {
	recovery := new(quorum.Recovery)
	for _, b := range r.sim.brokers {
		if !slices.Contains(b.disk.Names(view.DataDir), "meta.properties") {
			continue
		}
		copied := simdisk.New(r.sim.kernel, at.node, simdisk.Plain(simdisk.Ordered))
		copied.Restore(b.disk.LiveSnapshot())
		e.Disk = copied.Disk(at.node.Incarnation())
		d, err := storage.Open(t, e, core.StorageOptions(core.Options{Settings: b.Config, Dir: view.DataDir}))
		if err != nil {
			return nil, err
		}
		survivor, err := quorum.ReadSurvivor(t, d)
		if err != nil {
			return nil, err
		}
		recovery.Survivors = append(recovery.Survivors, survivor)
	}
	recovery.Source = quorum.LongestLog(recovery.Survivors)
	return recovery, nil
}

// writeRecovery writes the node's directory, and returns what it then holds.
func writeRecovery(t *task.Task, e env.Env, b *broker, recovery *quorum.Recovery) (*quorum.Survivor, error) {
	o := core.Options{Settings: b.Config, Dir: view.DataDir, ClusterID: recovery.Source.ClusterID}
	d, err := storage.Open(t, e, core.StorageOptions(o))
	if err != nil {
		return nil, err
	}
	if err := recovery.Write(t, e, d); err != nil {
		return nil, err
	}
	rebuilt, err := quorum.ReadSurvivor(t, d)
	switch {
	case err != nil:
		return nil, err
	case rebuilt.Err != nil || !d.ClosedCleanly():
		return rebuilt, rebuilt.Err
	}
	return rebuilt, d.Close(t)
}

// recordRebuilt continues the committed metadata at the new snapshot. Only its offset, the voters, the
// partitions' epochs and the next producer ID may have changed, which MetadataDiverged checks at the
// end of the run.
func (r *quorumRecovery) recordRebuilt(b *broker, rebuilt *quorum.Survivor) {
	if r.runsNeeded--; r.runsNeeded > 0 {
		r.sim.probe("procedure-repeated")
	}
	r.Image.End, r.Image.NextProducerID = rebuilt.Image.End, max(r.Image.NextProducerID, rebuilt.Image.NextProducerID)
	r.adoptEpochs(rebuilt)
	r.VoterSet = []raft.Voter{{ID: b.ID, Directory: rebuilt.Directory}}
	b.DirectoryID, b.formatted = rebuilt.Directory, true
}

// adoptEpochs gives each committed partition the epochs that it has in the rebuilt metadata.
func (r *quorumRecovery) adoptEpochs(rebuilt *quorum.Survivor) {
	for _, t := range rebuilt.Image.Topics.All {
		for id, p := range t.Partitions.All {
			if before := r.Image.Partition(t.ID, id); before != nil {
				after := *before
				after.LeaderEpoch, after.PartitionEpoch = p.LeaderEpoch, p.PartitionEpoch
				r.Image.Topic(t.ID).Partitions.Set(id, &after)
				r.sim.checks.RecordRebuiltPartition(*before, after)
			}
		}
	}
}
