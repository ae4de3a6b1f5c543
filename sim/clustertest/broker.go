package clustertest

import (
	"fmt"
	"slices"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// Broker is a simulated broker on its own machine. Its disk outlives its processes.
type Broker struct {
	cluster           *Cluster
	id                int
	host              *simworld.Machine
	config            *config.Settings
	process           *core.Broker // nil if not running
	ready             bool         // the broker accepts records
	stopping          *shutdown    // nil unless it is shutting down
	paused            bool
	diskFailed        bool // a disk fault has hit this process, so it may fail
	hitByNemesis      bool // RandomFaults has injected a fault into it
	partitioned       bool // from all other nodes
	partitionCounted  bool // the current partition has blocked a message
	faults            fault.Set
	injectedDiskFault *fault.BrokerFault // the disk fault that Fail injected, or nil
}

// shutdown is a clean shutdown in progress.
type shutdown struct {
	err     error
	done    chan struct{}
	restart bool // restart the broker afterwards
}

func newBroker(c *Cluster, id int) *Broker {
	b := &Broker{cluster: c, id: id, host: c.world.Add(simdisk.Plain(simdisk.Ordered))}
	b.faults.Target = faultTarget{c, b}
	c.world.Network.Name(b.host.Node, simworld.HostName(id))
	c.world.Network.Name(b.host.Node, b.advertisedHost())
	b.host.Disk.OnFault = b.onDiskFault
	b.host.Node.Crashed = func(cause any, stack string) {
		b.onProcessExit()
		c.t.Errorf("clustertest: broker %d panicked; this is a bug in Barnabas: %v\n%s", id, cause, stack)
	}
	return b
}

// buildConfig combines defaults for a small broker, the test's configs and the cluster configs.
func (b *Broker) buildConfig() (*config.Settings, error) {
	var voters []int
	for _, other := range b.cluster.brokers {
		voters = append(voters, other.id)
	}
	place := append(simworld.ClusterConfigs(b.id, voters, true),
		config.Pair{Name: "node.id", Value: fmt.Sprint(b.id)},
		config.Pair{Name: "advertised.listeners", Value: "PLAINTEXT://" + b.advertisedAddress()},
	)
	for _, given := range b.cluster.configs {
		for _, pair := range place {
			if pair.Name == given.Name {
				return nil, fmt.Errorf("config %s is set by the cluster and cannot be overridden", given.Name)
			}
		}
	}
	pairs := slices.Concat([]config.Pair{
		{Name: "journal.segment.bytes", Value: "4194304"},
		{Name: "offsets.topic.num.partitions", Value: "3"},
		{Name: "transaction.state.log.num.partitions", Value: "3"},
	}, b.cluster.pace.configs, b.cluster.configs)
	settings, warnings, err := config.Parse(append(pairs, place...))
	if b.id == 1 {
		for _, w := range warnings {
			b.cluster.t.Logf("barnabas: warning: %s", w)
		}
	}
	return settings, err
}

// ID returns the broker's node ID, starting at 1.
func (b *Broker) ID() int { return b.id }

// Address returns the broker's HOST:PORT.
func (b *Broker) Address() string { return b.cluster.testHost.addresses[b.id-1] }

// advertisedHost returns the broker's name on the simulated network.
func (b *Broker) advertisedHost() string {
	if b.cluster.isRealTime() {
		return placeholderHost(b.id)
	}
	return simworld.HostName(b.id)
}

func (b *Broker) advertisedAddress() string {
	return fmt.Sprintf("%s:%d", b.advertisedHost(), simworld.BrokerPort)
}

// start starts a process. It must be called by the driver, or before the driver runs.
func (b *Broker) start() {
	c := b.cluster
	e := b.host.Start()
	e.Loop.KeepTasks(4)
	e.Clock = clock{c.driver.startTime.UnixMilli(), e.Loop}
	e.Log, e.Fail = event.Func(brokerLogger{b}.logLine), brokerLogger{b}.Fail
	if b.config.HasTieredStorage() {
		e.Store = b.host.Store.Client(b.host.Node, int32(b.id))
	}
	b.host.Disk.Wall = e.Clock.Wall
	b.paused, b.ready, b.stopping, b.diskFailed = false, false, nil, false
	process := core.Open(e, core.Options{
		Settings: b.config, Listeners: b.config.Listeners(), Dir: "data",
		Faults: requestFaults{b},
	})
	b.process = process
	process.Ready().Then(func(_ core.Started, err error) {
		if b.ready = err == nil; err != nil {
			brokerLogger{b}.Fail(err)
		}
	})
}

// onProcessExit updates the broker's state after its process has ended.
func (b *Broker) onProcessExit() {
	b.process, b.ready, b.paused = nil, false, false
	if s := b.stopping; s != nil {
		b.stopping = nil
		close(s.done)
		if s.restart {
			b.start()
		}
	}
}

// crash kills the process. If power is set, the machine also loses power.
func (b *Broker) crash(power bool) {
	b.host.Crash(power)
	b.onProcessExit()
}

// stop begins a clean shutdown, as SIGTERM would. The broker must be running.
func (b *Broker) stop() *shutdown {
	if b.stopping == nil {
		b.resume()
		s, process, incarnation := &shutdown{done: make(chan struct{})}, b.process, b.host.Node.Incarnation()
		b.stopping = s
		b.host.Node.Deliver(b.now(), kernel.KindControl, false, 0, kernel.Call(func() {
			process.Stop().Then(func(_ task.Done, err error) {
				b.host.Kernel.At(b.now(), func() {
					if b.host.Node.Incarnation() == incarnation {
						s.err = err
						b.crash(false)
					}
				})
			})
		}))
	}
	return b.stopping
}

func (b *Broker) pause() {
	b.paused = true
	b.host.Node.Pause()
}

func (b *Broker) resume() {
	if b.paused {
		b.paused = false
		b.host.Node.Resume()
	}
}

func (b *Broker) now() task.Instant { return b.host.Kernel.Now() }

// clock is a wall clock that follows the test's virtual time.
type clock struct {
	began int64
	loop  *task.Loop
}

// Wall returns the time in milliseconds.
func (c clock) Wall() env.Timestamp { return env.Timestamp(c.began + int64(c.loop.Now()/1e6)) }

// brokerLogger receives a broker's log output and fatal errors.
type brokerLogger struct{ b *Broker }

// logLine writes a line to the test log if the test is verbose.
func (t brokerLogger) logLine(line string) {
	if t.b.cluster.logsBrokers {
		t.b.logf("log: %s", line)
	}
}

// Fail kills the broker's process after a fatal error, as a real server would exit.
func (t brokerLogger) Fail(reason error) {
	b, life := t.b, t.b.host.Node.Incarnation()
	if !b.diskFailed {
		b.cluster.t.Errorf("clustertest: broker %d failed; this is a bug in Barnabas: %v", b.id, reason)
	}
	b.logf("exits after a fatal error: %v", reason)
	b.host.Kernel.At(b.now(), func() {
		if b.host.Node.Incarnation() == life {
			b.crash(false)
		}
	})
}

// logf writes an event of the broker to the test log.
func (b *Broker) logf(format string, arguments ...any) {
	b.cluster.logEvent(b.lane(), fmt.Sprintf(format, arguments...))
}

// lane returns the broker's name in the log and on the failure page.
func (b *Broker) lane() string { return fmt.Sprintf("broker %d", b.id) }
