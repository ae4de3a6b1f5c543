package machine

import (
	"cmp"
	"fmt"
	"time"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// Broker is the machine of one broker. It and its disk outlive its processes.
type Broker struct {
	*view.Broker // what the checkers see of it
	Host         *simworld.Machine
	Node         *kernel.Node     // Host.Node
	Disk         *simdisk.Machine // Host.Disk
	Process      *core.Broker     // as in Broker.Process

	Failure        error         // the fatal error of the current process, or nil
	FailedStarts   int           // consecutive
	LostPower      bool          // the previous process ended in a power loss
	ClockMistake   time.Duration // adds to the wall clock error of the current process
	AddressChanges int           // how often its inter-broker listener has moved
	RequestFaults  fault.Set
	DisconnectedAt task.Instant // when a request fault last closed a connection

	cluster       *Cluster
	listeners     []config.Listener // of the current process
	clockShift    int64             // wall clock error, in milliseconds
	skippedMs     int64             // see SkipTime
	polledStarts  uint64            // Starts, when causes were last polled
	slowHold      slowHold
	givesWay      bool             // according to the log of the current process
	throttles     []throttle       // oldest first
	journalWrites []journalWrite   // in flight, oldest first
	unmounted     *simdisk.Machine // as in Broker.Unmounted
}

func (c *Cluster) newBroker(id int32, configs *config.Settings) *Broker {
	host := c.World.Add(c.Plan.Disks[id-1])
	b := &Broker{cluster: c, Host: host, Node: host.Node, Disk: host.Disk, Broker: &view.Broker{
		ID: id, Address: fmt.Sprintf("%s:%d", c.Network.HostOf(host.Node), simworld.BrokerPort), Config: configs,
		Disk: host.Disk, Buffer: c.imageBuffer, Alive: host.Node.Alive,
		HeldFrames: func() int {
			_, frames := c.Network.HeldResources(host.Node)
			return frames
		},
	}}
	b.Disk.OnFault, b.Disk.OnProgress = b.onDiskFault, b.onDiskProgress
	b.Node.Crashed = func(cause any, stack string) { c.Panicked(b.Lane(), cause, stack) }
	for len(c.brokersByNode) <= b.Node.ID {
		c.brokersByNode = append(c.brokersByNode, nil)
	}
	c.brokersByNode[b.Node.ID] = b
	return b
}

// Lane returns the broker's name on the failure page.
func (b *Broker) Lane() string { return fmt.Sprintf("broker %d", b.ID) }

// StartTool starts a process that is not a broker, and returns its environment.
func (b *Broker) StartTool() env.Env {
	e := b.Host.Start()
	e.Clock, e.SkippedMs, e.Knobs = clock{b}, b.skippedTime, b.cluster.Plan.Knobs()
	e.HasDenseOffsets = !b.cluster.IsScenario
	return e
}

// Start starts a process with RunningConfig on the current disk. It returns the arguments for Open.
func (b *Broker) Start() (env.Env, core.Options) {
	c := b.cluster
	switch {
	case b.Starts == 0:
	case b.LostPower:
		c.Probe("start-after-power-loss")
	default:
		c.Probe("start-after-kill")
	}
	b.Starts++
	b.Up, b.Failure = false, nil
	b.RemovedFiles, b.journalWrites = nil, nil // a crash may have left writes unreported
	e := b.StartTool()
	e.Loop.KeepTasks(32) // as in production; ending the run kills the pooled tasks
	if b.Config.HasTieredStorage() {
		e.Store = c.StoreClient(b.Node, b.ID)
	}
	return e, b.Options()
}

// Options returns the options of the next process.
func (b *Broker) Options() core.Options {
	return core.Options{
		Settings: cmp.Or(b.IncompleteConfig, b.RunningConfig), Dir: view.DataDir, Listeners: b.nextListeners(),
		// A simulated token is the name of its user, and is always valid.
		CheckToken: func(_, token string) (string, time.Duration, error) { return token, time.Hour, nil },
	}
}

// Open runs the broker in the process that Start has started.
func (b *Broker) Open(e env.Env, o core.Options) {
	b.cluster.BrokerOpening(b, &e, &o)
	b.listeners, b.Process = o.Listeners, core.Open(e, o)
	b.Broker.Process = b.Process
	b.Process.Ready().Then(func(_ core.Started, err error) {
		if err == nil {
			b.Up, b.UpSince = true, b.cluster.Now()
			b.Formatted, b.HasNewDisk, b.FailedStarts = true, false, 0
		}
		b.cluster.BrokerStarted(b, err)
	})
}

// BeginStop begins a clean shutdown, and calls done when the process would exit. key orders the signal
// among the events of this instant.
func (b *Broker) BeginStop(key uint64, done func(error)) {
	c, process := b.cluster, b.Process
	b.Node.Deliver(c.Now(), kernel.KindControl, false, key, kernel.Call(func() {
		b.Stopping = true
		c.Disrupted(b, Stopped, c.Now())
		process.Stop().Then(func(_ task.Done, err error) {
			c.After(0, func() {
				if err == nil && b.Process == process {
					c.BrokerStopped(b)
				}
				done(err)
			})
		})
	}))
}

// Kill ends the process. If cutsPower is set, the machine also loses power.
func (b *Broker) Kill(cutsPower bool) {
	c, text := b.cluster, "is killed"
	switch {
	case cutsPower:
		text = "loses power"
		c.Disrupted(b, PowerLost, c.Now())
	case b.Stopping:
		text = "shuts down cleanly"
	default:
		c.Disrupted(b, Killed, c.Now())
		if b.Failure != nil {
			text = "exits after a fatal error"
		}
	}
	if b.Process != nil {
		c.TraceFault(b.Lane(), text)
	}
	b.Host.Crash(cutsPower)
	if b.Stopping {
		b.Stopping, b.StoppedAt = false, c.Now()
	}
	b.Up, b.Process, b.Broker.Process, b.LostPower = false, nil, nil, cutsPower
	if !c.AnyBroker(func(b *view.Broker) bool { return b.Alive() }) {
		c.Probe("all-brokers-down")
	}
}

// Resume ends a pause of the process.
func (b *Broker) Resume() {
	b.Node.Resume()
	b.PausedUntil = min(b.PausedUntil, b.cluster.Now())
}

// IfStillRunning calls f after the delay, unless the current process has ended by then.
func (b *Broker) IfStillRunning(delay time.Duration, f func()) {
	incarnation := b.Node.Incarnation()
	b.cluster.After(delay, func() {
		if b.Node.Incarnation() == incarnation && b.Alive() {
			f()
		}
	})
}
