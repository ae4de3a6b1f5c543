package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/client"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Nothing may stand still while enough replicas live, also before faults end. A broker that is stuck until the next fault has it start anew
// passes every look at the end. So the world counts the time in which nothing hindered the brokers that clients need, and judges who has
// waited through more of it than real brokers ever take.

// dialPatience is how long after a split a dial that began within it waits for an answer.
const dialPatience = 10 * time.Second

// lossPatience is how long it takes at most until bytes that the network lost are sent again and have arrived, or late ones have.
const lossPatience = 4 * time.Second

// standing is what the world knows of who hinders whom, and who waits.
type standing struct {
	hindered  []task.Instant // of each broker, until when, as far as is known
	starts    []uint64       // of each broker, at the last look
	network   task.Instant   // until when splits hinder everybody
	lost      setback        // bytes that the network lost
	late      setback        // … or had late
	parts     []calmness     // of the partitions that clients share; one where there is one broker
	lookedAt  task.Instant
	producers map[*client.Producer]waiting
	consumers map[*client.Consumer]waiting
}

// calmness is how long nothing hindered the brokers that a partition needs.
type calmness struct {
	led     ledBy
	changed task.Instant // when the leadership did
	calm    time.Duration
}

// ledBy is who leads the partition that is judged, and who is in sync.
type ledBy struct {
	leader, epoch int32
	isr           []int32
}

// setback is what the network did to messages, and until when the last of them may be on their way.
type setback struct {
	count uint64
	until task.Instant
}

// note takes how often that has happened by now.
func (s *setback) note(count uint64, now task.Instant) {
	if count != s.count {
		s.count, s.until = count, now.Add(lossPatience)
	}
}

// waiting is how somebody stood when the calm time was so much.
type waiting struct {
	at   int64 // what tells one standstill from the next
	calm time.Duration
}

// hinder notes a fault that is about to happen. Clocks that go wrong may hinder nobody, and crashes are noticed when they happen.
func (w *world) hinder(f *plan.Fault) {
	if b := w.broker(f.Broker); b != nil && f.Kind != plan.Clock && f.Kind != plan.Aim && f.Kind != plan.Clone {
		w.hinderUntil(b, w.kernel.Now().Add(f.For))
	}
}

func (w *world) hinderUntil(b *broker, until task.Instant) {
	s := &w.standing
	for len(s.hindered) < len(w.brokers) {
		s.hindered, s.starts = append(s.hindered, 0), append(s.starts, 0)
	}
	s.hindered[b.id-1] = max(s.hindered[b.id-1], until)
}

// lookAround notes what hinders whom now.
func (w *world) lookAround() {
	s, now := &w.standing, w.kernel.Now()
	isSplit := slices.ContainsFunc(w.splits, func(s *split) bool { return s.undo != nil })
	for i, b := range w.brokers {
		w.hinderUntil(b, b.paused)
		b.noteHungDisk()
		if !b.up || b.stopping || b.starts != s.starts[i] || w.formerOf(b.id) != nil {
			s.starts[i] = b.starts
			w.hinderUntil(b, now.Add(w.unnoticed(isSplit)))
		}
	}
	s.lost.note(w.faults["N2"], now)
	s.late.note(w.faults["N1"]+w.faults["N2"], now)
	if isSplit {
		s.network = now.Add(dialPatience)
	}
	if s.parts == nil {
		s.parts = make([]calmness, 1)
		if w.cluster != nil {
			s.parts = make([]calmness, partitionsOf(w.plan))
		}
	}
	if len(w.brokers) == 1 {
		return
	}
	for i := range s.parts {
		c, p := &s.parts[i], w.shared(int32(i))
		if p == nil {
			c.changed = now
		} else if l := c.led; p.Leader != l.leader || p.LeaderEpoch != l.epoch || !slices.Equal(p.ISR, l.isr) || w.leading(p) == nil {
			c.led, c.changed = ledBy{p.Leader, p.LeaderEpoch, slices.Clone(p.ISR)}, now
		}
	}
}

// shared returns a partition of the topic that all clients of several brokers use, or nil where it is not made yet.
func (w *world) shared(index int32) *metadata.Partition {
	return w.cluster.named(ledger.Partition{Topic: w.plan.Topics[0], Index: index})
}

// calmness returns that of the brokers that the partition needs.
func (s *standing) calmness(p ledger.Partition) *calmness {
	return &s.parts[min(int(p.Index), len(s.parts)-1)]
}

// unnoticed returns how long others may take their connections to a dead process for alive. Who is split from it is told nothing.
func (w *world) unnoticed(isSplit bool) time.Duration {
	n := &w.plan.Network
	switch {
	case !isSplit && n.HalfOpenPercent == 0:
		return 0
	case n.HalfOpenMax == 0:
		return time.Minute
	}
	return n.HalfOpenMax
}

// calmSince returns since when nothing has hindered clients from writing to the partition and reading it, or Never if something does.
func (w *world) calmSince(index int) task.Instant {
	s, needed := &w.standing, []int32{1}
	if len(w.brokers) > 1 {
		p := w.shared(int32(index))
		if p == nil || p.Leader == metadata.NoLeader || len(p.ISR) < w.brokers[0].settings.Int("min.insync.replicas") {
			return task.Never
		}
		needed = p.ISR
	}
	since := max(s.network, s.parts[index].changed, s.lost.until)
	for _, id := range needed {
		since = max(since, s.hindered[id-1])
	}
	if since > w.kernel.Now() {
		return task.Never
	}
	return since
}

// judgeStanding counts the calm time since the last look, and reports who has waited through too much of it.
func (w *world) judgeStanding() {
	if w.healed || w.over() || w.damaged() { // what is damaged is read again and again
		return
	}
	w.lookAround()
	s, now := &w.standing, w.kernel.Now()
	for i := range s.parts {
		if since := w.calmSince(i); since != task.Never {
			s.parts[i].calm += now.Sub(max(since, s.lookedAt))
		}
	}
	s.lookedAt = now
	if s.producers == nil {
		s.producers, s.consumers = make(map[*client.Producer]waiting), make(map[*client.Consumer]waiting)
	}
	for _, c := range w.clients {
		for _, p := range c.Producers {
			if oldest, waits := p.Oldest(); !waits {
				delete(s.producers, p)
			} else {
				standsStill(w, s.producers, p, p.Partition(), int64(oldest)+w.followed(p.Partition()), p.Pending)
			}
		}
		for _, consumer := range c.Consumers {
			if end := w.ledger.End(consumer.Partition()); consumer.Over() || consumer.Position() >= end || consumer.MayWait(end) {
				delete(s.consumers, consumer)
			} else {
				standsStill(w, s.consumers, consumer, consumer.Partition(), consumer.Position(), func() string { return w.behind(consumer, "consumer") })
			}
		}
	}
}

// judgeSilence judges that a broker did not answer a request in time. The client closes the connection then, and tries again.
func (w *world) judgeSilence(address, request string, since task.Instant) {
	if w.healed || w.damaged() {
		return
	}
	w.lookAround()
	b, calm := w.brokerAt(address), task.Instant(0)
	for i := range w.standing.parts {
		calm = max(calm, w.calmSince(i))
	}
	if calm <= since && w.standing.hindered[b.id-1] <= since && w.standing.late.until <= since && !w.controllersHindered(since) {
		w.violate("Standstill", fmt.Sprintf("broker %d has not answered a request (%s) for %v, in which nothing hindered that%s",
			b.id, request, w.kernel.Now().Sub(since), w.describe()))
	}
}

// controllersHindered says whether something has hindered a broker that may be the controller: others ask it before they answer what concerns
// the metadata.
func (w *world) controllersHindered(since task.Instant) bool {
	return w.cluster != nil && slices.ContainsFunc(w.cluster.voters(), func(b *broker) bool { return w.standing.hindered[b.id-1] > since })
}

// mayBeLate says whether what the broker sent within the last so much time may have arrived much later.
func (w *world) mayBeLate(b *broker, within time.Duration) bool {
	if w.healed {
		return true
	}
	w.lookAround()
	s, since := &w.standing, w.kernel.Now().Add(-within)
	return s.hindered[b.id-1] > since || s.network > since || s.late.until > since
}

// followed returns how far followers have brought the high watermark. Where the network is bad they may be as far behind as it is slower than
// producers, and a record that waits for them does not stand still as long as they move.
func (w *world) followed(part ledger.Partition) int64 {
	if len(w.brokers) == 1 || planinfo.IsReliable(&w.plan.Network) {
		return 0
	}
	if p := w.shared(part.Index); p != nil {
		if led := w.leading(p); led != nil {
			return int64(led.HighWatermark())
		}
	}
	return 0
}

// standsStill notes how who stands, and reports it if it has stood so for too long.
func standsStill[T comparable](w *world, all map[T]waiting, who T, part ledger.Partition, at int64, what func() string) {
	calm := w.standing.calmness(part).calm
	before, known := all[who]
	if !known || before.at != at {
		all[who] = waiting{at, calm}
		return
	}
	if waited := calm - before.calm; waited > planinfo.StallTimeout {
		w.violate("Standstill", fmt.Sprintf("after %v in which nothing hindered that, %s%s", waited, what(), w.describe()))
	}
}
