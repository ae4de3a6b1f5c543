package tiered

import (
	"slices"
	"time"

	"barnabas/sim/scenario"
)

func topicsSetup(d *scenario.Draws) scenario.Setup {
	return oneOrThreeSetup(d).With("log.cleaner.backoff.ms", "100")
}

func playTopics(r *scenario.Run) {
	h := newHarness(r)
	h.runOneOf(h.recreateTopic, h.tierCompactedTopic, h.tierIdleTopic)
}

// recreateTopic reads a topic's remote records, and then those of its successor with the same name.
func (h *harness) recreateTopic() {
	for range 2 {
		p := h.createTopic("reused")
		h.writeSegments(p, 3)
		h.awaitEvicted(p)
		for _, id := range h.Brokers() {
			h.readToEnd(&consumer{partition: p, broker: id, maxBytes: 1 << 20})
		}
		h.checkSearch(p)
		h.DeleteTopic(p.topic)
	}
}

// tierCompactedTopic tiers a log with offset gaps, which may differ between its replicas.
func (h *harness) tierCompactedTopic() {
	p := h.createTopic("keys", tieredConfig, "false", "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0")
	latest := make(map[string]int64)
	for range h.Between(20, 40) {
		b := h.randomBatch()
		for i := range b.Records {
			key := itoa(scenario.Pick(h, 0, 0, 0, 1, 1, h.serial))
			b.Records[i].Key, latest[key] = []byte(key), p.end+int64(i)
		}
		h.writeAt(p, h.leader(p), h.leaderEpoch(p), b)
		if h.OneIn(30) {
			h.changeLeader(p)
		}
	}
	h.Within(scenario.RecoveryTimeout, func() string {
		return unless(len(h.Read(p.topic, p.index, 0, false)) < int(p.end), "%v is not compacted", p)
	})
	h.setConfig(p, "cleanup.policy", "delete")
	h.setConfig(p, tieredConfig, "true")
	for range 2 {
		h.writeSegments(p, 1)
		h.awaitEvicted(p)
		h.checkCompacted(p, latest, 0)
		h.checkCompacted(p, latest, h.randomOffset(0, p.end))
		h.changeLeader(p)
	}
}

// checkCompacted checks that a read from the offset returns only written records, and omits only
// those that a later one with the same key has replaced. latest has the last offset of each key.
func (h *harness) checkCompacted(p *partition, latest map[string]int64, from int64) {
	got := h.Read(p.topic, p.index, from, false)
	for _, b := range p.batchesFrom(from) {
		for _, want := range b.Records {
			switch {
			case len(got) > 0 && isSameRecord(got[0], want):
				got = got[1:]
			case want.Offset >= from && (want.Key == nil || latest[string(want.Key)] == want.Offset):
				h.Wrong("%v from offset %d: got offsets %d, want the record at %d", p, from, offsetsOf(got), want.Offset)
			}
		}
	}
	scenario.Same(h.Run, "offsets of records that were not written", offsetsOf(got), nil)
}

// tierIdleTopic checks that local.retention.ms empties the local log of a partition without further
// writes, neither early nor late, even if its timestamps are in the future or missing.
func (h *harness) tierIdleTopic() {
	const localAge = time.Second
	p := h.createTopic("idle", localBytesConfig, "-2", localAgeConfig, itoa(localAge.Milliseconds()))
	for range 2 {
		ahead := scenario.Pick(h, 0, 50*time.Minute, -1)
		h.Step("write records whose timestamps are %v ahead, or missing if that is negative", ahead)
		if h.timestamp = func() int64 { return h.Wall() + ahead.Milliseconds() }; ahead < 0 {
			h.timestamp = func() int64 { return -1 }
		}
		from, began := p.end, h.Now()
		h.write(p, h.Between(1, 8))
		h.Sleep(began.Add(localAge - taskInterval).Sub(h.Now()))
		scenario.Same(h.Run, "local start offset within local.retention.ms", h.localStart(p), from)
		if h.OneIn(3) {
			h.changeLeader(p)
		}
		h.Within(scenario.RecoveryTimeout, func() string {
			hasRecords := func(id int32) bool { return int64(h.logAt(id, p).LocalStart()) < p.end }
			return unless(!slices.ContainsFunc(h.Brokers(), hasRecords), "a replica of idle %v still has local records", p)
		})
		h.checkTierBoundaries(p)
		h.checkLog(p)
	}
}
