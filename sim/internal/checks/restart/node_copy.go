package restart

import (
	"fmt"
	"time"

	"barnabas/core"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// nodeCopy is a machine with a copy of a live node's disk. It has a kernel of its own, and the live
// node's kernel does not advance while it exists.
type nodeCopy struct {
	comparison
	cluster *machine.Cluster
	live    *machine.Broker
	host    *simworld.Machine

	env       env.Env            // of its current process
	directory *storage.Directory // likewise
}

func newNodeCopy(c *machine.Cluster, live *machine.Broker, cutsPower bool) *nodeCopy {
	disk := live.Disk.Clone()
	if cutsPower {
		disk.PowerLost()
	} else {
		disk.ProcessDied()
	}
	world := simworld.New(c.Kernel.Random.Sub(rng.StreamRestartCheck, uint64(c.Now())))
	host := world.Add(simdisk.Plain(simdisk.Ordered))
	host.Disk.Restore(disk.LiveSnapshot())
	return &nodeCopy{cluster: c, live: live, host: host}
}

// processTimeout bounds the virtual time of a copy's process.
const processTimeout = time.Minute

// run starts a process, which opens the data directory, compares it, and then calls next.
func (n *nodeCopy) run(next func(*task.Task) error) (err error) {
	isDone := false
	n.host.Node.Crashed = func(cause any, stack string) {
		n.cluster.Panicked("a copy of "+n.live.Lane(), cause, stack)
		isDone = true
	}
	n.env = n.host.Start()
	defer n.host.Crash(false)
	n.env.Clock, n.env.Knobs = fixedClock(n.cluster.WallMillis()), n.cluster.Plan.Knobs()
	n.env.Loop.Go("restart check", func(t *task.Task) {
		if err = n.compareDirectory(t); err == nil {
			err = next(t)
		}
		isDone = true
	})
	k := n.host.Kernel
	for deadline := k.Now().Add(processTimeout); !isDone; k.Run(min(k.Next(), deadline)) {
		if k.Now() >= deadline {
			return fmt.Errorf("the process has not finished after %v", processTimeout)
		}
	}
	return err
}

type fixedClock env.Timestamp

func (c fixedClock) Wall() env.Timestamp { return env.Timestamp(c) }

func (n *nodeCopy) compareDirectory(t *task.Task) (err error) {
	o := core.StorageOptions(core.Options{Settings: n.live.RunningConfig, Dir: view.DataDir})
	o.Compaction.Enabled, o.ScrubBytes = false, 0 // both would change the logs
	if n.directory, err = storage.Open(t, n.env, o); err != nil {
		return err
	}
	n.isCheckpointed = n.isCheckpointed && n.directory.Recovered.Fallback == ""
	n.compare("directory", n.live.Process.Directory(), n.directory)
	return nil
}

// stop shuts the copy down cleanly. It registers first, because it would otherwise drop its broker epoch.
func (n *nodeCopy) stop(t *task.Task) error {
	n.directory.SetBrokerEpoch(n.directory.BrokerEpoch())
	return n.directory.Close(t)
}

// compareStateMachines compares the state that is replayed from the logs.
func (n *nodeCopy) compareStateMachines(t *task.Task) error {
	if !n.live.Stopping { // a stop discards the coordinators
		if err := n.compareCoordinators(t); err != nil {
			return err
		}
	}
	return n.compareMetadata(t)
}

// replay passes the batches of a log in [from, end) to apply.
func replay(t *task.Task, log *storage.Log, from, end record.Offset, apply func(batch []byte) error) error {
	batches, err := machine.ReadBatches(t, log, from, end)
	for err == nil && len(batches) > 0 {
		var h record.Header
		if h, err = record.ParseHeader(batches); err == nil {
			err = apply(batches[:h.Length])
			batches = batches[h.Length:]
		}
	}
	if err != nil {
		return fmt.Errorf("replaying %s: %w", log.Name, err)
	}
	return nil
}
