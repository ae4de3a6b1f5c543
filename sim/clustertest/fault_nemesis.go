package clustertest

import (
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/simdisk"
)

// nemesisFault is a temporary fault that Trouble can inject. Its functions run between simulation
// steps.
type nemesisFault struct {
	name  string // the equivalent method, or the rule for Fail
	begin func(b *Broker)
	end   func(b *Broker)
}

// scheduledFault is a nemesisFault with its target and duration.
type scheduledFault struct {
	nemesisFault
	broker   *Broker
	duration time.Duration
}

// nemesisFaults returns the faults that Trouble chooses from. Repeated entries are more likely.
func nemesisFaults() []nemesisFault {
	kill := nemesisFault{"Kill", func(b *Broker) { b.crash(false) }, (*Broker).restartWhenStopped}
	all := []nemesisFault{
		kill,
		kill,
		{"PowerCut", func(b *Broker) { b.crash(true) }, (*Broker).restartWhenStopped},
		{"Stop", func(b *Broker) { b.stop() }, (*Broker).restartWhenStopped},
		{"CutOff", func(b *Broker) { b.setPartitioned(true) }, func(b *Broker) { b.setPartitioned(false) }},
		{"CutOffClients", func(b *Broker) { b.cluster.setClientsPartitioned(true) }, func(b *Broker) { b.cluster.setClientsPartitioned(false) }},
		{"Pause", (*Broker).pause, (*Broker).resume},
		{"SlowDisk", func(b *Broker) { b.slowDisk(50 * time.Millisecond) }, (*Broker).repairDisk},
		{"FillDisk", func(b *Broker) { b.host.Disk.Fill(task.Never, 0) }, (*Broker).repairDisk},
		{"FailDisk", (*Broker).failDisk, (*Broker).repairDisk},
	}
	for _, words := range lostResponseRules {
		all = append(all, nemesisFault{words, func(b *Broker) { b.cluster.dropResponses(words) }, func(*Broker) {}})
	}
	return all
}

// lostResponseRules drop responses to requests that the broker has executed.
var lostResponseRules = []string{
	"Produce lose=answer times=2", "OffsetCommit lose=answer times=1", "SyncGroup lose=answer times=1", "EndTxn lose=answer times=1",
}

// recoveryTime is slightly longer than replicas need to rejoin the ISR.
const recoveryTime = 6 * time.Second

// maxFaultDuration exceeds the default consumer session timeout of 45 seconds.
const maxFaultDuration = time.Minute

const streamNemesis env.Stream = env.StreamSimulator + 400

// Trouble injects random faults, one at a time, for the given duration. A broker is killed,
// stopped, paused or partitioned, or loses power; a disk is slow, full or failing; or responses are
// dropped. A majority of the brokers stays healthy, and no acknowledged record is lost. Trouble
// returns when all faults are healed and the brokers have caught up. Your own code may need more
// time.
func (c *Cluster) Trouble(lasts time.Duration) {
	c.t.Helper()
	c.driver.do(func() { c.scheduleNemesis(lasts) })
	time.Sleep(lasts)
	c.await("the brokers did not recover", func() string {
		for _, b := range c.brokers {
			if b.hitByNemesis && b.process == nil {
				b.start()
			}
		}
		return c.unsettledReason()
	})
	c.driver.do(func() {
		addFaultCounts(c.faultCounts, &c.nemesisFaults)
		c.nemesisFaults.Clear()
		for _, b := range c.brokers {
			b.hitByNemesis = false
		}
	})
}

// scheduleNemesis chooses all faults in advance, so that they depend neither on the brokers'
// behavior nor on when the test calls Trouble.
func (c *Cluster) scheduleNemesis(duration time.Duration) {
	c.nemesisRuns++
	k, all := c.world.Kernel, nemesisFaults()
	for at, n := time.Duration(0), uint64(0); at < duration; n++ {
		choose := func(bound time.Duration, what uint64) time.Duration {
			return time.Duration(k.Random.Below(uint64(bound), streamNemesis, c.nemesisRuns, n, what))
		}
		at += choose(min(10*time.Second, duration/4+1), 0)
		p := scheduledFault{
			all[choose(time.Duration(len(all)), 1)], c.brokers[choose(time.Duration(len(c.brokers)), 2)], min(time.Second+choose(maxFaultDuration, 3), duration-at),
		}
		if p.duration > 0 {
			k.At(k.Now().Add(at), func() { c.beginNemesisFault(p) })
		}
		at += p.duration + recoveryTime
	}
}

// beginNemesisFault injects a fault, unless the cluster has not recovered yet or the test has
// already made the broker unreachable.
func (c *Cluster) beginNemesisFault(p scheduledFault) {
	b := p.broker
	if !b.isReachable() || c.unsettledReason() != "" {
		return
	}
	b.hitByNemesis = true
	switch duration := p.duration.Round(time.Millisecond); {
	case p.name == "CutOffClients":
		c.logf(faultPrefix+"clients partitioned from all brokers for %v", duration)
	case strings.Contains(p.name, " "):
		c.logf(faultPrefix+"%s (all brokers)", p.name)
	default:
		b.logf(faultPrefix+"%s for %v", p.name, duration)
	}
	switch p.name {
	case "Kill", "PowerCut", "Stop", "Pause":
		c.faultCounts[p.name]++ // the others are counted when they affect something
	}
	p.begin(b)
	c.world.Kernel.At(b.now().Add(p.duration), func() { p.end(b) })
}

// restartWhenStopped restarts the broker if it is down, or after a shutdown in progress.
func (b *Broker) restartWhenStopped() {
	switch {
	case b.stopping != nil:
		b.stopping.restart = true
	case b.process == nil:
		b.start()
	}
}

func (b *Broker) failDisk() {
	b.host.Disk.Inject(simdisk.Rule{Effect: simdisk.FailBefore, Fault: "FailDisk"})
}

// repairDisk ends the disk's faults, and restarts the broker if it has exited.
func (b *Broker) repairDisk() {
	b.host.Disk.EndFaults()
	b.injectedDiskFault = nil
	b.restartWhenStopped()
}

func (c *Cluster) dropResponses(words string) {
	rule, err := fault.Parse(words)
	if err != nil {
		panic(err)
	}
	c.nemesisFaults.Add(rule)
}
