package swarm

import (
	"strconv"
	"time"

	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// wide is what few seeds have, because it takes more time, or settings that others are not to have. Each of it is drawn by
// itself, so that a seed may have several, and none changes another draw.
type wide struct {
	large bool // batches of many blocks, whose commits take over their checksums
	parts int  // partitions of each topic, if several
}

// The least and the most that the batches of a producer of large ones have.
const (
	largeBytesMin = 20_000
	largeBytesMax = 200_000
)

func (s *swarm) wideOf() (w wide) {
	if s.profile.fast || s.profile.full {
		return w
	}
	d := &drawer{random: s.random, stream: rng.StreamScale}
	w.large = d.oneIn(8) && s.focus == unfocused // which may need a journal too small for them
	if d.oneIn(4) || s.focus == heldTurns || s.isGrouped() {
		w.parts = 2 + int(d.below(3))
	}
	return w
}

// wideSettings makes room for what is large.
func (s *swarm) wideSettings() {
	if s.several() {
		s.Set("num.partitions", strconv.Itoa(s.wide.parts))
	}
	if !s.wide.large {
		return
	}
	s.Set("message.max.bytes", "262144")
	s.Set("journal.segment.bytes", "131072") // too small for the largest: segments grow
	s.raise("journal.max.bytes", 4<<20)
	s.raise("internal.log.segment.bytes", 256<<10)
}

func (s *swarm) wideClients() {
	s.drawEnds()
	if s.several() {
		s.drawPartitions()
	}
	s.drawUnanswered()
	if s.wide.large {
		d := &drawer{random: s.random, stream: rng.StreamLargeBatches}
		p := s.drawProducer(d, 1, 0)
		s.drawSends(d, &p, work{interval: d.between(250*time.Millisecond, time.Second), records: 3, bytes: 1 + d.below(1000)}, s.Virtual)
		for i := range p.Sends {
			if d.oneIn(2) {
				p.Sends[i].Bytes = (largeBytesMin + d.below(largeBytesMax-largeBytesMin)) / p.Sends[i].Records
			}
		}
		s.addClient(plan.Client{Producers: []plan.Producer{p}})
	}
}

// several says whether topics have several partitions.
func (s *swarm) several() bool { return s.wide.parts > 1 }

// drawPartitions has clients use all partitions, and one of them send batches for several in one request.
func (s *swarm) drawPartitions() {
	for i := range s.Clients {
		c, d := &s.Clients[i], &drawer{random: s.random, stream: rng.StreamPartitions, key: uint64(i) << 32}
		for k := range c.Producers {
			c.Producers[k].Partition = int32(d.below(uint64(s.wide.parts)))
		}
		for k := range c.Consumers {
			c.Consumers[k].Partition = int32(d.below(uint64(s.wide.parts)))
		}
	}
	d := &drawer{random: s.random, stream: rng.StreamMultiPartitionProducer}
	c, first := plan.Client{Linger: d.between(time.Millisecond, 50*time.Millisecond)}, s.drawProducer(d, 1, 0)
	w := work{interval: d.between(50*time.Millisecond, 400*time.Millisecond), records: 1 + d.below(3), bytes: 1 + d.below(1000)}
	for i := range s.wide.parts {
		p := first
		p.ID, p.Partition = uint64(i), int32(i)
		s.drawSends(d, &p, w, s.Virtual)
		c.Producers = append(c.Producers, p)
	}
	s.addClient(c)
}

// drawEnds has some consumers mind leader epochs, and ask where the log ends.
func (s *swarm) drawEnds() {
	if s.profile.fast {
		return
	}
	for i := range s.Clients {
		d := &drawer{random: s.random, stream: rng.StreamEndOffsetQueries, key: uint64(i) << 32}
		for k := range s.Clients[i].Consumers {
			if d.oneIn(3) {
				s.Clients[i].Consumers[k].Ends = 1 + d.below(40)
			}
		}
	}
}

// drawUnanswered has some producers that are not idempotent want no answers.
func (s *swarm) drawUnanswered() {
	if s.profile.fast {
		return
	}
	for i := range s.Clients {
		d := &drawer{random: s.random, stream: rng.StreamAcksZero, key: uint64(i) << 32}
		for k := range s.Clients[i].Producers {
			if p := &s.Clients[i].Producers[k]; d.oneIn(5) && !p.Idempotent {
				p.Acks = 0
			}
		}
	}
}
