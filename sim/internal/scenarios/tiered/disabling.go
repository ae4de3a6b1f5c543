package tiered

import (
	"barnabas/sim/scenario"
	"barnabas/sim/simstore"
)

// playDisabling turns tiering off while one replica needs objects for records that the leader has on
// disk, and on again while the objects are being deleted (rules R4, R11).
func playDisabling(r *scenario.Run) {
	h := newHarness(r)
	ids := scenario.Shuffled(h, h.Brokers())
	newcomer := ids[2]
	p := h.createTopicOn("disabled", [][]int32{ids[:2]}, deleteOnDisableConfig, "true")[0]
	h.writeSegments(p, 2)
	h.awaitEvicted(p)
	h.setConfig(p, localBytesConfig, "-2")
	h.writeSegments(p, 4)
	h.awaitStored(p)
	h.Sleep(taskInterval) // until the leader has the responses
	h.Step("add a replica on broker %d, which starts at the tiered end", newcomer)
	h.BeginReassignment(p.topic, p.index, ids)
	h.Calm()

	h.setConfig(p, tieredConfig, "false")
	p.start = h.localStart(p)
	h.Sleep(3 * settleTime)
	h.lead(p, newcomer)
	h.Sleep(settleTime)
	h.checkLog(p)
	h.readToEnd(&consumer{partition: p, broker: newcomer, offset: p.start, maxBytes: 1 << 20})

	h.Step("remove the replica on broker %d", newcomer)
	deletions := h.hold(func(r *simstore.Request) bool {
		o, isObject := parseObject(r.Name)
		return r.Op == simstore.OpDelete && isObject && o.end > p.start
	})
	h.BeginReassignment(p.topic, p.index, ids[:2])
	h.Calm()
	h.awaitHeld(deletions, "a DELETE for records that are on disk")
	if h.OneIn(2) {
		deletions.release()
		h.awaitDeleted(p, p.end)
		h.checkLog(p)
	}
	h.setConfig(p, localBytesConfig, "0")
	h.setConfig(p, tieredConfig, "true")
	h.awaitEvicted(p)
	deletions.release()
	h.Sleep(settleTime)
	h.checkLog(p)
}
