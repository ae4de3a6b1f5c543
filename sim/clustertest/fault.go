package clustertest

import (
	"maps"
	"time"

	"barnabas/core/api"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/net/fault"
)

// Faults returns how often each fault took effect, by the name of the method that brought it, or by the words of Fail. A test that wants
// to know what a fault does should make sure that it did something.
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

// Fail is Broker.Fail for requests to any of the brokers, and for the broker that the words name.
//
//	c.Fail("Produce topic=orders lose=answer times=1")
//	c.Fail("broker=2 pause for=10s")
func (c *Cluster) Fail(words string) (happened func() int) {
	c.t.Helper()
	return c.injectFault(&c.faults, words)
}

// Fail has requests, the broker or its disk fail, in the words of barnabas fault add. It returns a function that says how often that has
// happened. Faults of requests outlive a Restart.
//
//	lost := b.Fail("Produce topic=orders lose=answer times=1")
//	b.Fail("disk=full")
//	b.Fail("back")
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

// faultChain are those of several sets: the first that has one for a request has it happen.
type faultChain []api.Faults

// Any says whether a fault may still happen.
func (all faultChain) Any() bool {
	for _, f := range all {
		if f.Any() {
			return true
		}
	}
	return false
}

// Draw says what happens to a request.
func (all faultChain) Draw(r *wire.Request, things func(func(api.NamedResource))) *api.Fault {
	for _, f := range all {
		if drawn := f.Draw(r, things); drawn != nil {
			return drawn
		}
	}
	return nil
}

// SlowDisk has each sync of the disk take so long, and everything else longer by as much, until MendDisk.
func (b *Broker) SlowDisk(sync time.Duration) {
	b.injectDiskFault("meets SlowDisk", func() { b.slowDisk(sync) })
}

// FillDisk has the disk be full, until MendDisk.
func (b *Broker) FillDisk() {
	b.injectDiskFault("meets FillDisk", func() { b.host.Disk.Fill(task.Never, 0) })
}

// FailDisk has everything fail that the broker asks of its disk, until MendDisk. The broker gives up then, and Restart starts it again.
func (b *Broker) FailDisk() { b.injectDiskFault("meets FailDisk", b.failDisk) }

// MendDisk ends SlowDisk, FillDisk and FailDisk.
func (b *Broker) MendDisk() { b.injectDiskFault("has a good disk again", b.host.Disk.EndFaults) }

func (b *Broker) injectDiskFault(what string, f func()) {
	b.cluster.driver.do(func() {
		b.logf("%s", what)
		b.injectedDiskFault = nil
		f()
	})
}

// onDiskFault is told that a fault of the disk took effect.
func (b *Broker) onDiskFault(kind string) {
	switch kind {
	case "D1":
		kind = "SlowDisk"
	case "D7":
		kind, b.diskFailed = "FillDisk", true
	case "FailDisk":
		b.diskFailed = true
	default:
		return // what any disk does
	}
	if b.injectedDiskFault != nil {
		b.injectedDiskFault.Took()
	} else {
		b.cluster.faultCounts[kind]++
	}
}
