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

// brokerSessions says when the controller here last heard of each broker. It is not in the metadata: another controller gives everybody a
// fresh session.
type brokerSessions struct {
	broker          *Broker
	lastHeartbeat   ordered.Map[int32, task.Instant]
	timer           task.Timer
	metadataOffsets ordered.Map[int32, int64] // up to which offset each broker last said that it knows the metadata
	shutdownOffsets ordered.Map[int32, int64] // what others have to know before a broker may stop
	waiters         []brokerWaiter            // answers that wait until all brokers know something

	isChecking bool         // it has fired, and is set again
	nextCheck  task.Instant // when it is to fire

	heartbeatConns ordered.Map[int32, *wire.Connection] // on which each broker's heartbeats come
	lastSuspected  ordered.Map[int32, task.Instant]     // when each broker was last suspected to be dead
	reachable      ordered.Map[int32, reachability]     // on dedicated controllers; kept across terms
	fencing        ordered.Map[int32, bool]             // brokers whose partitions are being given to others
	term           int                                  // how often the controller here has begun to decide

	reconnectBy ordered.Map[int32, task.Instant] // see expectReconnect

	lastRebalance      task.Instant // when leaders were last brought back to their places
	lastPartitionCheck task.Instant // when partitions were last looked at that wait for something
}

func (s *brokerSessions) timeout() time.Duration {
	return s.broker.options.Settings.Duration("broker.session.timeout.ms")
}

func (s *brokerSessions) touch(id int32) {
	s.lastHeartbeat.Set(id, s.broker.env.Loop.Now())
	if s.isMonitored(id) && !s.timer.IsSet() && !s.isChecking {
		s.scheduleCheck()
	}
}

// isMonitored says whether a broker may be found dead. The only voter is not: while it is, nobody could say so.
func (s *brokerSessions) isMonitored(id int32) bool {
	return id != s.broker.self || !s.broker.quorum.IsSoleVoter()
}

// onRegistered notes that a broker has a new process.
func (s *brokerSessions) onRegistered(id int32) {
	s.touch(id)
	s.metadataOffsets.Delete(id)
	s.shutdownOffsets.Delete(id)
}

// isAlive says whether the broker was heard of lately.
func (s *brokerSessions) isAlive(id int32) bool {
	last, ok := s.lastHeartbeat.Get(id)
	return ok && s.broker.env.Loop.Now().Sub(last) < s.timeout()
}

// activate watches the brokers that are registered, and those that will be.
func (s *brokerSessions) activate() {
	now := s.broker.env.Loop.Now()
	s.lastHeartbeat, s.lastRebalance, s.lastPartitionCheck = ordered.Map[int32, task.Instant]{}, now, now
	s.metadataOffsets, s.shutdownOffsets = ordered.Map[int32, int64]{}, ordered.Map[int32, int64]{}
	s.heartbeatConns, s.lastSuspected, s.fencing = ordered.Map[int32, *wire.Connection]{}, ordered.Map[int32, task.Instant]{}, ordered.Map[int32, bool]{}
	s.term++
	s.broker.controller.AwaitAllHeartbeats()
	for id := range s.broker.controller.Image().Brokers.All {
		s.touch(id)
		s.expectReconnect(id, controllerDiscoveryGrace)
	}
	s.suspectAll()
}

// deactivate is told that the controller here decides no more. Who waits for all brokers is told so: the next controller can say what they know.
func (s *brokerSessions) deactivate() {
	s.timer.Stop()
	waiting := s.waiters
	s.waiters = nil
	for _, w := range waiting {
		w.done(protocol.ErrNotController)
	}
}

func (s *brokerSessions) scheduleCheck() {
	loop := s.broker.env.Loop
	s.nextCheck = loop.Now().Add(s.timeout() / 8)
	loop.Arm(&s.timer, s.nextCheck, func() {
		s.isChecking = true
		s.extendAfterStall(loop.Now().Sub(s.nextCheck))
		s.fenceExpired()
		s.rebalanceLeaders()
		s.checkPartitions()
		s.isChecking = false
		s.scheduleCheck()
	})
}

// rebalanceLeaders gives partitions back to the replicas that are to lead them. Otherwise a broker that was away would lead nothing for ever.
func (s *brokerSessions) rebalanceLeaders() {
	b := s.broker
	settings := b.options.Settings
	interval := time.Duration(settings.Int("leader.imbalance.check.interval.seconds")) * time.Second
	if now := b.env.Loop.Now(); settings.Bool("auto.leader.rebalance.enable") && now.Sub(s.lastRebalance) >= interval {
		s.lastRebalance = now
		m := protocol.NewElectLeadersRequest()
		m.TopicPartitions = nil // all
		records, _ := b.controller.ElectLeaders(m)
		b.appendRecords(records, func(error) {})
	}
}

// partitionCheckInterval is how often partitions are looked at that wait for something: for the end of a move, which no replica brings by coming to
// be in sync, or for a leader.
const partitionCheckInterval = 10 * time.Second

func (s *brokerSessions) checkPartitions() {
	if now := s.broker.env.Loop.Now(); now.Sub(s.lastPartitionCheck) >= partitionCheckInterval {
		s.lastPartitionCheck = now
		s.broker.appendRecords(s.broker.controller.CompleteReassignments(), func(error) {})
		s.electUnclean()
	}
}

// electUnclean has partitions led that may lose records rather than be without a leader.
// If there are more than one step may change, it continues when those are committed.
func (s *brokerSessions) electUnclean() {
	b := s.broker
	limit := b.env.Limits.Of(env.LimitLeaderChanges)
	records := b.controller.ElectUnclean(limit)
	b.logChanges(b.controller.DescribeDataLoss(records))
	b.appendRecords(records, func(err error) {
		if err == nil && len(records) >= limit {
			b.env.Loop.Later(func() {
				if b.quorum.IsLeader() && !b.isStopped() {
					s.electUnclean()
				}
			})
		}
	})
}

// isHandoverComplete says whether all brokers in service know who leads what a broker has led that wants to stop. It has just given that away
// when this is asked first.
func (s *brokerSessions) isHandoverComplete(id int32) bool {
	if _, ok := s.shutdownOffsets.Get(id); !ok {
		s.shutdownOffsets.Set(id, int64(s.broker.quorum.End())-1)
	}
	for other, b := range s.broker.controller.Image().Brokers.All {
		if other != id && !b.Fenced && !b.Stopping && s.metadataOffsets.At(other) < s.shutdownOffsets.At(id) {
			return false
		}
	}
	return true
}

// stallThreshold is how late a look may be before this process counts as having stood still, as that of a laptop that slept.
const stallThreshold = time.Second

// extendAfterStall gives all brokers the time in which this process stood still: whatever they said then could not be heard, and they may have stood
// still themselves.
func (s *brokerSessions) extendAfterStall(late time.Duration) {
	if late < stallThreshold {
		return
	}
	for id, last := range s.lastHeartbeat.All {
		s.lastHeartbeat.Set(id, min(s.broker.env.Loop.Now(), last.Add(late)))
	}
}

// fenceExpired fences brokers that have been silent for too long.
func (s *brokerSessions) fenceExpired() {
	b := s.broker
	for id, broker := range b.controller.Image().Brokers.All {
		if !broker.Fenced && s.isMonitored(id) && !s.isAlive(id) && !s.fencing.At(id) {
			b.env.Talk.Say(fmt.Sprintf("broker %d has been silent for %v: others lead its partitions now", id, s.timeout()))
			s.fence(id)
			return // the image has changed: the next one's turn comes with the next look
		}
	}
}

// fence takes a broker out of service. There may be thousands of partitions, so others get them in pieces, and the rest goes on meanwhile. It
// is fenced with the last piece: a controller that ends before finds the broker in service, and begins again.
func (s *brokerSessions) fence(id int32) {
	b, term := s.broker, s.term
	s.fencing.Set(id, true)
	b.env.Loop.Go("give a broker's partitions to others", func(t *task.Task) {
		for s.term == term && b.quorum.IsLeader() && !b.isStopped() {
			records, all := b.controller.FenceChunk(id, b.env.Limits.Of(env.LimitLeaderChanges))
			b.logChanges(b.controller.DescribeDataLoss(records))
			b.appendRecords(records, func(error) {})
			if all {
				if mutant.On(mutant.FencedOnlyOnce) {
					s.electUnclean()
					return
				}
				s.fencing.Delete(id)
				s.electUnclean()
				return
			}
			t.Yield()
		}
	})
}
