package clustertest

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/net/fault"
	"barnabas/sim/internal/report/traffic"
	"barnabas/sim/simworld"
)

// Cluster is a cluster of simulated brokers. Its methods fail the test on error, so they must be
// called from the test's goroutine. Dial, Addresses and Logf may be called from any goroutine.
type Cluster struct {
	t        reporter
	pace     *pace
	world    *simworld.World
	driver   *driver
	watchdog *watchdog // nil in real time
	dials    atomic.Uint64
	brokers  []*Broker
	configs  []config.Pair // the configs common to all brokers
	hasEnded bool          // the test function has returned
	closing  sync.Once

	logsBrokers bool   // the brokers' log lines go to the test's log
	violation   string // the message of the first assertion that failed
	cause       string // of that violation, if it is known

	instances   []*Instance
	testHost    *clientHost                // of the clients that use Dial
	checkHost   *clientHost                // of the assertions, which no fault affects; nil until the first one
	hosts       []*clientHost              // testHost, and the host of each process
	drainHost   atomic.Pointer[clientHost] // of killed processes after the test; see startDraining
	hostsByNode map[int]*clientHost
	hostsByName map[string]*clientHost

	clientsPartitioned bool      // the test's clients are partitioned from all brokers
	partitionCounted   bool      // the clients' network partition has blocked a message
	faults             fault.Set // request faults on all brokers
	faultCounts        map[string]int
	nemesis            nemesis

	history  history
	timeline timeline
	recorder *traffic.Timeline // nil except in real time, and in a rerun for a failure page
}

// reporter is the part of testing.T that a cluster uses.
type reporter interface {
	Helper()
	Errorf(format string, arguments ...any)
	Fatalf(format string, arguments ...any)
	Logf(format string, arguments ...any)
	Failed() bool
	Output() io.Writer
}

// newCluster creates a cluster whose brokers are not running yet. Without a watchdog, it runs in
// real time.
func newCluster(t reporter, l *watchdog, seed uint64, brokers int, settings []string) *Cluster {
	w := simworld.New(env.NewRandom(seed, 0))
	c := &Cluster{
		t: t, pace: &virtualPace, watchdog: l, world: w, faultCounts: make(map[string]int), history: newHistory(),
		hostsByNode: make(map[int]*clientHost), hostsByName: make(map[string]*clientHost),
	}
	if c.isRealTime() {
		c.pace = &realPace
	}
	c.faults.Target = faultTarget{cluster: c}
	c.nemesis.sent, c.timeline.repeated = requestTimes{}, make(map[string]map[string]int)
	c.nemesis.triggered = make(map[strike]int)
	for id := 1; id <= brokers; id++ {
		c.brokers = append(c.brokers, newBroker(c, id))
	}
	c.testHost = c.newClientHost(testLane, 0)
	c.driver = newDriver(w.Kernel, c.noticeFailure)
	w.Network.OnBlocked = c.onMessageBlocked
	c.observeClients()
	for _, text := range settings {
		name, value, found := strings.Cut(text, "=")
		if !found || name == "" {
			t.Fatalf("clustertest: invalid config %s; use key=value", text)
		}
		c.configs = append(c.configs, config.Pair{Name: strings.TrimSpace(name), Value: value})
	}
	if c.isRealTime() && brokers > maxRealTimeBrokers {
		t.Fatalf("clustertest: too many brokers for real time: got %d, want at most %d", brokers, maxRealTimeBrokers)
	}
	for _, b := range c.brokers {
		settings, err := b.buildConfig()
		if err != nil {
			c.t.Fatalf("clustertest: %v", err)
		}
		b.config = settings
	}
	if c.attachHost(c.testHost); c.isRealTime() {
		c.startRecorder()
	} else {
		l.attach(c.driver)
	}
	return c
}

func (c *Cluster) isRealTime() bool { return c.watchdog == nil }

// start starts all brokers and waits until they accept records.
func (c *Cluster) start() {
	for _, b := range c.brokers {
		b.start()
	}
	go c.driver.run()
	c.await("the cluster did not start", func() string { return c.unreadyReason() })
}

// close ends the simulation. It first lets a virtual minute pass, because many clients keep working
// briefly after Close, and virtual time stops when the test ends.
func (c *Cluster) close() {
	c.closing.Do(func() {
		c.driver.do(c.endTimeline)
		c.endInstances()
		if !c.isRealTime() {
			time.Sleep(time.Minute)
		}
		c.driver.stop()
		c.testHost.closeListeners()
		c.world.Kernel.End()
	})
}

// Addresses returns the HOST:PORT of each broker, for use as bootstrap servers. In virtual time
// they are reachable only through Dial.
func (c *Cluster) Addresses() []string { return slices.Clone(c.testHost.addresses) }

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

// after runs f between simulation steps once the delay has passed. The driver must be the caller.
func (c *Cluster) after(delay time.Duration, f func()) {
	c.world.Kernel.At(c.world.Kernel.Now().Add(delay), f)
}
