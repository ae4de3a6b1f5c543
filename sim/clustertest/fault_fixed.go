package clustertest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// AnyInstance, as the Instance of a Fault, selects the first instance that reaches the fault's Before
// or After. A request fault then applies to all instances.
const AnyInstance = "*"

// InjectFaults is RandomFaults with the given faults, whose Round is ignored. It returns as soon as
// all of them have taken effect and are healed. Those that still wait for a request after the limit
// are dropped. PauseAndEvict and DelayAndKill may end after the limit.
func (c *Cluster) InjectFaults(limit time.Duration, faults ...Fault) {
	c.t.Helper()
	var planned []plannedFault
	var earliestEnd time.Duration
	for at, f := range faults {
		p, err := c.planFault(f, limit)
		err = cmp.Or(f.Validate(), err)
		if err != nil {
			c.t.Fatalf("clustertest: InjectFaults: faults[%d]: %v", at, err)
		}
		planned, earliestEnd = append(planned, p), max(earliestEnd, f.At)
		if !f.isRule() && !f.isWatched() {
			earliestEnd = max(earliestEnd, f.At+f.For)
		}
	}
	c.beginRound(limit, func() []plannedFault { return planned })
	const pollInterval = 50 * time.Millisecond
	for start, isWaiting := time.Now(), true; isWaiting; {
		time.Sleep(pollInterval)
		isEarly, isLate := time.Since(start) <= earliestEnd, time.Since(start) >= limit
		isWaiting = false // if the cluster has been closed
		c.driver.do(func() { isWaiting = len(c.nemesis.watched) > 0 || !isLate && (isEarly || c.hasWaitingFaults()) })
	}
	c.endRound()
}

func (c *Cluster) hasWaitingFaults() bool {
	canFire := func(r *activeRule) bool {
		return !slices.Contains(strings.Fields(r.Action), fmt.Sprint("times=", r.set.List()[0].Happened))
	}
	return len(c.nemesis.unassigned) > 0 || slices.ContainsFunc(c.nemesis.rules, canFire) ||
		slices.ContainsFunc(c.instances, func(i *Instance) bool { return len(i.triggers.faults) > 0 })
}

// isForAnyInstance gives precedence to an instance whose name is AnyInstance.
func (c *Cluster) isForAnyInstance(f Fault) bool {
	return f.Instance == AnyInstance && c.findInstance(AnyInstance) == nil
}

// assignFault gives an instance the first fault for AnyInstance that waits for this window.
func (c *Cluster) assignFault(i *Instance, w window, topics []string) {
	n := &c.nemesis
	if at := slices.IndexFunc(n.unassigned, func(f plannedFault) bool { return f.waitsFor(w, topics) }); at >= 0 {
		f := n.unassigned[at]
		f.Instance = i.name
		n.unassigned, i.triggers.faults = slices.Delete(n.unassigned, at, at+1), slices.Insert(i.triggers.faults, 0, f)
	}
}
