package clustertest

import (
	"maps"
	"time"

	"barnabas/core/api"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/net/fault"
)

// faultPrefix starts the log line of an injected fault. The failure page recognizes faults by it.
const faultPrefix = "fault injected: "

// Faults returns how often each fault took effect, keyed by the name of the method that injected it
// or by the rule passed to Fail. A test of a fault should check that the fault took effect.
func (c *Cluster) Faults() map[string]int {
	var all map[string]int
	c.driver.do(func() {
		all = maps.Clone(c.faultCounts)
		addFaultCounts(all, &c.nemesisFaults)
		addFaultCounts(all, &c.faults)
		for _, b := range c.brokers {
			addFaultCounts(all, &b.faults)
		}
	})
	return all
}

func addFaultCounts(all map[string]int, s *fault.Set) {
	for _, status := range s.List() {
		if status.Happened > 0 {
			all[status.Fault] += status.Happened
		}
	}
}

// Fail is Broker.Fail for requests to any broker, or for the broker that the rule names.
//
//	c.Fail("Produce topic=orders lose=response times=1")
//	c.Fail("broker=2 pause for=10s")
func (c *Cluster) Fail(words string) (happened func() int) {
	c.t.Helper()
	return c.injectFault(&c.faults, words)
}

// Fail injects a fault into requests, the broker or its disk, using the syntax of barnabas fault
// add. It returns a function that reports how often the fault has fired. Request faults persist
// across Restart.
//
//	lost := b.Fail("Produce topic=orders lose=response times=1")
//	b.Fail("disk=full")
//	b.Fail("restart")
func (b *Broker) Fail(words string) (happened func() int) {
	b.cluster.t.Helper()
	return b.cluster.injectFault(&b.faults, words)
}

func (c *Cluster) injectFault(at *fault.Set, words string) (happened func() int) {
	c.t.Helper()
	done, err := at.Do(words)
	if err != nil {
		c.t.Fatalf("clustertest: %q: %v", words, err)
	}
	return func() int { return at.Happened(done.Number) }
}

// faultChain combines several sets of request faults. The first set that matches a request wins.
type faultChain []api.Faults

// Any reports whether any fault may still fire.
func (all faultChain) Any() bool {
	for _, f := range all {
		if f.Any() {
			return true
		}
	}
	return false
}

// Draw returns the fault to inject into a request, or nil.
func (all faultChain) Draw(r *wire.Request, things func(func(api.NamedResource))) *api.Fault {
	for _, f := range all {
		if drawn := f.Draw(r, things); drawn != nil {
			return drawn
		}
	}
	return nil
}

// SlowDisk makes each sync take the given time, and slows other disk operations by the same factor,
// until MendDisk.
func (b *Broker) SlowDisk(sync time.Duration) {
	b.injectDiskFault(faultPrefix+"SlowDisk", func() { b.slowDisk(sync) })
}

// FillDisk makes the disk full until MendDisk.
func (b *Broker) FillDisk() {
	b.injectDiskFault(faultPrefix+"FillDisk", func() { b.host.Disk.Fill(task.Never, 0) })
}

// FailDisk makes every disk operation fail until MendDisk. The broker then exits, and Restart
// starts it again.
func (b *Broker) FailDisk() { b.injectDiskFault(faultPrefix+"FailDisk", b.failDisk) }

// MendDisk ends SlowDisk, FillDisk and FailDisk.
func (b *Broker) MendDisk() { b.injectDiskFault("has its disk repaired", b.host.Disk.EndFaults) }

func (b *Broker) injectDiskFault(what string, f func()) {
	b.cluster.driver.do(func() {
		b.logf("%s", what)
		b.injectedDiskFault = nil
		f()
	})
}

// onDiskFault counts a disk fault that took effect.
func (b *Broker) onDiskFault(kind string) {
	switch kind {
	case "D1":
		kind = "SlowDisk"
	case "D7":
		kind, b.diskFailed = "FillDisk", true
	case "FailDisk":
		b.diskFailed = true
	default:
		return // normal disk behavior
	}
	if b.injectedDiskFault != nil {
		b.injectedDiskFault.Took()
	} else {
		b.cluster.faultCounts[kind]++
	}
}
