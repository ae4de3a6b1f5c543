package core

import (
	"time"

	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// brokerSessions tracks the brokers' heartbeats on the active controller. This state is not in the
// metadata, so a new controller gives every broker a fresh session.
type brokerSessions struct {
	broker          *Broker
	lastHeartbeat   ordered.Map[int32, task.Instant]
	timer           task.Timer
	electionTimer   task.Timer                // see scheduleElectionRetry
	metadataOffsets ordered.Map[int32, int64] // from each broker's last heartbeat
	shutdownOffsets ordered.Map[int32, int64] // what the others must apply before a stopping broker may exit
	waiters         []brokerWaiter            // AwaitBrokers calls that wait for brokers to apply the metadata

	health     ordered.Map[int32, reportedHealth]
	probations ordered.Map[int32, probation]

	isChecking bool         // the timer's callback is running, and will rearm it
	nextCheck  task.Instant // when the timer is due

	heartbeatConns map[int32]*wire.Connection
	suspicions     ordered.Map[int32, *suspicion] // also on standby controllers; see suspect
	verdicts       map[int32]verdict              // the last time that each broker was declared dead
	reachable      map[int32]reachability         // on dedicated controllers; kept across terms
	fencing        ordered.Map[int32, bool]       // the brokers in fenceQueue
	fenceQueue     []int32                        // brokers to fence; the leaderships of the first are being moved
	term           int                            // counts this node's activations as controller

	reconnectBy ordered.Map[int32, task.Instant] // each broker's deadline for opening a heartbeat connection

	nextOldBrokerLog ordered.Map[int32, task.Instant] // see rejectsRelease

	lastRebalance      task.Instant // time of the last preferred leader election
	lastPartitionCheck task.Instant // when reassignments and unclean elections were last checked

	isReplicationCheckDue bool // see checkReplication
}

func (s *brokerSessions) init(b *Broker) {
	s.broker = b
	s.heartbeatConns = make(map[int32]*wire.Connection)
	s.verdicts = make(map[int32]verdict)
	s.reachable = make(map[int32]reachability)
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

// isMonitored reports whether a broker's session can expire. That of the only voter cannot, because
// no controller exists while it is down.
func (s *brokerSessions) isMonitored(id int32) bool {
	return id != s.broker.self || !s.broker.quorum.IsSoleVoter()
}

// onRegistered resets the session of a broker that has registered a new process.
func (s *brokerSessions) onRegistered(id int32) {
	s.touch(id)
	s.restartProbation(id)
	s.suspicions.Delete(id)
	s.metadataOffsets.Delete(id)
	s.shutdownOffsets.Delete(id)
}

// isAlive reports whether the broker's session has not expired.
func (s *brokerSessions) isAlive(id int32) bool {
	last, ok := s.lastHeartbeat.Get(id)
	return ok && s.broker.env.Loop.Now().Sub(last) < s.timeout()
}

// activate starts fresh sessions for all registered brokers when this node becomes the active
// controller.
func (s *brokerSessions) activate() {
	now := s.broker.env.Loop.Now()
	s.lastHeartbeat, s.lastRebalance, s.lastPartitionCheck = ordered.Map[int32, task.Instant]{}, now, now
	s.metadataOffsets, s.shutdownOffsets = ordered.Map[int32, int64]{}, ordered.Map[int32, int64]{}
	clear(s.heartbeatConns)
	s.fencing = ordered.Map[int32, bool]{}
	s.fenceQueue, s.health = nil, ordered.Map[int32, reportedHealth]{}
	s.probations = ordered.Map[int32, probation]{}
	s.term++
	s.isReplicationCheckDue = true
	s.broker.controller.AwaitAllHeartbeats()
	for id := range s.broker.controller.Image().Brokers.All {
		s.touch(id)
		s.expectReconnect(id, controllerDiscoveryGrace)
	}
	s.suspectAll()
	s.scheduleElectionRetry()
}

// deactivate stops monitoring when this node resigns as controller. It fails the waiters with
// NOT_CONTROLLER, so that their requests are retried on the next controller.
func (s *brokerSessions) deactivate() {
	s.timer.Stop()
	s.suspicions = ordered.Map[int32, *suspicion]{}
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
		s.checkReplication()
		s.isChecking = false
		s.scheduleCheck()
	})
}

// partitionCheckInterval is how often the controller looks for leaderless partitions, and for
// reassignments that can complete without a further ISR change.
const partitionCheckInterval = 10 * time.Second

func (s *brokerSessions) checkPartitions() {
	if now := s.broker.env.Loop.Now(); now.Sub(s.lastPartitionCheck) >= partitionCheckInterval {
		s.lastPartitionCheck, s.isReplicationCheckDue = now, true
		s.broker.appendRecords(s.broker.controller.CompleteReassignments(), func(error) {})
		s.electUnclean()
	}
}

// electUnclean runs unclean elections for the leaderless partitions that allow them. If there are
// more than one step may change, it continues once those are committed.
func (s *brokerSessions) electUnclean() {
	b := s.broker
	limit := b.env.Knobs.Of(simhook.KnobLeaderChanges)
	records := b.controller.ElectUnclean(limit)
	b.controller.LogDataLoss(b.env.Log, records)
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

// isHandoverComplete reports whether all other live brokers know the new leaders of a stopping
// broker's partitions. The first call comes right after the leaderships were moved, and records the
// offset to wait for.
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

// stallThreshold is how late the timer must fire for the process to count as stalled, as on a
// suspended laptop.
const stallThreshold = time.Second

// extendAfterStall extends all sessions by the length of a stall. Heartbeats could not be received
// during it, and the brokers may have been stalled too.
func (s *brokerSessions) extendAfterStall(late time.Duration) {
	if late < stallThreshold {
		return
	}
	for id, last := range s.lastHeartbeat.All {
		s.lastHeartbeat.Set(id, min(s.broker.env.Loop.Now(), last.Add(late)))
	}
	for _, c := range s.suspicions.All {
		c.refusingSince = task.Never
	}
}

// fenceExpired fences all brokers whose sessions have expired, such as those of a lost rack.
func (s *brokerSessions) fenceExpired() {
	b := s.broker
	if b.controllerCalls[channelHeartbeat] > 0 {
		s.touch(b.self) // a local heartbeat has no timeout, and may wait long for its commit
	}
	for id, broker := range b.controller.Image().Brokers.All {
		// The heartbeat that unfences a broker waits for its commit, and the broker sends no other meanwhile.
		if committed := b.image.Brokers.At(id); !broker.Fenced && committed != nil && committed.Fenced {
			s.touch(id)
		}
		if !broker.Fenced && s.isMonitored(id) && !s.isAlive(id) && !s.fencing.At(id) {
			event.ControllerSessionExpired.Logf(b.env.Log,
				"broker %d sent no heartbeat for %v: fencing it and moving its leaderships", id, s.timeout())
			s.fence(id)
		}
	}
}

// fence queues a broker for fencing. Brokers are fenced one at a time: a broker can be elected until
// its last chunk, so two whose chunks alternated would hand their leaderships back and forth.
func (s *brokerSessions) fence(id int32) {
	if s.fencing.At(id) {
		return
	}
	s.fencing.Set(id, true)
	s.restartProbation(id)
	if s.fenceQueue = append(s.fenceQueue, id); len(s.fenceQueue) == 1 {
		term := s.term
		s.broker.env.Loop.Go("fence brokers", func(t *task.Task) { s.drainFenceQueue(t, term) })
	}
}

// drainFenceQueue fences the queued brokers. Each may lead thousands of partitions, so leadership
// moves in chunks, with other work in between. The fencing record is in the last chunk. After a
// failover before that, the next controller sees an unfenced broker and starts over.
func (s *brokerSessions) drainFenceQueue(t *task.Task, term int) {
	b := s.broker
	for s.term == term && b.quorum.IsLeader() && !b.isStopped() {
		id := s.fenceQueue[0]
		records, all := b.controller.FenceChunk(id, b.env.Knobs.Of(simhook.KnobLeaderChanges))
		b.controller.LogDataLoss(b.env.Log, records)
		b.appendRecords(records, func(error) {})
		if all {
			s.fencing.Delete(id)
			if mutant.On(mutant.FencedOnlyOnce) {
				s.fencing.Set(id, true)
			}
			s.fenceQueue = s.fenceQueue[1:]
			if s.electUnclean(); len(s.fenceQueue) == 0 {
				return
			}
		}
		t.Yield()
	}
}
