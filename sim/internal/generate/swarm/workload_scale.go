package swarm

import (
	"strconv"
	"time"

	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// scale holds the options that few seeds get, because they are slow to simulate or need unusual
// configs. Each is chosen independently and affects no other choice.
type scale struct {
	largeBatches bool // multi-block batches, whose CRCs the journal commit reuses
	partitions   int  // per topic; 0 means one
}

// The size range of large batches.
const (
	minLargeBatchBytes = 20_000
	maxLargeBatchBytes = 200_000
)

func (g *generator) chooseScale() (w scale) {
	if g.profile.fast || g.profile.smallJournal {
		return w
	}
	rnd := g.sequence(rng.StreamScale)
	w.largeBatches = rnd.oneIn(8) && g.focus == noFocus // a focus may need a journal that is too small for them
	if rnd.oneIn(4) || g.focus == focusFullJournal || g.hasConsumerGroup() {
		w.partitions = 2 + int(rnd.below(3))
	}
	return w
}

// scaleConfigs sets the partition count, and raises size limits for large batches.
func (g *generator) scaleConfigs() {
	if g.isMultiPartition() {
		g.Set("num.partitions", strconv.Itoa(g.scale.partitions))
	}
	if !g.scale.largeBatches {
		return
	}
	g.Set("message.max.bytes", "262144")
	g.Set("journal.segment.bytes", "131072") // smaller than the largest batches, so segments must grow
	g.setAtLeast("journal.max.bytes", 4<<20)
	g.setAtLeast("internal.log.segment.bytes", 256<<10)
}

func (g *generator) scaleClients() {
	g.genEndOffsetQueries()
	if g.isMultiPartition() {
		g.genMultiPartitionClients()
	}
	g.genAcksZero()
	if g.scale.largeBatches {
		rnd := g.sequence(rng.StreamLargeBatches)
		p := g.genProducer(rnd, 1, 0)
		g.genSends(rnd, &p, producerLoad{interval: rnd.between(250*time.Millisecond, time.Second), maxRecords: 3, maxValueBytes: 1 + rnd.below(1000)}, g.Virtual)
		for i := range p.Sends {
			if rnd.oneIn(2) {
				p.Sends[i].Bytes = (minLargeBatchBytes + rnd.below(maxLargeBatchBytes-minLargeBatchBytes)) / p.Sends[i].Records
			}
		}
		g.addClient(plan.Client{Producers: []plan.Producer{p}})
	}
}

// isMultiPartition reports whether topics have several partitions.
func (g *generator) isMultiPartition() bool { return g.scale.partitions > 1 }

// genMultiPartitionClients spreads the clients over all partitions, and adds one that produces to
// several partitions in one request.
func (g *generator) genMultiPartitionClients() {
	for i := range g.Clients {
		c, rnd := &g.Clients[i], g.sequenceAt(rng.StreamPartitions, uint64(i)<<32)
		for k := range c.Producers {
			c.Producers[k].Partition = int32(rnd.below(uint64(g.scale.partitions)))
		}
		for k := range c.Consumers {
			c.Consumers[k].Partition = int32(rnd.below(uint64(g.scale.partitions)))
		}
	}
	rnd := g.sequence(rng.StreamMultiPartitionProducer)
	c, first := plan.Client{Linger: rnd.between(time.Millisecond, 50*time.Millisecond)}, g.genProducer(rnd, 1, 0)
	w := producerLoad{interval: rnd.between(50*time.Millisecond, 400*time.Millisecond), maxRecords: 1 + rnd.below(3), maxValueBytes: 1 + rnd.below(1000)}
	for i := range g.scale.partitions {
		p := first
		p.ID, p.Partition = uint64(i), int32(i)
		g.genSends(rnd, &p, w, g.Virtual)
		c.Producers = append(c.Producers, p)
	}
	g.addClient(c)
}

// genEndOffsetQueries makes some consumers track leader epochs and query the log end offset.
func (g *generator) genEndOffsetQueries() {
	if g.profile.fast {
		return
	}
	for i := range g.Clients {
		rnd := g.sequenceAt(rng.StreamEndOffsetQueries, uint64(i)<<32)
		for k := range g.Clients[i].Consumers {
			if rnd.oneIn(3) {
				g.Clients[i].Consumers[k].QueryEndOneIn = 1 + rnd.below(40)
			}
		}
	}
}

// genAcksZero sets acks=0 on some non-idempotent producers.
func (g *generator) genAcksZero() {
	if g.profile.fast {
		return
	}
	for i := range g.Clients {
		rnd := g.sequenceAt(rng.StreamAcksZero, uint64(i)<<32)
		for k := range g.Clients[i].Producers {
			if p := &g.Clients[i].Producers[k]; rnd.oneIn(5) && !p.Idempotent {
				p.Acks = 0
			}
		}
	}
}
