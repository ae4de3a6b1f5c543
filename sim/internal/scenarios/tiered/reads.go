package tiered

import (
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/simhook"
	"barnabas/sim/scenario"
)

// readsSetup sometimes has a small cache, and keeps the objects of deleted records in the store.
func readsSetup(d *scenario.Draws) scenario.Setup {
	s := oneOrThreeSetup(d)
	if d.OneIn(4) {
		s = withLimit(s, simhook.KnobRemoteCache, simhook.KnobRemoteCache.Min())
	}
	if d.OneIn(2) {
		s = s.With("remote.log.delete.delay.ms", "3600000")
	}
	return s
}

// playReads writes transactions and unordered timestamps across the bounds of chunks, objects and
// the local log, and reads them in every way while uploads, evictions and leader changes continue.
func playReads(r *scenario.Run) {
	h := newHarness(r)
	h.timestamp = func() int64 { return h.Wall() + int64(h.Between(-50, 50)+20*h.serial)*100 }
	p := h.createTopic("events")
	for _, isTransactional := range []bool{false, true, true} {
		h.newProducer(p, isTransactional)
	}
	for range 6 {
		h.writeMixed(p, h.Between(3, 14))
		h.runOneOf(
			func() { h.awaitEvicted(p) },
			func() { h.awaitEvicted(p) },
			func() { h.changeLeader(p) },
			func() { h.deleteRecords(p, h.randomOffset(p.start, (p.start+p.readLimit(true))/2)) },
		)
		for range 3 {
			h.checkRandomFetch(p)
			h.checkSearch(p)
		}
		h.checkTierBoundaries(p)
	}
	h.endTransactions(p)
	h.awaitEvicted(p)
	h.checkLog(p)
	h.checkProducers(p)
	h.checkEpochs(p)
	if h.OneIn(2) {
		h.checkShareGroup(p)
	}
	h.write(p, 1)
	h.deleteRecords(p, p.end) // beyond the tiered end
	h.writeSegments(p, 2)
	h.awaitEvicted(p)
	h.checkLog(p)
}

const shareGroup, shareMember = "workers", "worker"

// checkShareGroup checks that a new read_committed share group acquires each committed record once.
func (h *harness) checkShareGroup(p *partition) {
	h.Step("a share group consumes %v", p)
	h.Set(scenario.GroupSettings, shareGroup, "share.auto.offset.reset", "earliest")
	h.Set(scenario.GroupSettings, shareGroup, "share.isolation.level", "read_committed")
	leave := h.joinShareGroup(p)
	var got, want []scenario.Record
	for _, b := range p.batchesFrom(p.start) {
		for _, one := range b.Records {
			if one.Offset >= p.start && !b.Control && !b.isAborted() {
				want = append(want, one)
			}
		}
	}
	conn := h.Connect(h.leader(p), scenario.Identity{})
	request := protocoltest.ShareFetch(shareGroup, shareMember, p.topicID, p.index, 500, fetchWait)
	h.Within(scenario.RecoveryTimeout, func() string {
		next := *request
		request.ShareSessionEpoch++
		got = append(got, h.acquiredRecords(scenario.Call[*protocol.ShareFetchResponse](conn, &next, scenario.Latest))...)
		if len(got) > len(want) || !slices.EqualFunc(got, want[:len(got)], isSameRecord) {
			h.Wrong("offsets that a share group acquired: got %d, want %d with the written values",
				offsetsOf(got), offsetsOf(want))
		}
		return unless(len(got) == len(want), "a share group has acquired %d of %d records", len(got), len(want))
	})
	conn.Close()
	leave()
}

func (h *harness) joinShareGroup(p *partition) (leave func()) {
	request := protocoltest.ShareGroupHeartbeat(shareGroup, shareMember, 0, p.topic)
	heartbeat := func() *protocol.ShareGroupHeartbeatResponse {
		response := scenario.CallCoordinator[*protocol.ShareGroupHeartbeatResponse](h.Run, scenario.GroupCoordinator, shareGroup,
			request, scenario.Latest)
		h.Expect(response)
		request.MemberEpoch = response.MemberEpoch
		return response
	}
	h.Within(scenario.RecoveryTimeout, func() string {
		assignment := heartbeat().Assignment
		return unless(assignment != nil && len(assignment.TopicPartitions) > 0, "the share group member has no assignment")
	})
	return func() {
		request.MemberEpoch = -1
		heartbeat()
	}
}

func (h *harness) acquiredRecords(response *protocol.ShareFetchResponse) (records []scenario.Record) {
	h.Expect(response)
	for _, topic := range response.Responses {
		row := &topic.Partitions[0]
		batches, err := scenario.ParseBatches(row.Records.Bytes)
		if err != nil {
			h.Wrong("ShareFetch response: %v", err)
		}
		for _, b := range batches {
			for _, one := range b.Records {
				for _, a := range row.AcquiredRecords {
					if !b.Control && a.FirstOffset <= one.Offset && one.Offset <= a.LastOffset {
						records = append(records, one)
					}
				}
			}
		}
	}
	return records
}

func offsetsOf(records []scenario.Record) (offsets []int64) {
	for _, one := range records {
		offsets = append(offsets, one.Offset)
	}
	return offsets
}
