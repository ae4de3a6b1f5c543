package disaster

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/quorum"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/scenario"
)

// recoverQuorum follows "A lost quorum or a stale controller" in docs/TROUBLESHOOTING.md, up to the
// start of the nodes.
func (d *disaster) recoverQuorum() {
	d.origin.Probe("disaster-recover-quorum")
	d.stop(d.nodes...)
	recovery := new(quorum.Recovery)
	for _, n := range d.nodes {
		if s := d.readSurvivor(n); s != nil {
			recovery.Survivors = append(recovery.Survivors, s)
		}
	}
	if len(recovery.Survivors) > 0 {
		recovery.Source = quorum.LongestLog(recovery.Survivors)
	}
	d.waitingSince = d.now()
	if recovery.Source == nil || recovery.Source.Image.Features.Len() == 0 {
		d.tracef("recover-quorum finds no metadata, so the operator starts a new cluster")
		for _, n := range d.nodes {
			d.replaceDirectory(n, true)
		}
		return
	}
	// The command rejects a controller that a surviving quorum would not dial.
	controllers := d.nodesWhere(func(n *node) bool { return n.options.Settings.IsVoter() && recovery.RivalQuorum(n.id) == nil })
	if len(controllers) == 0 {
		controllers = d.nodesWhere(func(n *node) bool { return n.options.Settings.IsVoter() })
	}
	n := scenario.Pick(d, controllers...)
	n.tracef("gets the metadata of node %d below offset %d from recover-quorum", recovery.Source.NodeID, recovery.Source.Image.End)
	err := n.runTool(func(t *task.Task, e env.Env) error {
		clock := &check.ClockReadings{Clock: e.Clock}
		e.Clock = clock
		rebuilt, err := machine.WriteRecovery(t, e, n.options.Settings, recovery)
		if err == nil {
			d.origin.Checks.CheckNewHistory(recovery.Survivors, rebuilt, clock)
		}
		return err
	})
	if err != nil {
		d.reportf("RecoveryStalled", "recover-quorum fails on node %d: %v", n.id, err)
	}
	n.start()
	d.await(patience, func() bool { return n.isReady || n.failure != nil })
	d.waitingSince = d.now()
}

// maxRepairSteps exceeds the number of errors after which a directory opens or is replaced.
const maxRepairSteps = 6

// readSurvivor returns the metadata of a stopped node, or nil if its directory is empty in the end.
func (d *disaster) readSurvivor(n *node) (s *quorum.Survivor) {
	for range maxRepairSteps {
		if d.hasFailed || !slices.ContainsFunc(n.Disk.Names(view.DataDir), func(name string) bool { return name != ".lock" }) {
			return nil
		}
		err := n.runTool(func(t *task.Task, e env.Env) (err error) {
			s, err = machine.ReadSurvivor(t, e, n.Machine, n.Disk, n.options.Settings)
			return err
		})
		switch {
		case err != nil:
			n.tracef("has a directory that recover-quorum cannot read: %v", err)
			d.repairDirectory(n, err.Error())
		case s.ClusterID == d.clusterID:
			return s
		case n.isNew: // lost voters have founded another cluster
			d.replaceDirectory(n, true)
		default:
			n.correctClusterID()
		}
	}
	d.reportf("RecoveryStalled", "recover-quorum cannot read the directory of node %d", n.id)
	return nil
}

// runTool runs an offline command on the machine of a stopped node.
func (n *node) runTool(tool func(*task.Task, env.Env) error) error {
	e, err := n.startProcess(), errors.New("the command does not end")
	n.disaster.do(n.Machine, func(t *task.Task) { err = tool(t, e) })
	n.kill(false)
	return err
}
