package tiered

// The tools of an operator, for the scenarios that run the procedures of docs/TIERED.md.

import (
	"regexp"
	"slices"

	"barnabas/core/restore"
	"barnabas/core/simhook"
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

const urlConfig = "remote.log.storage.url"

// injectStoreFaults makes some requests to the store fail, in half of the runs.
func (h *harness) injectStoreFaults() {
	if h.isStoreUnreliable = true; h.OneIn(2) {
		return
	}
	effects := scenario.Some(h, []simstore.Effect{simstore.Down, simstore.FailAfter, simstore.FlipBit, simstore.ShortPage})
	h.Step("some requests to the store have the effects %d", effects)
	for _, effect := range effects {
		h.store.Inject(simstore.Rule{Effect: effect, OneIn: 16})
	}
}

// disturb writes records, and may restart a node or move a leader, between two steps of a procedure.
func (h *harness) disturb(partitions ...*partition) {
	for _, p := range partitions {
		h.writeSegments(p, h.Below(3))
	}
	h.runOneOf(
		func() {},
		func() { h.Sleep(settleTime) },
		func() { h.changeLeader(scenario.Pick(h, partitions...)) },
		func() { h.Calm(); h.DiscardState(scenario.Pick(h, h.Nodes()...)) },
	)
}

// stopBrokers ends the processes of all brokers, and waits for their last requests to the store.
func (h *harness) stopBrokers() {
	for _, id := range h.Brokers() {
		h.End(id)
	}
	h.Sleep(settleTime)
}

func (h *harness) startBrokers() {
	h.Start(h.Brokers()...)
	h.Calm()
}

// stallReason returns why the broker does not tier the partition, as topic describe shows it, or "".
func (h *harness) stallReason(broker int32, p *partition) string {
	process := h.Process(broker)
	if replica := process.Replicas().Find(p.topicID, p.index); replica != nil {
		if status, _ := process.Tier().Status(replica); status.Err != nil {
			return status.Err.Error()
		}
	}
	return ""
}

// missingWriterAdvice matches the advice for a lost store, and the name in it.
var missingWriterAdvice = regexp.MustCompile(`the object store lacks (\S+), .* create that object empty`)

// createAdvisedWriters creates the writer objects that the partition's replicas ask for.
func (h *harness) createAdvisedWriters(p *partition) {
	for _, id := range h.servingReplicas(p) {
		if advice := missingWriterAdvice.FindStringSubmatch(h.stallReason(id, p)); advice != nil {
			h.Step("create %s, as broker %d advises", advice[1], id)
			h.store.Write(advice[1], nil)
		}
	}
}

// copyObjects copies the named objects, unless the destination has them.
func copyObjects(from, to *simstore.Store, names []string) {
	for _, name := range names {
		if _, exists := to.Read(name); !exists {
			content, _ := from.Read(name)
			to.Write(name, content)
		}
	}
}

func removeObjects(store *simstore.Store, names []string) {
	for _, name := range names {
		store.Remove(name)
	}
}

// namesSince returns the names in the store that are not among the earlier ones.
func namesSince(store *simstore.Store, earlier []string) []string {
	return slices.DeleteFunc(store.Names(""), func(name string) bool { return slices.Contains(earlier, name) })
}

// checkRestorable checks that barnabas restore --dry-run finds the partition's evicted records. The
// store must be reliable.
func (h *harness) checkRestorable(p *partition) {
	h.Step("barnabas restore --dry-run")
	evictedEnd := h.localStart(p)
	e := h.Env()
	e.Knobs = simhook.Knobs{} // the check lists the store in pages of the default size
	plan, err := restore.Read(h.Task(), e, h.Process(h.leader(p)).Directory().Identity.ClusterID)
	if err != nil {
		h.Wrong("barnabas restore has failed: %v", err)
	}
	var start, end int64
	for _, topic := range plan.Topics {
		if topic.ID == p.topicID {
			start, end = int64(topic.Partitions[p.index].Start), int64(topic.Partitions[p.index].End)
		}
	}
	if p.start < evictedEnd && (start > p.start || end < evictedEnd) {
		h.Wrong("barnabas restore leaves out evicted records of %v: got offsets [%d, %d), want [%d, %d)", p, start, end, p.start, evictedEnd)
	}
}
