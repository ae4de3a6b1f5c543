package clustertest

import (
	"fmt"
	"time"
)

// These methods have the names and the meaning of those in package brokertest, so that one test can use either.

// Kill ends the broker at once, as kill -9 would: what it has not answered is not answered any more, and connections break.
func (b *Broker) Kill() { b.injectNamedFault("Kill", func() { b.crash(false) }) }

// PowerCut takes the power from the broker's machine. What it wrote and did not sync is lost, or not.
func (b *Broker) PowerCut() { b.injectNamedFault("PowerCut", func() { b.crash(true) }) }

// Stop ends the broker as SIGTERM would: others lead its partitions, it stores what it took, then closes its connections.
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
		b.cluster.t.Errorf("clustertest: broker %d has not stopped after %v", b.id, awaitTimeout)
	}
}

// Restart starts the broker again after it has ended, and returns when it takes records. A broker that still runs is stopped first. While
// most brokers are away none can take records, and it returns at once.
func (b *Broker) Restart() {
	c := b.cluster
	c.t.Helper()
	runs := false
	c.driver.do(func() { runs = b.process != nil })
	if runs {
		b.Stop()
	}
	c.driver.do(func() {
		b.logf("starts")
		b.start()
	})
	c.await(fmt.Sprintf("broker %d does not start", b.id), func() string {
		switch {
		case b.ready || b.partitioned || !c.hasMajority():
			return ""
		case b.process == nil:
			return "it has given up"
		}
		return "it is not ready"
	})
}

// hasMajority says whether enough brokers run, and reach each other, to elect a controller.
func (c *Cluster) hasMajority() bool {
	n := 0
	for _, b := range c.brokers {
		if b.process != nil && !b.partitioned && !b.paused {
			n++
		}
	}
	return n > len(c.brokers)/2
}

// Pause halts the broker, as SIGSTOP would: connections stay, and nothing is answered until Resume.
func (b *Broker) Pause() { b.injectNamedFault("Pause", b.pause) }

// Resume lets a paused broker go on. It does nothing to one that is not paused.
func (b *Broker) Resume() {
	b.cluster.t.Helper()
	b.doIfRunning(b.resume)
}

// injectNamedFault has something happen to a broker that runs, and counts it.
func (b *Broker) injectNamedFault(what string, f func()) {
	b.cluster.t.Helper()
	b.doIfRunning(func() {
		b.logf("meets %s", what)
		b.cluster.faultCounts[what]++
		f()
	})
}

// doIfRunning calls f between two steps of the world, or fails the test if the broker does not run.
func (b *Broker) doIfRunning(f func()) {
	b.cluster.t.Helper()
	runs := false
	b.cluster.driver.do(func() {
		if runs = b.process != nil; runs {
			f()
		}
	})
	if !runs {
		b.cluster.t.Fatalf("clustertest: broker %d does not run; Restart starts it again", b.id)
	}
}
