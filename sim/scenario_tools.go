package sim

import (
	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/quorum"
	"barnabas/core/raft"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/simdisk"
)

// Reformat implements scenario.Tools.
func (c *scenarioCluster) Reformat(tool func(*task.Task, env.Env, core.Options), done func()) {
	s, b := c.sim, c.sim.machines.Brokers[0]
	s.kernel.At(s.kernel.Now(), func() { // outside the client's step
		s.nemesis.ReplaceDisk(b)
		s.checks.Obligations.LoseRecords(b.Broker)
		b.RunningConfig = b.Config
		c.runTool(b, func(t *task.Task, e env.Env, o core.Options) {
			e.Store = s.machines.StoreClient(b.Node, b.ID)
			tool(t, e, o)
		}, done)
	})
}

// runTool runs an offline tool on the machine of a node that is not running.
func (c *scenarioCluster) runTool(b *machine.Broker, tool func(*task.Task, env.Env, core.Options), done func()) {
	s, e := c.sim, b.StartTool()
	e.Loop.Go("tool", func(t *task.Task) {
		tool(t, e, core.Options{Settings: b.Config, Dir: view.DataDir})
		s.kernel.At(s.kernel.Now(), func() {
			b.Host.Crash(false)
			done()
		})
	})
	b.Node.Poke()
}

// RebuildQuorum implements scenario.Tools.
func (c *scenarioCluster) RebuildQuorum(id int32, backup simdisk.Snapshot, done func(error)) {
	rebuild := func(t *task.Task, e env.Env, d *storage.Directory) (*quorum.Survivor, error) {
		c.sim.VoterSet = []raft.Voter{{ID: id, Directory: d.Identity.Directory}}
		rebuilt, err := rebuildFromOwnDirectory(t, e, d)
		if err == nil {
			c.sim.FirstProducerID = rebuilt.Image.NextProducerID
		}
		return rebuilt, err
	}
	c.restoreController(id, backup, rebuild, done)
}

// RestoreController implements scenario.Tools.
func (c *scenarioCluster) RestoreController(id int32, backup simdisk.Snapshot, done func(error)) {
	read := func(t *task.Task, _ env.Env, d *storage.Directory) (*quorum.Survivor, error) {
		return quorum.ReadSurvivor(t, d)
	}
	c.restoreController(id, backup, read, done)
}

// restoreController makes the metadata that prepare returns the committed one.
func (c *scenarioCluster) restoreController(
	id int32, backup simdisk.Snapshot, prepare func(*task.Task, env.Env, *storage.Directory) (*quorum.Survivor, error), done func(error),
) {
	s, b := c.sim, c.sim.machines.Broker(id)
	var rebuilt *quorum.Survivor
	var err error
	tool := func(t *task.Task, e env.Env, o core.Options) {
		var d *storage.Directory
		if d, err = storage.Open(t, e, core.StorageOptions(o)); err == nil {
			rebuilt, err = prepare(t, e, d)
		}
	}
	s.kernel.At(s.kernel.Now(), func() { // outside the client's step
		b.Disk.Restore(backup)
		s.checks.Obligations.ReleasePromises(b.Broker)
		c.runTool(b, tool, func() {
			if s.Image == nil { // a single broker, whose disk also has the records
				s.checks.Obligations.LoseRecords(b.Broker)
			} else if err == nil {
				*s.Image = rebuilt.Image
				s.checks.ForgetLostMetadata()
			}
			done(err)
		})
	})
}

// rebuildFromOwnDirectory returns what the directory holds after the recovery.
func rebuildFromOwnDirectory(t *task.Task, e env.Env, d *storage.Directory) (*quorum.Survivor, error) {
	own, err := quorum.ReadSurvivor(t, d)
	if err != nil {
		return nil, err
	}
	recovery := quorum.Recovery{Source: own, Survivors: []*quorum.Survivor{own}}
	if err := recovery.Write(t, e, d); err != nil {
		return nil, err
	}
	return quorum.ReadSurvivor(t, d)
}
