package clustertest

import (
	"fmt"
	"time"
)

// These methods match those of package brokertest, so that one test can use either package.

// Kill kills the broker like kill -9. Pending requests get no response, and connections break.
func (b *Broker) Kill() { b.injectNamedFault("Kill", func() { b.crash(false) }) }

// PowerCut cuts the power of the broker's machine. Unsynced writes may be lost.
func (b *Broker) PowerCut() { b.injectNamedFault("PowerCut", func() { b.crash(true) }) }

// Stop shuts the broker down like SIGTERM: it hands off its leaderships, flushes accepted writes,
// and closes its connections.
func (b *Broker) Stop() {
	b.cluster.t.Helper()
	var s *shutdown
	b.injectNamedFault("Stop", func() { s = b.stop() })
	select {
	case <-s.done:
		if s.err != nil {
			b.cluster.t.Errorf("clustertest: broker %d did not stop cleanly: %v", b.id, s.err)
		}
	case <-time.After(awaitTimeout):
		b.cluster.t.Errorf("clustertest: broker %d did not stop within %v", b.id, awaitTimeout)
	}
}

// Restart starts the broker again and waits until it accepts records. A running broker is stopped
// first. Without a majority of the brokers none can accept records, so Restart then returns
// immediately.
func (b *Broker) Restart() {
	c := b.cluster
	c.t.Helper()
	runs := false
	c.driver.do(func() { runs = b.process != nil })
	if runs {
		b.Stop()
	}
	c.driver.do(func() {
		c.logHealed(b.lane(), "starts")
		b.start()
	})
	c.await(fmt.Sprintf("broker %d did not start", b.id), func() string {
		switch {
		case b.ready || b.partitioned || !c.hasMajority():
			return ""
		case b.process == nil:
			return "the process exited after a fatal error"
		}
		return "the process is running but not ready"
	})
}

// hasMajority reports whether enough brokers are running and connected to elect a controller.
func (c *Cluster) hasMajority() bool {
	n := 0
	for _, b := range c.brokers {
		if b.process != nil && !b.partitioned && !b.paused {
			n++
		}
	}
	return n > len(c.brokers)/2
}

// Pause suspends the broker like SIGSTOP. Connections stay open, but get no responses until Resume.
func (b *Broker) Pause() { b.injectNamedFault("Pause", b.pause) }

// Resume resumes a paused broker. It does nothing if the broker is not paused.
func (b *Broker) Resume() {
	b.cluster.t.Helper()
	b.doIfRunning(func() {
		if b.paused {
			b.cluster.logHealed(b.lane(), "resumes")
		}
		b.resume()
	})
}

// injectNamedFault logs, counts and applies a fault to a running broker.
func (b *Broker) injectNamedFault(what string, f func()) {
	b.cluster.t.Helper()
	b.doIfRunning(func() {
		b.cluster.logFault(b.lane(), what)
		b.cluster.faultCounts[what]++
		f()
	})
}

// doIfRunning runs f between simulation steps, or fails the test if the broker is not running.
func (b *Broker) doIfRunning(f func()) {
	b.cluster.t.Helper()
	runs := false
	b.cluster.driver.do(func() {
		if runs = b.process != nil; runs {
			f()
		}
	})
	if !runs {
		b.cluster.t.Fatalf("clustertest: broker %d is not running; call Restart to start it", b.id)
	}
}
