package clustertest

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/net/fault"
)

// FaultKind selects faults for RandomFaults.
type FaultKind int

const (
	// BrokerFaults hit one broker at a time. It is killed, stopped, paused or partitioned, loses
	// power, or has a slow, full or failing disk. Sometimes all clients are partitioned instead.
	BrokerFaults FaultKind = iota + 1
	// InstanceFaults hit each instance independently. It is killed, stopped, paused or partitioned,
	// and sometimes replaced meanwhile. Such a zombie is killed 15 seconds after its fault ends. In
	// real time, these faults strike right before or after a write or commit of the instance, and it
	// is also evicted from its groups.
	InstanceFaults
	// RequestFaults are retriable errors and lost responses, for request types that the target has
	// sent. The targets are the instances or, if there are none, the clients that use Dial.
	RequestFaults
	// RejectedSends fail a Produce request with INVALID_RECORD, which no client retries. The targets
	// are those of RequestFaults. They are injected only if they are selected.
	RejectedSends
)

// nemesis is the state of RandomFaults.
type nemesis struct {
	replay   *Schedule // if set, its faults replace the random ones
	rounds   int       // the number of calls so far
	injected []Fault   // the faults that began
	rules    []*activeRule
	watched  []*watchedFault
	zombies  []*Process   // of the current round
	sent     requestTimes // by the clients that use Dial

	commitInterval time.Duration // see RunOptions

	triggered  map[strike]int
	unassigned []plannedFault // for AnyInstance, until one reaches their window
	unmatched  []Fault        // the faults that ended without an effect
}

// RandomFaults injects random, overlapping faults of the given kinds for the given duration. The
// default is all kinds but RejectedSends. A majority of the brokers stays healthy, and no
// acknowledged record is lost. RandomFaults returns when all faults are healed and the brokers have
// caught up. Your own code may need more time; see AssertNoLag.
func (c *Cluster) RandomFaults(lasts time.Duration, kinds ...FaultKind) {
	c.t.Helper()
	if lasts < time.Millisecond { // faults last whole milliseconds, so none would be injected
		c.t.Fatalf("clustertest: RandomFaults: the duration must be at least 1ms, got %v", lasts)
	}
	for _, kind := range kinds {
		switch {
		case kind < BrokerFaults || kind > RejectedSends:
			c.t.Fatalf("clustertest: RandomFaults: unknown FaultKind %d", kind)
		case kind == InstanceFaults && len(c.instances) == 0:
			c.t.Fatalf("clustertest: RandomFaults: InstanceFaults needs an instance; call Start first")
		}
	}
	c.runNemesis(lasts, func() []plannedFault { return c.planRandomFaults(lasts, kinds) })
}

// InjectedFaults returns the random or scheduled faults that have begun so far, in that order. It
// omits request faults that have ended without matching a request, and a PauseAndEvict that has
// ended without a takeover.
func (c *Cluster) InjectedFaults() (all []Fault) {
	isUnmatched := func(f Fault) bool { return slices.Contains(c.nemesis.unmatched, f) }
	c.driver.do(func() { all = slices.DeleteFunc(slices.Clone(c.nemesis.injected), isUnmatched) })
	return all
}

// runNemesis injects the faults of one round. They are planned in advance, so that they depend
// neither on the brokers' behavior nor on when the round starts.
func (c *Cluster) runNemesis(lasts time.Duration, plan func() []plannedFault) {
	c.t.Helper()
	c.beginRound(lasts, plan)
	select {
	case <-time.After(lasts):
	case <-c.driver.done:
	}
	c.endRound()
}

func (c *Cluster) beginRound(lasts time.Duration, plan func() []plannedFault) {
	c.t.Helper()
	n := &c.nemesis
	var err error
	c.driver.do(func() {
		var planned []plannedFault
		if n.replay != nil {
			planned, err = c.planReplay(lasts)
		} else {
			planned = plan()
		}
		for _, f := range planned {
			f.Round = n.rounds
			c.after(f.At, func() { c.armFault(f) })
		}
		n.rounds++
	})
	if err != nil {
		c.t.Fatalf("clustertest: %v", err)
	}
}

// endRound returns when all faults are healed.
func (c *Cluster) endRound() {
	c.t.Helper()
	n := &c.nemesis
	c.await("the brokers did not recover", func() string {
		for _, b := range c.brokers {
			if b.hitByNemesis && b.process == nil {
				b.start()
			}
		}
		if c.disarmFaults() {
			return "a fault of an instance has not ended"
		}
		if slices.ContainsFunc(n.zombies, func(p *Process) bool { return !p.host.isKilled() }) {
			return "a zombie is still running"
		}
		return c.unsettledReason()
	})
	c.driver.do(func() {
		for len(n.rules) > 0 {
			c.endRule(n.rules[0])
		}
		n.zombies = nil
		for _, b := range c.brokers {
			b.hitByNemesis = false
		}
	})
}

// beginFault injects a fault, unless its target is down or the cluster has not recovered yet.
func (c *Cluster) beginFault(f plannedFault) {
	i := c.findInstance(f.Instance)
	if f.Action == "" {
		f.Action = c.chooseRule(i, f.key)
	}
	_, hitsProcess := instanceActions[f.Action]
	if c.hasEnded || f.Action == "" || hitsProcess && i != nil && i.current == nil ||
		f.guard != nil && (!f.guard.isReachable() || c.unsettledReason() != "") {
		if c.nemesis.replay != nil {
			c.logEvent(f.lane(), fmt.Sprintf("skips %s, because an earlier fault has not healed", f.Action))
		}
		return
	}
	if f.guard != nil {
		f.guard.hitByNemesis = true
	}
	c.nemesis.injected = append(c.nemesis.injected, f.Fault)
	c.logFault(f.lane(), f.describe())
	switch {
	case f.Broker > 0:
		c.beginBrokerFault(f.Fault)
	case hitsProcess:
		c.beginInstanceFault(f.Fault, i)
	case f.Action == cutOffClients:
		c.setClientsPartitioned(true)
		c.endAfter(f.Fault, func() { c.setClientsPartitioned(false) })
	default:
		c.beginRule(f.Fault, i)
	}
}

// endAfter ends a fault once its duration has passed.
func (c *Cluster) endAfter(f Fault, end func()) {
	c.after(f.For, func() {
		c.recordHealed(f.lane(), "end of "+f.Action)
		end()
	})
}

const (
	cutOffClients     = "CutOffClients"
	cutOffFromBrokers = "CutOffFromBrokers"
)

// brokerActions are the functions that begin and end each fault of a broker.
var brokerActions = map[string]struct{ begin, end func(*Broker) }{
	"Kill":     {func(b *Broker) { b.crash(false) }, (*Broker).restartWhenStopped},
	"PowerCut": {func(b *Broker) { b.crash(true) }, (*Broker).restartWhenStopped},
	"Stop":     {func(b *Broker) { b.stop() }, (*Broker).restartWhenStopped},
	"CutOff":   {func(b *Broker) { b.setPartitioned(true) }, func(b *Broker) { b.setPartitioned(false) }},
	"Pause":    {(*Broker).pause, (*Broker).resume},
	"SlowDisk": {func(b *Broker) { b.slowDisk(50 * time.Millisecond) }, (*Broker).repairDisk},
	"FillDisk": {func(b *Broker) { b.host.Disk.Fill(task.Never, 0) }, (*Broker).repairDisk},
	"FailDisk": {(*Broker).failDisk, (*Broker).repairDisk},

	cutOffFromBrokers: {func(b *Broker) { b.setPeersBlocked(true) }, func(b *Broker) { b.setPeersBlocked(false) }},
}

func (c *Cluster) beginBrokerFault(f Fault) {
	switch f.Action {
	case "Kill", "PowerCut", "Stop", "Pause", cutOffFromBrokers:
		c.faultCounts[f.Action]++ // the others are counted when they affect something
	}
	b, action := c.brokers[f.Broker-1], brokerActions[f.Action]
	c.history.brokerFaults = append(c.history.brokerFaults, faultStep{f, c.elapsed()})
	if f.Delay > 0 {
		b.slowDisk(max(f.Delay, b.host.Disk.Profile().Sync))
	} else {
		action.begin(b)
	}
	c.endAfter(f, func() { action.end(b) })
}

// instanceActions are the functions that begin and end each fault of an instance.
var instanceActions = map[string]struct {
	method     string // the equivalent method, which is the fault's key in Cluster.Faults
	begin, end func(*Instance)
	replaces   bool
}{
	"Kill":             {"Kill", (*Instance).kill, (*Instance).start, false},
	"Stop":             {"Stop", (*Instance).stop, (*Instance).startAfterStop, false},
	"Pause":            {"Pause", (*Instance).pause, (*Instance).resume, false},
	"CutOff":           {"CutOff", (*Instance).cutOff, (*Instance).reconnect, false},
	"PauseAndReplace":  {"Pause", (*Instance).pause, (*Instance).resume, true},
	"CutOffAndReplace": {"CutOff", (*Instance).cutOff, (*Instance).reconnect, true},
	"Evict":            {"Evict", (*Instance).evict, func(*Instance) {}, false},

	// watchFault ends these.
	pauseAndEvict: {"Pause", (*Instance).pauseAndEvict, nil, false},
	delayAndKill:  {"Delay", func(*Instance) {}, nil, false},
}

func (c *Cluster) beginInstanceFault(f Fault, i *Instance) {
	action, p := instanceActions[f.Action], i.current
	i.countFault(action.method)
	p.host.history.faults = append(p.host.history.faults, faultStep{f, c.elapsed()})
	action.begin(i)
	if f.isWatched() {
		c.watchFault(f, p)
		return
	}
	c.after(f.For, func() { action.end(i) })
	if action.replaces {
		i.countFault("Replace")
		i.replace()
		c.expireSessions(p.host)
		c.nemesis.zombies = append(c.nemesis.zombies, p)
		c.after(f.For+c.pace.zombie, func() { p.killBecause("it was replaced") })
	}
}

// startAfterStop starts the instance. A process that is still shutting down is killed first.
func (i *Instance) startAfterStop() {
	if p := i.current; p != nil && p.isStopping {
		p.killBecause("it did not shut down in time")
	}
	i.start()
}

func (c *Cluster) beginRule(f Fault, i *Instance) {
	parsed, err := fault.Parse(f.Action)
	if err != nil {
		panic(err) // Replay has validated its rules
	}
	r := &activeRule{Fault: f, instance: i}
	r.set.Add(parsed)
	c.nemesis.rules = append(c.nemesis.rules, r)
	if f.For > 0 {
		c.after(f.For, func() { c.endRule(r) })
	}
}

// endRule deactivates a request fault, and says so if it had no effect.
func (c *Cluster) endRule(r *activeRule) {
	if at := slices.Index(c.nemesis.rules, r); at >= 0 {
		c.nemesis.rules = slices.Delete(c.nemesis.rules, at, at+1)
		addFaultCounts(c.faultCounts, &r.set)
		if r.set.List()[0].Happened == 0 {
			c.nemesis.unmatched = append(c.nemesis.unmatched, r.Fault)
			c.timeline.collapse(r.lane(), faultPrefix+r.describe())
			c.logEvent(r.lane(), fmt.Sprintf("end of %s, which matched no request", r.Action))
		}
	}
}
