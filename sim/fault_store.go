package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/internal/excuse"
	"barnabas/sim/internal/rng"
	"barnabas/sim/kernel"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/simstore"
)

// The object store holds the only copy of evicted records. So its faults affect requests, and never
// an object at rest (rule O3). They need no budget: a replica that waits for the store is outside
// the ISR, on which the budgets of disk faults depend.

const storeURLConfig = "remote.log.storage.url"

// storeClient returns the object store of a broker's process on the node.
func (s *simulation) storeClient(node *kernel.Node, id int32) env.Store {
	if !s.HasStore {
		s.observeStore()
	}
	return s.storeAt(s.broker(id).RunningConfig.String(storeURLConfig)).Client(node, id)
}

// storeAt returns the object store with the URL.
func (s *simulation) storeAt(url string) *simstore.Store {
	if usual := s.Plan.Value(storeURLConfig); usual == "" || url == usual {
		return s.world.Store
	}
	if s.otherStores[url] == nil {
		s.otherStores[url] = simstore.New(s.kernel)
	}
	return s.otherStores[url]
}

// observeStore connects the run's object store to the checkers and to the table of causes.
func (s *simulation) observeStore() {
	store, c := s.world.Store, s.checks
	s.HasStore = true
	store.OnSend, store.OnFault, store.OnFaultReceived = c.Tiering.OnSend, s.onStoreFault, s.onStoreFaultReceived
	store.OnPut = func(r *simstore.Request, content []byte) {
		c.Tiering.OnPut(r, content)
		s.sampleStore()
	}
	store.OnDelete = func(r *simstore.Request) {
		c.Tiering.OnDelete(r)
		c.Copies.OnDelete(r)
		s.sampleStore()
	}
	// With short pages, a slow store would not list a partition within any deadline.
	if !s.IsScenario && s.Plan.EnvLimits().Of(env.LimitListPage) == env.LimitListPage.Default() {
		store.Latency = time.Millisecond << s.kernel.Random.Below(6, rng.StreamStoreLatency)
	}
}

// injectTieringFault injects plan.Store or plan.Tier, if the brokers have an object store.
func (s *simulation) injectTieringFault(f *plan.Fault) {
	switch {
	case !s.HasStore:
	case f.Kind == plan.Tier:
		s.traceFault("", fmt.Sprintf("tiering change of topic %s: %s", f.Topic, f.How))
		s.helperClient(tieringAdminID, 13).ChangeTiering(f.Topic, f.How, instant(s.Plan.Virtual))
	default:
		who := "all brokers"
		if f.Broker != 0 {
			who = fmt.Sprintf("broker %d", f.Broker)
		}
		s.traceFault("", fmt.Sprintf("the object store has the fault %s for %v, in one of %d requests of %s", f.How, f.For, f.Number, who))
		s.world.Store.Inject(simstore.Rule{
			Effect: f.StoreEffect(), Broker: f.Broker, Until: s.kernel.Now().Add(f.For + 1), OneIn: f.Number, Delay: f.Delay,
		})
	}
}

// onStoreFault counts a fault that has affected a request, and records its cause.
func (s *simulation) onStoreFault(r *simstore.Request, until task.Instant) {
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
		s.countFault("StoreListing")
		return
	}
	s.countFault(kind)
	if s.IsScenario { // its model has its own deadlines
		return
	}
	s.broker(r.Broker).recordCause(cause, until)
	if r.Effect == simstore.Late {
		s.broker(r.Broker).recordCause(excuse.LateWrite, until.Add(r.Delay))
	}
}

// onStoreFaultReceived extends the cause to when the broker sees the failure, and begins to back off.
func (s *simulation) onStoreFaultReceived(r *simstore.Request) {
	if !s.IsScenario && r.Effect != simstore.Slow && r.Effect != simstore.Hold && r.Effect != simstore.ShortPage {
		s.broker(r.Broker).recordCause(excuse.StoreError, s.kernel.Now())
	}
}

// disablesTiering reports whether the plan may delete the remote records of the topic.
func disablesTiering(p *plan.Plan, topic string) bool {
	return slices.ContainsFunc(p.Faults, func(f plan.Fault) bool {
		return f.Kind == plan.Tier && f.How == plan.TierDisable && f.Topic == topic
	})
}

// mayExpire reports whether retention or disabled tiering may delete records of one of the plan's
// topics.
func (s *simulation) mayExpire(topic string) bool {
	return s.retention != ledger.Forever || disablesTiering(s.Plan, topic)
}

// lastLateWrite returns when the last PUT or DELETE that a fault has delayed takes effect.
func (s *simulation) lastLateWrite() (last task.Instant) {
	for _, b := range s.brokers {
		last = max(last, s.causes.Until(excuse.LateWrite|excuse.SlowStore, b.Place()))
	}
	return last
}
