package clustertest

import (
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/net/fault"
	"barnabas/sim/simdisk"
)

// trouble is something that goes wrong for a while. Its functions are called between two steps of the world.
type trouble struct {
	name  string // the method that does the same, or the words of Fail
	begin func(b *Broker)
	end   func(b *Broker)
}

// planned is a trouble that the seed has drawn.
type planned struct {
	trouble
	broker *Broker
	lasts  time.Duration
}

// troubles are what Trouble draws from, the likelier ones more than once.
func troubles() []trouble {
	kill := trouble{"Kill", func(b *Broker) { b.crash(false) }, (*Broker).comeBack}
	all := []trouble{
		kill,
		kill,
		{"PowerCut", func(b *Broker) { b.crash(true) }, (*Broker).comeBack},
		{"Stop", func(b *Broker) { b.stop() }, (*Broker).comeBack},
		{"CutOff", func(b *Broker) { b.split(true) }, func(b *Broker) { b.split(false) }},
		{"CutOffClients", func(b *Broker) { b.cluster.splitClients(true) }, func(b *Broker) { b.cluster.splitClients(false) }},
		{"Pause", (*Broker).pause, (*Broker).resume},
		{"SlowDisk", func(b *Broker) { b.slowDisk(50 * time.Millisecond) }, (*Broker).mend},
		{"FillDisk", func(b *Broker) { b.host.Disk.Fill(task.Never, 0) }, (*Broker).mend},
		{"FailDisk", (*Broker).failDisk, (*Broker).mend},
	}
	for _, words := range lostAnswers {
		all = append(all, trouble{words, func(b *Broker) { b.cluster.lose(words) }, func(*Broker) {}})
	}
	return all
}

// lostAnswers are what a client may never hear, though it is done.
var lostAnswers = []string{
	"Produce lose=answer times=2", "OffsetCommit lose=answer times=1", "SyncGroup lose=answer times=1", "EndTxn lose=answer times=1",
}

// recovery is how long replicas take to be in sync again, or a little more.
const recovery = 6 * time.Second

// longest is beyond the 45 seconds after which most consumer groups take a member for dead.
const longest = time.Minute

const streamTrouble env.Stream = env.StreamSimulator + 400

// Trouble has one thing after the other go wrong for so long, as the seed draws it: a broker is killed, stopped, halted or cut off, or loses
// its power, a disk is slow or full or fails, and answers get lost. Most brokers are well at any time, and each acknowledged record stays. It
// returns when all is mended and the brokers have caught up. Your own code may need some more time.
func (c *Cluster) Trouble(lasts time.Duration) {
	c.t.Helper()
	c.driver.do(func() { c.plan(lasts) })
	time.Sleep(lasts)
	c.await("the brokers do not recover", func() string {
		for _, b := range c.brokers {
			if b.troubled && b.process == nil {
				b.start()
			}
		}
		return c.unsettled()
	})
	c.driver.do(func() {
		tally(c.took, &c.troubles)
		c.troubles.Clear()
		for _, b := range c.brokers {
			b.troubled = false
		}
	})
}

// plan draws all of it before, so that nothing depends on how the brokers fare, or on when the test got here.
func (c *Cluster) plan(lasts time.Duration) {
	c.plans++
	k, all := c.world.Kernel, troubles()
	for at, n := time.Duration(0), uint64(0); at < lasts; n++ {
		draw := func(most time.Duration, what uint64) time.Duration {
			return time.Duration(k.Random.Below(uint64(most), streamTrouble, c.plans, n, what))
		}
		at += draw(min(10*time.Second, lasts/4+1), 0)
		p := planned{
			all[draw(time.Duration(len(all)), 1)], c.brokers[draw(time.Duration(len(c.brokers)), 2)], min(time.Second+draw(longest, 3), lasts-at),
		}
		if p.lasts > 0 {
			k.At(k.Now().Add(at), func() { c.befall(p) })
		}
		at += p.lasts + recovery
	}
}

// befall has something go wrong with a broker, unless others are not in sync yet, or the test has taken it out itself.
func (c *Cluster) befall(p planned) {
	b := p.broker
	if !b.isInReach() || c.unsettled() != "" {
		return
	}
	b.troubled = true
	switch lasts := p.lasts.Round(time.Millisecond); {
	case p.name == "CutOffClients":
		c.log("all clients meet CutOffClients for %v", lasts)
	case strings.Contains(p.name, " "):
		c.log("all brokers meet %s", p.name)
	default:
		b.log("meets %s for %v", p.name, lasts)
	}
	switch p.name {
	case "Kill", "PowerCut", "Stop", "Pause":
		c.took[p.name]++ // the others count when something meets them
	}
	p.begin(b)
	c.world.Kernel.At(b.now().Add(p.lasts), func() { p.end(b) })
}

// comeBack starts the broker again, once it has ended.
func (b *Broker) comeBack() {
	switch {
	case b.stopping != nil:
		b.stopping.again = true
	case b.process == nil:
		b.start()
	}
}

func (b *Broker) failDisk() {
	b.host.Disk.Inject(simdisk.Rule{Effect: simdisk.FailBefore, Fault: "FailDisk"})
}

// mend gives the broker a good disk. One that has given up starts again.
func (b *Broker) mend() {
	b.host.Disk.EndFaults()
	b.cause = nil
	b.comeBack()
}

func (c *Cluster) lose(words string) {
	rule, err := fault.Parse(words)
	if err != nil {
		panic(err)
	}
	c.troubles.Add(rule)
}
