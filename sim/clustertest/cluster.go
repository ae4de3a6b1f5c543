package clustertest

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/net/fault"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
	"barnabas/sim/story"
)

// Cluster is some simulated brokers. Its methods fail the test if they can't do what they say, so they are called from the goroutine of the
// test. Dial and Addresses may be called from any.
type Cluster struct {
	t             testing.TB
	world         *simworld.World
	driver        *driver
	watchdog      *watchdog
	clientNetwork env.Network // as the test's code sees it
	dials         atomic.Uint64
	brokers       []*Broker
	configs       []config.Pair   // settings of all brokers
	recorder      *story.Recorder // nil: nobody asks for it

	clientsPartitioned bool      // the test's code is, from all brokers
	partitionCounted   bool      // something was held back since
	faults             fault.Set // of requests, at all brokers
	nemesisRuns        uint64    // how often Trouble was called
	nemesisFaults      fault.Set // those of them that Trouble draws
	faultCounts        map[string]int
}

// newCluster makes a cluster whose brokers do not run yet.
func newCluster(t testing.TB, l *watchdog, seed uint64, brokers int, settings []string) *Cluster {
	w := simworld.New(env.NewRandom(seed, 0))
	c := &Cluster{t: t, watchdog: l, world: w, faultCounts: make(map[string]int)}
	c.faults.World = faultTarget{cluster: c}
	for id := 1; id <= brokers; id++ {
		c.brokers = append(c.brokers, newBroker(c, id))
	}
	own := w.Add(simdisk.Plain(simdisk.Ordered))
	c.clientNetwork = own.Start().Network
	c.driver = newDriver(own.Node)
	l.attach(c.driver)
	w.Network.OnBlocked = c.onMessageBlocked
	if isSingleSeedRun() {
		c.startRecorder()
	}
	for _, text := range settings {
		name, value, found := strings.Cut(text, "=")
		if !found || name == "" {
			t.Fatalf("clustertest: %s is no setting; write key=value", text)
		}
		c.configs = append(c.configs, config.Pair{Name: strings.TrimSpace(name), Value: value})
	}
	return c
}

// start starts all brokers, and returns when they take records.
func (c *Cluster) start() {
	for _, b := range c.brokers {
		settings, err := b.buildConfig()
		if err != nil {
			c.t.Fatalf("clustertest: %v", err)
		}
		b.config = settings
		b.start()
	}
	go c.driver.run()
	c.await("the cluster does not start", func() string { return c.unreadyReason() })
}

// close ends the world. The test's own code gets a virtual minute before: many clients go on for a moment after they were closed, and time
// stands still when a test has ended.
func (c *Cluster) close() {
	time.Sleep(time.Minute)
	c.driver.stop()
	c.world.Kernel.End()
}

// Addresses returns the HOST:PORT of each broker, the bootstrap servers of clients. Only Dial reaches them.
func (c *Cluster) Addresses() (all []string) {
	for _, b := range c.brokers {
		all = append(all, b.Address())
	}
	return all
}

// Brokers returns all brokers.
func (c *Cluster) Brokers() []*Broker { return slices.Clone(c.brokers) }

// Leader returns the broker that leads a partition. While none does that clients can reach, it waits: after a fault another one is elected.
func (c *Cluster) Leader(topic string, partition int32) (leader *Broker) {
	c.t.Helper()
	c.await(fmt.Sprintf("nobody leads %s-%d", topic, partition), func() (reason string) {
		leader, reason = c.findLeader(topic, partition)
		return reason
	})
	return leader
}

// findLeader returns who leads according to the newest metadata that a broker in reach has, or says why nobody does.
func (c *Cluster) findLeader(topic string, partition int32) (leader *Broker, reason string) {
	image := c.newestImage()
	if image == nil {
		return nil, "no broker can be reached"
	}
	t := image.Topics.At(topic)
	if t == nil {
		return nil, "there is no such topic"
	}
	p := t.Partitions.At(partition)
	if p == nil {
		return nil, fmt.Sprintf("the topic has %d partitions", t.Partitions.Len())
	}
	for _, b := range c.brokers {
		if b.id == int(p.Leader) && b.isReachable() {
			return b, ""
		}
	}
	return nil, fmt.Sprintf("its replicas are at brokers %d, of which %d are in sync", p.Replicas, p.ISR)
}

// logf writes what happened, and when, into the log of the test.
func (c *Cluster) logf(format string, arguments ...any) {
	c.logEvent("", fmt.Sprintf(format, arguments...))
}

// logEvent does that for a broker, or with "" for all.
func (c *Cluster) logEvent(who, what string) {
	line := fmt.Sprintf("%10v %s", time.Duration(c.world.Kernel.Now()).Round(time.Millisecond), strings.TrimSpace(who+" "+what))
	c.watchdog.recordLine(line)
	_, _ = fmt.Fprintln(c.t.Output(), line)
	c.recordEvent(who, what)
}
