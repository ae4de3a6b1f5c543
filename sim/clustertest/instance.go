package clustertest

import (
	"context"
	"slices"
	"strings"
	"time"
	"unicode"

	"barnabas/net/fault"
)

// Instance is one replica of the service under test, such as a pod of a StatefulSet. It normally
// has one running Process. Its methods must be called from the test's goroutine.
type Instance struct {
	cluster *Cluster
	name    string
	index   int // in cluster.instances
	run     func(context.Context, *Process) error
	faults  fault.Set

	// Accessed only by the driver.
	current   *Process   // nil if the instance is down
	processes []*Process // all that were started, oldest first
	willStart bool       // the current process has exited, and a restart is scheduled
	backoff   time.Duration
	sent      requestTimes
	triggers  triggerQueue
}

// Start starts an instance of the service under test. run is the service's main function, and is
// called in a new goroutine for each process of the instance:
//
//	c.Start("billing-1", func(ctx context.Context, p *clustertest.Process) error {
//		client, err := kgo.NewClient(kgo.SeedBrokers(c.Addresses()...), kgo.Dialer(p.Dial))
//		…
//	})
//
// run must create its clients with p.Dial, and must close them and return once ctx is canceled. If
// it returns earlier, with or without an error, the instance restarts after a backoff of 1 to 16
// seconds. A panic in run fails the test, unless the process has been killed. All processes are
// killed when the test ends.
func (c *Cluster) Start(name string, run func(ctx context.Context, p *Process) error) *Instance {
	c.t.Helper()
	switch {
	case name == "" || strings.ContainsFunc(name, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }):
		c.t.Fatalf("clustertest: Start: invalid name %q: want printable characters without spaces", name)
	case c.findInstance(name) != nil:
		c.t.Fatalf("clustertest: Start: instance %q already exists; use Replace to run two processes with one name", name)
	case run == nil:
		c.t.Fatalf("clustertest: Start: the run function of instance %q is nil", name)
	}
	i := &Instance{cluster: c, name: name, run: run, sent: requestTimes{}}
	c.driver.do(func() {
		i.index, c.instances = len(c.instances), append(c.instances, i)
		i.start()
	})
	return i
}

func (c *Cluster) findInstance(name string) *Instance {
	if at := slices.IndexFunc(c.instances, func(i *Instance) bool { return i.name == name }); at >= 0 {
		return c.instances[at]
	}
	return nil
}

// Name returns the name that was passed to Start.
func (i *Instance) Name() string { return i.name }

// HasSent reports whether a process of the instance has sent a request of this type, such as
// "Fetch". A test of a service that never connects would otherwise look like a test that lost
// records.
func (i *Instance) HasSent(request string) (hasSent bool) {
	i.cluster.driver.do(func() { _, hasSent = i.sent[request] })
	return hasSent
}

// IsConnected reports whether the instance has a running process that has sent a request. In real
// time, a program can take seconds to get there after a restart.
func (i *Instance) IsConnected() (isConnected bool) {
	i.cluster.driver.do(func() { isConnected = i.current != nil && i.current.host.hasSent })
	return isConnected
}

// Kill kills the instance and its zombies like kill -9, until Restart. Their connections break
// before their contexts are canceled, so they cannot commit offsets or leave a group.
func (i *Instance) Kill() { i.inject("Kill", i.kill) }

// Stop shuts the instance down like SIGTERM, until Restart. It cancels the context and waits for
// the process to return. After 30 seconds it kills the process.
func (i *Instance) Stop() {
	var p *Process
	i.inject("Stop", func() { p = i.current; i.stop() })
	if p != nil {
		<-p.host.killed
	}
}

// Restart starts a new process. A running process is stopped first.
func (i *Instance) Restart() {
	isRunning := false
	i.cluster.driver.do(func() { isRunning = i.current != nil })
	if isRunning {
		i.Stop()
	}
	i.cluster.driver.do(i.start)
}

// Pause suspends the running process like SIGSTOP or a long garbage collection, until Resume. Its
// connections stay open. Each of its goroutines stops at its next read, write, dial or
// Process.Sleep.
func (i *Instance) Pause() { i.inject("Pause", i.pause) }

// Resume ends Pause, also for zombies.
func (i *Instance) Resume() { i.cluster.driver.do(i.resume) }

// CutOff partitions the running process from all brokers, until Reconnect. It keeps running, and
// its messages are silently blocked.
func (i *Instance) CutOff() { i.inject("CutOff", i.cutOff) }

// Reconnect ends CutOff, also for zombies.
func (i *Instance) Reconnect() { i.cluster.driver.do(i.reconnect) }

// Replace starts a successor without ending the running process, as an orchestrator does when a
// machine stops responding. The old process becomes a zombie, which runs until it returns or is
// killed:
//
//	worker.Pause()
//	worker.Replace()
//	time.Sleep(time.Minute) // the successor takes over
//	worker.Resume()         // the zombie continues where it was
func (i *Instance) Replace() { i.inject("Replace", i.replace) }

// Fail is Cluster.Fail for the requests of this instance. It accepts only request faults.
//
//	lost := worker.Fail("EndTxn lose=response times=1")
func (i *Instance) Fail(words string) (happened func() int) {
	i.cluster.t.Helper()
	return i.cluster.injectFault(&i.faults, i.name, words)
}

// inject logs, counts and applies a fault. An instance may exit at any time, so it is no error if
// the instance is down.
func (i *Instance) inject(action string, apply func()) {
	i.cluster.driver.do(func() {
		if i.current == nil {
			i.cluster.logEvent(i.name, "is down at the time of "+action)
		} else {
			i.cluster.logFault(i.name, action)
			i.countFault(action)
		}
		apply()
	})
}

// countFault counts a fault. Network partitions are counted when they block a message.
func (i *Instance) countFault(action string) {
	if action != "CutOff" {
		i.cluster.faultCounts["Instance."+action]++
	}
}

// The remaining methods run between simulation steps.

// start starts a process, unless one is running or the test has ended.
func (i *Instance) start() {
	if i.current == nil && !i.cluster.hasEnded {
		i.willStart, i.current = false, startProcess(i)
		i.processes = append(i.processes, i.current)
	}
}

func (i *Instance) kill() {
	i.willStart = false
	for _, p := range i.processes {
		p.kill()
	}
}

func (i *Instance) stop() {
	i.willStart = false
	if p := i.current; p != nil {
		p.host.setPaused(false)
		p.isStopping, p.host.history.stoppedAt = true, i.cluster.elapsed()
		p.cancel()
		i.cluster.after(i.cluster.pace.stopTimeout, func() { p.killBecause("it did not shut down in time") })
	}
}

func (i *Instance) pause() {
	if i.current != nil {
		i.current.host.setPaused(true)
	}
}

func (i *Instance) resume() {
	for _, p := range i.processes {
		if p.host.setPaused(false) {
			i.cluster.logHealed(p.host.name(), "resumes")
		}
	}
}

func (i *Instance) cutOff() {
	if i.current != nil {
		i.cluster.setHostPartitioned(i.current.host, true)
	}
}

func (i *Instance) reconnect() {
	for _, p := range i.processes {
		if p.host.partitioned && !p.host.isKilled() {
			i.cluster.setHostPartitioned(p.host, false)
			i.cluster.logHealed(p.host.name(), "is reconnected")
		}
	}
}

func (i *Instance) replace() {
	if p := i.current; p != nil {
		i.current = nil
		i.cluster.nameHost(p.host, i.name+" zombie")
	}
	i.start()
}

// stableUptime is how long a process must run to reset the restart backoff, which otherwise doubles
// with each exit.
const stableUptime = 30 * time.Second

// scheduleRestart restarts the instance after its process has exited.
func (i *Instance) scheduleRestart(uptime time.Duration) {
	if uptime >= stableUptime {
		i.backoff = 0
	}
	i.willStart, i.backoff = true, min(max(2*i.backoff, i.cluster.pace.minBackoff), i.cluster.pace.maxBackoff)
	started := len(i.processes)
	i.cluster.after(i.backoff, func() {
		if i.willStart && len(i.processes) == started {
			i.start()
		}
	})
}
