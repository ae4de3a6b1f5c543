package clustertest

import (
	"maps"
	"time"

	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/page"
)

// Faults returns how often each fault took effect, keyed by the name of the method that injected it
// or by the rule passed to Fail. The keys for instances have a prefix, as in "Instance.Kill". A
// test of a fault should check that the fault took effect.
func (c *Cluster) Faults() map[string]int {
	var all map[string]int
	c.driver.do(func() {
		all = maps.Clone(c.faultCounts)
		for _, r := range c.nemesis.rules {
			addFaultCounts(all, &r.set)
		}
		for _, i := range c.instances {
			addFaultCounts(all, &i.faults)
		}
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
	return c.injectFault(&c.faults, "", words)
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
	return b.cluster.injectFault(&b.faults, b.lane(), words)
}

func (c *Cluster) injectFault(at *fault.Set, lane, words string) (happened func() int) {
	c.t.Helper()
	done, err := at.Do(words)
	if err != nil {
		c.t.Fatalf("clustertest: %q: %v", words, err)
	}
	if _, err := fault.Parse(words); err == nil { // a broker logs its own faults
		c.logFault(lane, done.Fault)
	}
	return func() int { return at.Happened(done.Number) }
}

// SlowDisk makes each sync take the given time, and slows other disk operations by the same factor,
// until RepairDisk.
func (b *Broker) SlowDisk(sync time.Duration) {
	b.injectDiskFault(page.Fault, "SlowDisk", func() { b.slowDisk(sync) })
}

// FillDisk makes the disk full until RepairDisk.
func (b *Broker) FillDisk() {
	b.injectDiskFault(page.Fault, "FillDisk", func() { b.host.Disk.Fill(task.Never, 0) })
}

// FailDisk makes every disk operation fail until RepairDisk. The broker then exits, and Restart
// starts it again.
func (b *Broker) FailDisk() { b.injectDiskFault(page.Fault, "FailDisk", b.failDisk) }

// RepairDisk ends SlowDisk, FillDisk and FailDisk.
func (b *Broker) RepairDisk() {
	b.injectDiskFault(page.Healed, "has its disk repaired", b.host.Disk.EndFaults)
}

func (b *Broker) injectDiskFault(mark page.Mark, what string, f func()) {
	b.cluster.driver.do(func() {
		b.cluster.log(b.lane(), mark, what)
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
		b.injectedDiskFault.MarkApplied()
	} else {
		b.cluster.faultCounts[kind]++
	}
}
