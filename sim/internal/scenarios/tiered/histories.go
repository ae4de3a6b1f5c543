package tiered

// Each round of this scenario runs other brokers, often just one, so most elections are unclean and
// the store collects objects and start markers of diverged logs. Whatever it has, the leader must
// serve exactly its own history.

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// unclean disables the invariants that unclean elections violate.
func unclean(s scenario.Setup) scenario.Setup {
	s.AllowedViolations = []string{"InSyncHasCommitted", "LeaderHasCommitted"}
	return s
}

func uncleanSetup(d *scenario.Draws) scenario.Setup {
	return withStore(d, unclean(separateController())).With("min.insync.replicas", "1")
}

type histories struct {
	*harness
	current   *partition           // the leader's history
	logs      map[int32]*partition // the history of each broker that is not serving
	deletions []deletion
}

// deletion means that the leader of an epoch may have given up the records below an offset. That
// applies to all histories, except for their records of later epochs (rule R5).
type deletion struct {
	below int64
	epoch int32
}

func playHistories(r *scenario.Run) {
	h := &histories{harness: newHarness(r), logs: make(map[int32]*partition)}
	h.current = h.createTopic("history", localAgeConfig, scenario.Pick(h, "-2", "150"))
	for range 3 {
		h.newProducer(h.current, false)
	}
	h.writeAndTier()
	for range 4 {
		h.runRound(scenario.Shuffled(h, h.Brokers())[:scenario.Pick(h, 1, 1, 1, 2)])
	}
	h.runRound(h.Brokers())
	h.lead(h.current, scenario.Pick(h, h.Brokers()...))
	h.checkHistory()
}

// runRound makes exactly the brokers in next serve. The followers stop first, so that only the
// leader has its last records.
func (h *histories) runRound(next []int32) {
	leader := h.leader(h.current)
	h.Step("run brokers %d instead of %d; the leader is %d", next, h.Serving(), leader)
	h.recordDeletion(h.current, h.leaderEpoch(h.current))
	for _, id := range without(without(h.Serving(), next...), leader) {
		h.logs[id] = h.current.clone()
		h.Stop(id)
	}
	h.Settle()
	h.writeAndTier()
	old, oldEpoch := h.current, h.leaderEpoch(h.current)
	isDeposed := !slices.Contains(next, leader)
	isZombie := isDeposed && len(h.Serving()) == 1 && h.OneIn(2)
	h.recordDeletion(old, oldEpoch)
	if h.logs[leader] = old; isZombie {
		h.Step("broker %d now reaches only the object store", leader)
		h.Cut(leader)
	} else if isDeposed {
		h.Kill(leader)
	}
	for _, id := range h.Serving() {
		h.logs[id] = old
	}
	h.Start(without(next, h.Serving()...)...)
	h.electUnclean(old)
	h.current = h.logs[h.leader(old)].clone()
	h.applyDeletions()
	h.writeAndTier()
	if isZombie {
		h.continueAsZombie(old, leader, oldEpoch)
	}
	h.checkHistory()
}

// writeAndTier appends records, sometimes deletes some, and usually waits for the store to reflect
// both.
func (h *histories) writeAndTier() {
	p := h.current
	h.writeMixed(p, h.Below(12))
	if !h.OneIn(4) {
		h.awaitEvicted(p)
	}
	if h.OneIn(4) {
		h.deleteRecords(p, h.randomOffset(p.start, p.end))
		h.recordDeletion(p, h.leaderEpoch(p))
		h.Sleep(scenario.Pick(h, 0, 2*taskInterval, settleTime))
	}
}

// continueAsZombie gives a deposed leader records to upload and to delete beside its successor, and
// then kills it.
func (h *histories) continueAsZombie(p *partition, broker, epoch int32) {
	h.Step("deposed leader %d accepts more records", broker)
	for range h.Between(4, 16) {
		h.writeAt(p, broker, epoch, h.randomBatch())
	}
	h.Sleep(3 * taskInterval)
	if h.OneIn(2) {
		// It waits in vain if its metadata has another replica that is not fenced.
		response := h.deleteRecordsAt(p, broker, h.randomOffset(p.start, p.end), taskInterval)
		h.Expect(response, protocol.ErrNone, protocol.ErrRequestTimedOut)
		h.recordDeletion(p, epoch)
		h.applyDeletions()
		h.Sleep(settleTime)
	}
	h.Kill(broker)
	h.Mend()
}

func (h *histories) recordDeletion(p *partition, epoch int32) {
	h.deletions = append(h.deletions, deletion{p.start, epoch})
}

// applyDeletions sets the model's log start offset to the highest that the leader may have.
func (h *histories) applyDeletions() {
	p := h.current
	for _, d := range h.deletions {
		p.start = max(p.start, min(d.below, p.epochEnd(d.epoch)))
	}
}

// checkHistory checks that the leader serves all records from its log start offset on. It may learn
// only during the read that another leader has deleted the first ones.
func (h *histories) checkHistory() {
	p := h.current
	c := &consumer{partition: p, broker: h.leader(p), maxBytes: 1 << 20}
	for c.offset < p.start {
		h.Within(scenario.RecoveryTimeout, func() string {
			start := h.logStart(p)
			if start > p.start {
				h.Wrong("log start offset of %v: got %d, want at most %d", p, start, p.start)
			}
			if c.offset = max(c.offset, start); c.offset >= p.start {
				return ""
			}
			from, code := c.offset, h.fetch(c)
			if code != protocol.ErrNone && code != protocol.ErrOffsetOutOfRange {
				h.Wrong("%v: got %v, want records or a higher log start offset", c, code)
			}
			return unless(c.offset > from, "%v returns no records", c)
		})
	}
	h.readToEnd(c)
	h.readToEnd(h.newConsumer(p, p.start))
	h.checkEpochs(p)
	h.checkProducers(p)
}
