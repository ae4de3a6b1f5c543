package machine

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/simstore"
)

// StoreURLConfig is the config that selects a node's object store.
const StoreURLConfig = "remote.log.storage.url"

// StoreClient returns the object store of a broker's process on the node.
func (c *Cluster) StoreClient(node *kernel.Node, id int32) env.Store {
	if !c.HasStore {
		c.openStore()
	}
	return c.StoreAt(c.Broker(id).RunningConfig.String(StoreURLConfig)).Client(node, id)
}

// StoreAt returns the object store with the URL.
func (c *Cluster) StoreAt(url string) *simstore.Store {
	if usual := c.Plan.Value(StoreURLConfig); usual == "" || url == usual {
		return c.World.Store
	}
	if c.otherStores[url] == nil {
		c.otherStores[url] = simstore.New(c.Kernel)
		c.OtherStoreOpened(c.otherStores[url])
	}
	return c.otherStores[url]
}

// openStore connects the run's object store to the table of causes.
func (c *Cluster) openStore() {
	store := c.World.Store
	c.HasStore = true
	store.OnFault, store.OnFaultReceived = c.onStoreFault, c.onStoreFaultReceived
	// With short pages, a slow store would not list a partition within any deadline.
	if !c.IsScenario && c.Plan.Knobs().Of(simhook.KnobListPage) == simhook.KnobListPage.Default() {
		store.Latency = time.Millisecond << c.Kernel.Random.Below(6, rng.StreamStoreLatency)
	}
	c.StoreOpened()
}

// onStoreFault counts a fault that has affected a request, and records its cause.
func (c *Cluster) onStoreFault(r *simstore.Request, until task.Instant) {
	kind, cause := "StoreDown", excuse.StoreError
	switch r.Effect {
	case simstore.Slow, simstore.Hold:
		kind, cause = "StoreSlow", excuse.SlowStore
	case simstore.FailAfter, simstore.Late:
		kind = "StoreLate"
	case simstore.ShortRead, simstore.FlipBit, simstore.WrongRange, simstore.WrongObject:
		kind = "StoreCorrupt"
	case simstore.Stale, simstore.Incomplete:
		kind = "StoreListing"
	case simstore.ShortPage: // within the contract, so it excuses nothing
		c.CountFault("StoreListing")
		return
	}
	c.CountFault(kind)
	if c.IsScenario { // its model has its own deadlines
		return
	}
	c.Broker(r.Broker).RecordCause(cause, until)
	if r.Effect == simstore.Late {
		c.Broker(r.Broker).RecordCause(excuse.LateWrite, until.Add(r.Delay))
	}
}

// onStoreFaultReceived extends the cause to when the broker sees the failure, and begins to back off.
func (c *Cluster) onStoreFaultReceived(r *simstore.Request) {
	if !c.IsScenario && r.Effect != simstore.Slow && r.Effect != simstore.Hold && r.Effect != simstore.ShortPage {
		c.Broker(r.Broker).RecordCause(excuse.StoreError, c.Now())
	}
}

// LastLateWrite returns when the last PUT or DELETE that a fault has delayed takes effect.
func (c *Cluster) LastLateWrite() (last task.Instant) {
	for _, b := range c.Brokers {
		last = max(last, c.Causes.Until(excuse.LateWrite|excuse.SlowStore, b.Place()))
	}
	return last
}
