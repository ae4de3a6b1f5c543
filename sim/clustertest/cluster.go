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

// Cluster is a cluster of simulated brokers. Its methods fail the test on error, so they must be
// called from the test's goroutine. Dial and Addresses may be called from any goroutine.
type Cluster struct {
	t             testing.TB
	world         *simworld.World
	driver        *driver
	watchdog      *watchdog
	clientNetwork env.Network // the network of the test's clients
	dials         atomic.Uint64
	brokers       []*Broker
	configs       []config.Pair   // the configs common to all brokers
	recorder      *story.Recorder // nil unless a failure page is wanted

	clientsPartitioned bool      // the test's clients are partitioned from all brokers
	partitionCounted   bool      // the clients' network partition has blocked a message
	faults             fault.Set // request faults on all brokers
	nemesisRuns        uint64    // the number of calls to Trouble
	nemesisFaults      fault.Set // request faults that Trouble injected
	faultCounts        map[string]int
}

// newCluster creates a cluster whose brokers are not running yet.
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
			t.Fatalf("clustertest: invalid config %s; use key=value", text)
		}
		c.configs = append(c.configs, config.Pair{Name: strings.TrimSpace(name), Value: value})
	}
	return c
}

// start starts all brokers and waits until they accept records.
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
	c.await("the cluster did not start", func() string { return c.unreadyReason() })
}

// close ends the simulation. It first lets a virtual minute pass, because many clients keep working
// briefly after Close, and virtual time stops when the test ends.
func (c *Cluster) close() {
	time.Sleep(time.Minute)
	c.driver.stop()
	c.world.Kernel.End()
}

// Addresses returns the HOST:PORT of each broker, for use as bootstrap servers. They are reachable
// only through Dial.
func (c *Cluster) Addresses() (all []string) {
	for _, b := range c.brokers {
		all = append(all, b.Address())
	}
	return all
}

// Brokers returns all brokers.
func (c *Cluster) Brokers() []*Broker { return slices.Clone(c.brokers) }

// Leader returns the leader of a partition. If no reachable broker leads it, as after a fault,
// Leader waits for an election.
func (c *Cluster) Leader(topic string, partition int32) (leader *Broker) {
	c.t.Helper()
	c.await(fmt.Sprintf("no leader for %s-%d", topic, partition), func() (reason string) {
		leader, reason = c.findLeader(topic, partition)
		return reason
	})
	return leader
}

// findLeader returns the leader according to the newest metadata of any reachable broker, or the
// reason why there is none.
func (c *Cluster) findLeader(topic string, partition int32) (leader *Broker, reason string) {
	image := c.newestImage()
	if image == nil {
		return nil, "no broker is reachable"
	}
	t := image.Topics.At(topic)
	if t == nil {
		return nil, "the topic does not exist"
	}
	p := t.Partitions.At(partition)
	if p == nil {
		return nil, fmt.Sprintf("the topic has only %d partitions", t.Partitions.Len())
	}
	for _, b := range c.brokers {
		if b.id == int(p.Leader) && b.isReachable() {
			return b, ""
		}
	}
	return nil, fmt.Sprintf("replicas %d, ISR %d", p.Replicas, p.ISR)
}

// logf writes an event and its virtual time to the test log.
func (c *Cluster) logf(format string, arguments ...any) {
	c.logEvent("", fmt.Sprintf(format, arguments...))
}

// logEvent writes an event to the test log, for the named broker, or for the whole cluster if who
// is "".
func (c *Cluster) logEvent(who, what string) {
	line := fmt.Sprintf("%10v %s", time.Duration(c.world.Kernel.Now()).Round(time.Millisecond), strings.TrimSpace(who+" "+what))
	c.watchdog.recordLine(line)
	_, _ = fmt.Fprintln(c.t.Output(), line)
	c.recordEvent(who, what)
}
