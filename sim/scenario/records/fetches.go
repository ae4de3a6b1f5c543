package records

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// fetchBytesMax is fetch.max.bytes.
const fetchBytesMax = 4000

// warmArena is arena.max.bytes of brokers that keep all batches of a play in memory, until they are started anew.
const warmArena = "8392704"

// forConsumers adds the settings of a cluster whose fetches are judged. Most such clusters are warm.
func forConsumers(d *scenario.Draws, s scenario.Setup) scenario.Setup {
	s = s.With("fetch.max.bytes", text(fetchBytesMax))
	if s.Steady = !d.OneIn(4); !s.Steady {
		return s
	}
	return s.With("journal.max.bytes", "67108864", "journal.checkpoint.bytes", "16777216",
		"arena.max.bytes", warmArena, "arena.chunk.bytes", "65536", "large.append.bytes", "1048576")
}

func fetchesSetup(d *scenario.Draws) scenario.Setup { return forConsumers(d, mostlyOne(d)) }

// newFetching makes topics, and writes some batches to them.
func newFetching(r *scenario.Run) *fetching {
	f := &fetching{world: newWorld(r), warm: r.Setting("arena.max.bytes") == warmArena}
	for _, name := range []string{"one", "two", "three"}[:f.Between(2, 3)] {
		f.makeTopic(name, f.Between(1, 4))
	}
	for range 6 {
		f.writeSome()
	}
	return f
}

// writeSome writes a batch to each of some partitions.
func (f *fetching) writeSome() {
	some := f.somePartitions()
	var offers []offer
	for _, p := range some {
		offers = append(offers, offerOf(p, f.draw(p)))
	}
	f.receive(f.send(f.brokerFor(some), produceZstdSince, offers...))
}

func (f *fetching) cool() {
	f.warm = false
	f.shake()
}

// fetches sends fetches without sessions.
func fetches(r *scenario.Run) {
	f := newFetching(r)
	transactions := scenario.Pick(f, 0, 8)
	for step := range 60 {
		f.act(
			action{20, f.fetchOnce},
			action{5, f.writeSome},
			action{transactions, func() { f.transact(f.topics[0].partitions[0]) }},
			action{2, f.deleteRecords},
			action{4, f.fetchAndWait},
			action{step / 30 * 2, f.cool},
		)
	}
}

func (f *fetching) fetchOnce() {
	some := f.somePartitions()
	c := f.newConsumer(f.brokerFor(some))
	c.conn = f.To(c.conn.Broker)
	for _, p := range some {
		c.wants = append(c.wants, c.drawWant(p))
	}
	c.drawMost()
	shares := c.judge(scenario.Ask[*protocol.FetchResponse](c.conn, c.full(), c.version), false)
	for _, s := range shares {
		if len(c.available(s.want)) > 0 {
			if f.warm && len(s.batches) == 0 {
				f.Wrong("%v is the first in the request that has records, and gets none", s.want)
			}
			return
		}
	}
}

func (f *fetching) fetchAndWait() {
	c := f.newConsumer(f.leader(f.anyPartition()))
	defer c.conn.Close()
	c.wantEnds()
	c.judge(c.wait(c.full()), false)
}

// wantEnds has the consumer want what comes next in some partitions of its broker.
func (c *consumer) wantEnds() {
	c.wants, c.most = nil, plenty
	for _, p := range scenario.Shuffled(c, c.partitions()) {
		if c.leader(p) == c.conn.Broker && (len(c.wants) == 0 || c.OneIn(2)) {
			c.wants = append(c.wants, &want{p: p, from: p.limit(c.committed), most: plenty, epoch: anyEpoch, unsent: true})
		}
	}
}

// prompt is how long an answer may take once it is due.
const prompt = 50 * time.Millisecond

// wait sends a fetch that waits for a number of bytes, and changes the partitions meanwhile. The answer must come as soon as there are so many
// bytes or an error, or else when its time is up.
func (c *consumer) wait(request *protocol.FetchRequest) *protocol.FetchResponse {
	first := c.wants[0].p
	batch := c.draw(first)
	request.MinBytes = scenario.Pick(c, 1, int32(len(batch.Bytes())+c.Below(2)), int32(len(batch.Bytes())+c.Below(2)), int32(c.Between(200, 900)))
	request.MaxWaitMs = int32(c.Between(900, 1300))
	sent, longest := c.conn.Send(request, c.version), time.Duration(request.MaxWaitMs)*time.Millisecond
	mayBeDue := func() bool { return !c.warm && c.isDue(1) } // a cold broker sends what it has in memory, and reads the rest meanwhile
	for step := c.Below(4); c.Now().Sub(sent.At) < longest/2; step++ {
		c.Sleep(prompt)
		isDue := c.isDue(request.MinBytes) || sent.Ended != 0 && mayBeDue()
		if isDue != (sent.Ended != 0) {
			c.Wrong("a fetch of %v waits for %d bytes, committed: %t; it is due: %t, and answered: %t", c.wants, request.MinBytes, c.committed, isDue, !isDue)
		}
		if isDue {
			return scenario.Answer[*protocol.FetchResponse](sent)
		}
		if step >= 5 || c.Now().Sub(sent.At) >= longest/3 {
			break
		}
		if batch != nil {
			c.write(first, batch)
			batch = nil
		} else {
			c.stir(scenario.Pick(c, c.wants...).p)
		}
	}
	answer := scenario.Answer[*protocol.FetchResponse](sent)
	if took := sent.Ended.Sub(sent.At); !c.isDue(request.MinBytes) && !mayBeDue() && (took < longest || took > longest+prompt) {
		c.Wrong("a fetch that waits %v for %d bytes in vain is answered after %v", longest, request.MinBytes, took)
	}
	return answer
}

// stir changes a partition for which a fetch waits.
func (c *consumer) stir(p *partition) {
	for i := range p.writers {
		if x := &p.writers[i]; x.open != nil {
			c.endTransaction(p, x)
			return
		}
	}
	if !c.OneIn(4) {
		c.write(p, c.draw(p))
		return
	}
	c.deleteUpTo([]*partition{p}, func(p *partition) int64 { return p.end })
}

func (c *consumer) isDue(least int32) bool {
	for _, x := range c.wants {
		if least -= sizeOf(c.available(x)); least <= 0 || c.errorOf(x) != protocol.ErrNone {
			return true
		}
	}
	return false
}
