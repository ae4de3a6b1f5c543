package console

import (
	"log"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

// console holds the samples of one cluster and their history.
type console struct {
	options  Options
	brokers  *brokerClients
	interval time.Duration // the shortest time between samples; 0 in tests, to disable caching

	topology     cache[topology]
	quorum       cache[quorum]
	disks        cache[disks]
	storage      cache[storageHealth]
	conditions   cache[brokerConditions]
	throughput   cache[throughput]
	groups       cache[groupList]
	lags         cache[groupLags]
	transactions cache[openTransactions]
	clients      cache[clientTables]
	topicDetails keyedCache[topicDetail]
	groupDetails keyedCache[groupLags]
	timestamps   timestampCache

	events       timeline
	rateHistory  history // by topic, and "" for the cluster
	bytesHistory history // by topic
	lagHistory   history // by group
	delayHistory history // by group: the lag in seconds

	loggingBrokers sync.Map // the IDs of the brokers whose log the console receives

	limits        memoryLimits
	largeRequests chan struct{} // a semaphore; see admit

	browsing  sync.Mutex // held while records are read, to bound memory
	watching  sync.Once
	lastVisit atomic.Int64 // Unix milliseconds
}

func newConsole(o Options) *console {
	c := &console{options: o, brokers: newBrokerClients(o.Cluster), interval: time.Second}
	c.limits = newMemoryLimits(o.MemoryBudget)
	c.largeRequests = make(chan struct{}, c.limits.largeRequests)
	c.topology.load, c.quorum.load, c.disks.load = c.loadTopology, c.loadQuorum, c.loadDisks
	c.throughput.load, c.groups.load, c.lags.load = c.loadThroughput, c.loadGroups, c.loadAllLags
	c.transactions.load, c.topicDetails.load, c.groupDetails.load = c.loadTransactions, c.loadTopic, c.loadGroup
	c.storage.load, c.conditions.load, c.clients.load = c.loadStorageHealth, c.loadConditions, c.loadClients
	if o.Faults != nil {
		o.Faults.Observe(func(began time.Time, fault string) { c.events.add(began, kindFault, levelError, fault) })
	}
	return c
}

// pace returns the lifetime of a sample with this many items, such that no more than perInterval
// of them are requested in each interval.
func (c *console) pace(items, perInterval int) time.Duration {
	return max(c.interval, c.interval*time.Duration(items)/time.Duration(perInterval))
}

const (
	// idleAfter is how long after the last API request the console has no visitor.
	idleAfter = 30 * time.Second
	// idleSlowdown stretches the time between samples while there is no visitor.
	idleSlowdown = 5
	// unviewedSlowdown does so for the throughput and lag while no view shows them, which gives a
	// chart some history when it is opened.
	unviewedSlowdown = 10
)

func (c *console) recordVisit() {
	c.lastVisit.Store(time.Now().UnixMilli())
	c.startWatching()
}

// startWatching keeps sampling for the events and the history, whichever view is open.
func (c *console) startWatching() {
	if c.interval > 0 {
		c.watching.Do(func() { go c.watch() })
	}
}

func (c *console) watch() {
	for {
		wait := c.sampleEvents().refresh
		if time.Since(time.UnixMilli(c.lastVisit.Load())) > idleAfter {
			wait *= idleSlowdown
		}
		select {
		case <-time.After(wait):
		case <-c.brokers.ctx.Done():
			return
		}
		if c.throughput.isOlderThan(unviewedSlowdown) {
			c.throughput.get()
		}
		if c.lags.isOlderThan(unviewedSlowdown) {
			c.lags.get()
		}
	}
}

// sampleEvents refreshes the expired samples whose changes are events.
func (c *console) sampleEvents() *topology {
	t := c.topology.get()
	concurrently(func() { c.quorum.get() }, func() { c.groups.get() }, func() { c.storage.get() })
	return t
}

func concurrently(all ...func()) {
	var running sync.WaitGroup
	for _, f := range all {
		running.Go(func() { contain(f) })
	}
	running.Wait()
}

// contain logs a panic of f, as net/http does for a handler. The console may share its process with
// brokers, which its bugs must not stop.
func contain(f func()) {
	defer func() {
		if cause := recover(); cause != nil {
			log.Printf("console: internal error: %v\n%s", cause, debug.Stack())
		}
	}()
	f()
}
