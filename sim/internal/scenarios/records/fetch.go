package records

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// maxFetchBytes is the value of fetch.max.bytes.
const maxFetchBytes = 4000

// warmArenaBytes is the arena.max.bytes of warm brokers, which keep all batches of a run in memory
// until they restart.
const warmArenaBytes = "8392704"

// withFetchConfigs adds the configs for scenarios that check fetches. Most of the resulting
// clusters are warm.
func withFetchConfigs(d *scenario.Draws, s scenario.Setup) scenario.Setup {
	s = s.With("fetch.max.bytes", itoa(maxFetchBytes))
	if s.NoBuggify = !d.OneIn(4); !s.NoBuggify {
		return s
	}
	// One journal segment holds the whole run, because the batches of a recycled segment leave memory.
	return s.With("journal.max.bytes", "67108864", "journal.segment.bytes", "4194304", "journal.checkpoint.bytes", "16777216",
		"arena.max.bytes", warmArenaBytes, "arena.chunk.bytes", "65536", "large.append.bytes", "1048576")
}

func fetchesSetup(d *scenario.Draws) scenario.Setup {
	return withFetchConfigs(d, usuallySingleBrokerSetup(d))
}

// newFetchHarness creates topics and writes some batches to them.
func newFetchHarness(r *scenario.Run) *fetchHarness {
	f := &fetchHarness{harness: newHarness(r), warm: r.Setting("arena.max.bytes") == warmArenaBytes}
	for _, name := range []string{"one", "two", "three"}[:f.Between(2, 3)] {
		f.createTopic(name, f.Between(1, 4))
	}
	for range 6 {
		f.writeToSomePartitions()
	}
	return f
}

// writeToSomePartitions writes one batch to each of a random set of partitions.
func (f *fetchHarness) writeToSomePartitions() {
	partitions := f.randomPartitions()
	var produceRows []produceRow
	for _, p := range partitions {
		produceRows = append(produceRows, newProduceRow(p, f.nextBatch(p)))
	}
	f.checkProduceResponse(f.sendProduce(f.brokerFor(partitions), minProduceVersionWithZstd, produceRows...))
}

func (f *fetchHarness) disruptAndDropCache() {
	f.warm = false
	f.disruptLeader()
}

// playFetches checks fetches without sessions.
func playFetches(r *scenario.Run) {
	f := newFetchHarness(r)
	transactions := scenario.Pick(f, 0, 8)
	for step := range 60 {
		f.runRandomAction(
			action{20, f.fetchOnce},
			action{5, f.writeToSomePartitions},
			action{transactions, func() { f.stepTransaction(f.topics[0].partitions[0]) }},
			action{2, f.deleteRecords},
			action{4, f.checkLongPoll},
			action{step / 30 * 2, f.disruptAndDropCache},
		)
	}
}

func (f *fetchHarness) fetchOnce() {
	partitions := f.randomPartitions()
	c := f.newConsumer(f.brokerFor(partitions))
	c.conn = f.To(c.conn.Broker)
	for _, p := range partitions {
		c.targets = append(c.targets, c.randomTarget(p))
	}
	c.chooseMaxBytes()
	results := c.checkResponse(scenario.Call[*protocol.FetchResponse](c.conn, c.fullRequest(), c.version), false)
	for _, s := range results {
		if len(c.available(s.fetchTarget)) > 0 {
			if f.warm && len(s.batches) == 0 {
				f.Wrong("%v is the first partition in the request with records, but got none", s.fetchTarget)
			}
			return
		}
	}
}

func (f *fetchHarness) checkLongPoll() {
	c := f.newConsumer(f.leader(f.randomPartition()))
	defer c.conn.Close()
	c.targetLogEnds()
	c.checkResponse(c.longPoll(c.fullRequest()), false)
}

// targetLogEnds points the consumer at the ends of random partitions that its broker leads.
func (c *consumer) targetLogEnds() {
	c.targets, c.maxBytes = nil, largeFetchBytes
	for _, p := range scenario.Shuffled(c, c.partitions()) {
		if c.leader(p) == c.conn.Broker && (len(c.targets) == 0 || c.OneIn(2)) {
			c.targets = append(c.targets, &fetchTarget{p: p, offset: p.readLimit(c.readCommitted), maxBytes: largeFetchBytes, leaderEpoch: anyEpoch, changed: true})
		}
	}
}

// maxResponseDelay is how long a response may take once it is due.
const maxResponseDelay = 50 * time.Millisecond

// longPoll sends a fetch with MinBytes set and changes the partitions while it waits. The response
// must arrive as soon as there are enough bytes or an error, and otherwise after MaxWaitMs.
func (c *consumer) longPoll(request *protocol.FetchRequest) *protocol.FetchResponse {
	first := c.targets[0].p
	batch := c.nextBatch(first)
	request.MinBytes = scenario.Pick(c, 1, int32(len(batch.Bytes())+c.Below(2)), int32(len(batch.Bytes())+c.Below(2)), int32(c.Between(200, 900)))
	request.MaxWaitMs = int32(c.Between(900, 1300))
	sent, longest := c.conn.Send(request, c.version), time.Duration(request.MaxWaitMs)*time.Millisecond
	// a cold broker may respond with what is in memory while it reads the rest
	mayBeDue := func() bool { return !c.warm && c.isDue(1) }
	for step := c.Below(4); c.Now().Sub(sent.At) < longest/2; step++ {
		c.Sleep(maxResponseDelay)
		isDue := c.isDue(request.MinBytes) || sent.Ended != 0 && mayBeDue()
		if isDue != (sent.Ended != 0) {
			c.Wrong("fetch of %v with min bytes %d, read_committed %t: due is %t, but completed is %t",
				c.targets, request.MinBytes, c.readCommitted, isDue, !isDue)
		}
		if isDue {
			return scenario.Await[*protocol.FetchResponse](sent)
		}
		if step >= 5 || c.Now().Sub(sent.At) >= longest/3 {
			break
		}
		if batch != nil {
			c.write(first, batch)
			batch = nil
		} else {
			c.changePartition(scenario.Pick(c, c.targets...).p)
		}
	}
	response := scenario.Await[*protocol.FetchResponse](sent)
	if took := sent.Ended.Sub(sent.At); !c.isDue(request.MinBytes) && !mayBeDue() && (took < longest || took > longest+maxResponseDelay) {
		c.Wrong("fetch with max wait %v and unreached min bytes %d completed after %v", longest, request.MinBytes, took)
	}
	return response
}

// changePartition changes a partition that a fetch is waiting on.
func (c *consumer) changePartition(p *partition) {
	for i := range p.producerSlots {
		if x := &p.producerSlots[i]; x.openTxn != nil {
			c.endTransaction(p, x)
			return
		}
	}
	if !c.OneIn(4) {
		c.write(p, c.nextBatch(p))
		return
	}
	c.deleteUpTo([]*partition{p}, func(p *partition) int64 { return p.end })
}

func (c *consumer) isDue(minimum int32) bool {
	for _, x := range c.targets {
		if minimum -= sizeOf(c.available(x)); minimum <= 0 || c.expectedError(x) != protocol.ErrNone {
			return true
		}
	}
	return false
}
