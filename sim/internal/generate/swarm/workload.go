package swarm

import (
	"strconv"
	"time"

	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

func (g *generator) genClients(o Options, topology *sequence) {
	count := 2 + int(topology.below(7))
	switch {
	case o.Clients > 0:
		count = o.Clients
	case g.profile.reference:
		count = 16
	case g.profile.fast:
		count = 8
	case g.emphasis.hasFewClients:
		count = 2 + count%3
	}
	for i := range count {
		rnd := g.sequenceAt(rng.StreamClients, uint64(i)<<40)
		versions := []int16{4, 7, 11, 12, 13, 15, 16, 17, 18}
		c := plan.Client{ID: uint64(i), FetchVersion: versions[rnd.below(uint64(len(versions)))]}
		if !rnd.oneIn(6) || i == 0 || g.profile.fast {
			c.Producers = append(c.Producers, g.genProducer(rnd, count, g.Virtual))
		}
		if !rnd.oneIn(3) && !g.profile.reference || g.profile.fast && !g.profile.reference || g.profile.reference && i%4 == 0 {
			c.Consumers = append(c.Consumers, g.genConsumer(rnd))
		}
		g.Clients = append(g.Clients, c)
	}
}

// producerLoad holds the parameters from which a producer's batches are generated.
type producerLoad struct {
	interval        time.Duration // mean time between batches
	maxRecords      uint64        // per batch
	maxValueBytes   uint64
	earlyRetryOneIn uint64 // one in this many batches is resent before its response; 0 means never
}

// genProducer generates a producer and its batches up to end. of is the total number of producers.
func (g *generator) genProducer(rnd *sequence, of int, end time.Duration) plan.Producer {
	versions := []int16{3, 5, 8, 9, 10, 12, 13}
	p := plan.Producer{Topic: g.Topics[rnd.below(uint64(len(g.Topics)))], Idempotent: !rnd.oneIn(3), Acks: -1}
	w := producerLoad{interval: rnd.between(20*time.Millisecond, 500*time.Millisecond), maxRecords: 1 + rnd.below(8), maxValueBytes: 1 + rnd.below(1000)}
	p.Version = versions[rnd.below(uint64(len(versions)))]
	if rnd.oneIn(3) {
		w.maxValueBytes = 12_000 / w.maxRecords // multi-block commits, which can tear
	}
	if rnd.oneIn(2) {
		w.earlyRetryOneIn = 1 + rnd.below(10)
	}
	if !p.Idempotent && rnd.oneIn(2) {
		p.Acks = 1
	}
	if g.profile.fast {
		w = producerLoad{interval: 200 * time.Millisecond, maxRecords: 1, maxValueBytes: 100}
		p.Idempotent, p.Acks = true, -1
	}
	if g.profile.reference {
		w.interval = time.Duration(of) * time.Second / 40
	}
	g.genSends(rnd, &p, w, end)
	return p
}

// genSends generates the producer's batches.
func (g *generator) genSends(rnd *sequence, p *plan.Producer, w producerLoad, end time.Duration) {
	p.Sends = nil
	for at := rnd.upTo(2 * w.interval); at < end; at += time.Microsecond + rnd.upTo(2*w.interval) {
		send := plan.Send{ID: uint64(len(p.Sends)), At: at, Records: 1 + rnd.below(w.maxRecords), Bytes: w.maxValueBytes}
		if w.earlyRetryOneIn > 0 && rnd.oneIn(w.earlyRetryOneIn) {
			send.ResendAfter = time.Microsecond + rnd.upTo(20*time.Millisecond)
		}
		p.Sends = append(p.Sends, send)
	}
}

func (g *generator) genConsumer(rnd *sequence) plan.Consumer {
	c := plan.Consumer{
		Topic:   g.Topics[rnd.below(uint64(len(g.Topics)))],
		WaitMax: rnd.between(100*time.Millisecond, 2*time.Second), BytesMin: 1, BytesMax: 1 << 20,
	}
	if rnd.oneIn(3) {
		c.WaitMax = 10 * time.Minute // so long that only a wakeup completes the fetch
	}
	if rnd.oneIn(3) {
		c.BytesMin = 1 + int32(rnd.below(200))
	}
	if rnd.oneIn(3) {
		c.BytesMax = 1 + int32(rnd.below(4000))
	}
	if g.profile.fast {
		c.WaitMax, c.BytesMin, c.BytesMax = 500*time.Millisecond, 1, 1<<20
	}
	return c
}

// genTopicChurn, in some single-broker runs, adds a client that repeatedly creates and deletes a
// topic with the same name.
func (g *generator) genTopicChurn() {
	rnd := g.sequence(rng.StreamTopicChurn)
	if g.Brokers() > 1 || g.profile.fast || !rnd.oneIn(2) || g.Value("delete.topic.enable") == "false" {
		return
	}
	churn := plan.Churn{Topic: "again"}
	life := rnd.between(500*time.Millisecond, 16*time.Second)
	for at := life/2 + rnd.upTo(life); at < g.Virtual; at += life/2 + rnd.upTo(life) {
		churn.Deletes = append(churn.Deletes, at)
	}
	churn.Producer = g.genProducer(rnd, 1, 0)
	w := producerLoad{interval: rnd.between(20*time.Millisecond, 100*time.Millisecond), maxRecords: 1 + rnd.below(8), maxValueBytes: 1 + rnd.below(1000)}
	g.genSends(rnd, &churn.Producer, w, g.Virtual)
	churn.Consumer = g.genConsumer(rnd)
	churn.Producer.Topic, churn.Consumer.Topic, churn.Producer.Version = churn.Topic, churn.Topic, 13
	churn.Consumer.WaitMax, churn.Consumer.BytesMin = min(churn.Consumer.WaitMax, time.Second), 1
	if rnd.oneIn(2) {
		churn.Settings = append(churn.Settings, plan.Setting{Name: "retention.ms", Value: strconv.Itoa(500 << rnd.below(6))})
	}
	if rnd.oneIn(2) {
		churn.Settings = append(churn.Settings, plan.Setting{Name: "retention.bytes", Value: strconv.Itoa(4096 << rnd.below(6))})
	}
	g.Clients = append(g.Clients, plan.Client{ID: uint64(len(g.Clients)), FetchVersion: 13, Churns: []plan.Churn{churn}})
}

// genRereadsAndDeleteRecords makes some consumers reread old records, and in some runs adds a
// client that sends DeleteRecords.
func (g *generator) genRereadsAndDeleteRecords() {
	rnd := g.sequence(rng.StreamOldRecords)
	if g.profile.fast {
		return
	}
	for i := range g.Clients {
		for k := range g.Clients[i].Consumers {
			if rnd.oneIn(3) {
				g.Clients[i].Consumers[k].RewindOneIn = 1 + rnd.below(20)
			}
		}
	}
	if !rnd.oneIn(3) {
		return
	}
	deletion := plan.Deletion{Topic: g.Topics[rnd.below(uint64(len(g.Topics)))]}
	interval := rnd.between(500*time.Millisecond, 16*time.Second)
	for at := range g.randomTimes(rnd, interval) {
		deletion.Requests = append(deletion.Requests, plan.DeleteRequest{ID: uint64(len(deletion.Requests)), At: at})
	}
	g.Clients = append(g.Clients, plan.Client{ID: uint64(len(g.Clients)), FetchVersion: 13, Deletions: []plan.Deletion{deletion}})
}

// addClient appends a client with the next ID.
func (g *generator) addClient(c plan.Client) {
	c.ID, c.FetchVersion = uint64(len(g.Clients)), 13
	g.Clients = append(g.Clients, c)
}

// genRandomSeeks makes some consumers seek to random offsets, and leaves some recreated topics
// empty for a while.
func (g *generator) genRandomSeeks() {
	if g.profile.fast {
		return
	}
	for i := range g.Clients {
		rnd := g.sequenceAt(rng.StreamRandomSeeks, uint64(i)<<32)
		for k := range g.Clients[i].Consumers {
			if rnd.oneIn(3) {
				g.Clients[i].Consumers[k].SeekOneIn = 1 + rnd.below(20)
			}
		}
		for k := range g.Clients[i].Churns {
			if rnd.oneIn(2) {
				g.Clients[i].Churns[k].Idle = rnd.between(50*time.Millisecond, time.Second)
			}
		}
	}
}

// genFetchSessions makes half of the consumers use fetch sessions, as real ones do.
func (g *generator) genFetchSessions() {
	for i := range g.Clients {
		rnd := g.sequenceAt(rng.StreamFetchSessions, uint64(i)<<32)
		for k := range g.Clients[i].Consumers {
			g.Clients[i].Consumers[k].Session = rnd.oneIn(2) && !g.profile.fast
		}
	}
}

// genTopicIncarnations makes half of the recreated topics return with a different partition count
// and configs.
func (g *generator) genTopicIncarnations() {
	for i := range g.Clients {
		for k := range g.Clients[i].Churns {
			rnd := g.sequenceAt(rng.StreamTopicIncarnations, uint64(i)<<32|uint64(k)<<16)
			if !rnd.oneIn(2) {
				continue
			}
			for range 1 + rnd.below(2) {
				life := plan.Incarnation{Partitions: int32(1 + rnd.below(4))}
				if rnd.oneIn(2) {
					life.Settings = append(life.Settings, plan.Setting{Name: "retention.ms", Value: strconv.Itoa(1000 << rnd.below(6))})
				}
				if rnd.oneIn(2) {
					life.Settings = append(life.Settings, plan.Setting{Name: "segment.ms", Value: strconv.Itoa(100 << rnd.below(8))})
				}
				g.Clients[i].Churns[k].Incarnations = append(g.Clients[i].Churns[k].Incarnations, life)
			}
		}
	}
}

// preferAcksAll sets acks=all on most producers of a multi-broker run. Other acks levels guarantee
// little when leaders change.
func (g *generator) preferAcksAll() {
	if g.Brokers() == 1 {
		return
	}
	for i := range g.Clients {
		rnd := g.sequenceAt(rng.StreamClusterAcks, uint64(i)<<32)
		for k := range g.Clients[i].Producers {
			if !rnd.oneIn(6) {
				g.Clients[i].Producers[k].Acks = -1
			}
		}
	}
}
