package core

import (
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// sessions says when the controller here last heard of each broker. It is not in the metadata: another controller gives everybody a
// fresh session.
type sessions struct {
	broker *Broker
	last   ordered.Map[int32, task.Instant]
	timer  task.Timer
	known  ordered.Map[int32, int64] // up to which offset each broker last said that it knows the metadata
	given  ordered.Map[int32, int64] // what others have to know before a broker may stop
	asking []asking                  // answers that wait until all brokers know something

	looking bool         // it has fired, and is set again
	due     task.Instant // when it is to fire

	ways      ordered.Map[int32, *wire.Connection] // on which each broker's heartbeats come
	suspected ordered.Map[int32, task.Instant]     // when each broker was last suspected to be dead
	reachable ordered.Map[int32, reachability]     // on dedicated controllers; kept across terms
	leaving   ordered.Map[int32, bool]             // brokers whose partitions are being given to others
	term      int                                  // how often the controller here has begun to decide

	reconnectBy ordered.Map[int32, task.Instant] // see expectReconnect

	balanced task.Instant // when leaders were last brought back to their places
	looked   task.Instant // when partitions were last looked at that wait for something
}

func (s *sessions) length() time.Duration {
	return s.broker.options.Settings.Duration("broker.session.timeout.ms")
}

func (s *sessions) heard(id int32) {
	s.last.Set(id, s.broker.env.Loop.Now())
	if s.isWatched(id) && !s.timer.IsSet() && !s.looking {
		s.watchOn()
	}
}

// isWatched says whether a broker may be found dead. The only voter is not: while it is, nobody could say so.
func (s *sessions) isWatched(id int32) bool { return id != s.broker.self || !s.broker.quorum.IsAlone() }

// begun notes that a broker has a new process.
func (s *sessions) begun(id int32) {
	s.heard(id)
	s.known.Delete(id)
	s.given.Delete(id)
}

// lives says whether the broker was heard of lately.
func (s *sessions) lives(id int32) bool {
	last, ok := s.last.Get(id)
	return ok && s.broker.env.Loop.Now().Sub(last) < s.length()
}

// begin watches the brokers that are registered, and those that will be.
func (s *sessions) begin() {
	now := s.broker.env.Loop.Now()
	s.last, s.balanced, s.looked = ordered.Map[int32, task.Instant]{}, now, now
	s.known, s.given = ordered.Map[int32, int64]{}, ordered.Map[int32, int64]{}
	s.ways, s.suspected, s.leaving = ordered.Map[int32, *wire.Connection]{}, ordered.Map[int32, task.Instant]{}, ordered.Map[int32, bool]{}
	s.term++
	s.broker.controller.AwaitAll()
	for id := range s.broker.controller.Image().Brokers.All {
		s.heard(id)
		s.expectReconnect(id, discoveryTime)
	}
	s.suspectAll()
}

// end is told that the controller here decides no more. Who waits for all brokers is told so: the next controller can say what they know.
func (s *sessions) end() {
	s.timer.Stop()
	waiting := s.asking
	s.asking = nil
	for _, w := range waiting {
		w.done(protocol.ErrNotController)
	}
}

func (s *sessions) watchOn() {
	loop := s.broker.env.Loop
	s.due = loop.Now().Add(s.length() / 8)
	loop.Arm(&s.timer, s.due, func() {
		s.looking = true
		s.forgive(loop.Now().Sub(s.due))
		s.fenceSilent()
		s.balance()
		s.lookAtPartitions()
		s.looking = false
		s.watchOn()
	})
}

// balance gives partitions back to the replicas that are to lead them. Otherwise a broker that was away would lead nothing for ever.
func (s *sessions) balance() {
	b := s.broker
	settings := b.options.Settings
	interval := time.Duration(settings.Int("leader.imbalance.check.interval.seconds")) * time.Second
	if now := b.env.Loop.Now(); settings.Bool("auto.leader.rebalance.enable") && now.Sub(s.balanced) >= interval {
		s.balanced = now
		m := protocol.NewElectLeadersRequest()
		m.TopicPartitions = nil // all
		records, _ := b.controller.ElectLeaders(m)
		b.append(records, func(error) {})
	}
}

// partitionsPause is how often partitions are looked at that wait for something: for the end of a move, which no replica brings by coming to
// be in sync, or for a leader.
const partitionsPause = 10 * time.Second

func (s *sessions) lookAtPartitions() {
	if now := s.broker.env.Loop.Now(); now.Sub(s.looked) >= partitionsPause {
		s.looked = now
		s.broker.append(s.broker.controller.CompleteMoves(), func(error) {})
		s.electUnclean()
	}
}

// electUnclean has partitions led that may lose records rather than be without a leader.
// If there are more than one step may change, it continues when those are committed.
func (s *sessions) electUnclean() {
	b := s.broker
	most := b.env.Limits.Of(env.LimitLeaderChanges)
	records := b.controller.ElectUnclean(most)
	b.tell(b.controller.Losses(records))
	b.append(records, func(err error) {
		if err == nil && len(records) >= most {
			b.env.Loop.Later(func() {
				if b.quorum.Leads() && !b.isOver() {
					s.electUnclean()
				}
			})
		}
	})
}

// handedOver says whether all brokers in service know who leads what a broker has led that wants to stop. It has just given that away
// when this is asked first.
func (s *sessions) handedOver(id int32) bool {
	if _, ok := s.given.Get(id); !ok {
		s.given.Set(id, int64(s.broker.quorum.End())-1)
	}
	for other, b := range s.broker.controller.Image().Brokers.All {
		if other != id && !b.Fenced && !b.Stopping && s.known.At(other) < s.given.At(id) {
			return false
		}
	}
	return true
}

// stoodStill is how late a look may be before this process counts as having stood still, as that of a laptop that slept.
const stoodStill = time.Second

// forgive gives all brokers the time in which this process stood still: whatever they said then could not be heard, and they may have stood
// still themselves.
func (s *sessions) forgive(late time.Duration) {
	if late < stoodStill {
		return
	}
	for id, last := range s.last.All {
		s.last.Set(id, min(s.broker.env.Loop.Now(), last.Add(late)))
	}
}

// fenceSilent fences brokers that have been silent for too long.
func (s *sessions) fenceSilent() {
	b := s.broker
	for id, broker := range b.controller.Image().Brokers.All {
		if !broker.Fenced && s.isWatched(id) && !s.lives(id) && !s.leaving.At(id) {
			b.env.Talk.Say(fmt.Sprintf("broker %d has been silent for %v: others lead its partitions now", id, s.length()))
			s.fence(id)
			return // the image has changed: the next one's turn comes with the next look
		}
	}
}

// fence takes a broker out of service. There may be thousands of partitions, so others get them in pieces, and the rest goes on meanwhile. It
// is fenced with the last piece: a controller that ends before finds the broker in service, and begins again.
func (s *sessions) fence(id int32) {
	b, term := s.broker, s.term
	s.leaving.Set(id, true)
	b.env.Loop.Go("give a broker's partitions to others", func(t *task.Task) {
		for s.term == term && b.quorum.Leads() && !b.isOver() {
			records, all := b.controller.FencePiece(id, b.env.Limits.Of(env.LimitLeaderChanges))
			b.tell(b.controller.Losses(records))
			b.append(records, func(error) {})
			if all {
				if mutant.On(mutant.FencedOnlyOnce) {
					s.electUnclean()
					return
				}
				s.leaving.Delete(id)
				s.electUnclean()
				return
			}
			t.Yield()
		}
	})
}
