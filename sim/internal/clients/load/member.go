package load

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/plan"
)

// maxPollInterval is Java's max.poll.interval.ms, which is also the rebalance timeout.
const maxPollInterval = 5 * time.Minute

// member is one process of a group's member. As in the real clients, its assignment changes only between
// two polls, it commits automatically what it has processed, and its heartbeats have a task of their own.
type member struct {
	*consumer
	coordinator coordinator
	group       *group
	slot        *slot
	spec        *plan.LoadMembers

	buffer       []delivery
	isProcessing bool
	isPollPaused bool
	canPoll      *task.Signal
	pollEnded    *task.Signal
	nextCommit   task.Instant

	memberID   string
	generation int32 // or the member epoch
	owned      []int32
	processed  []checkpoint // by partition
	isStable   bool         // the member has applied its latest assignment
	isEvicted  bool         // the coordinator no longer knows it, so its partitions are lost
	onStopped  func()       // if it is set, the member must leave

	needsAttention *task.Signal // wakes the task that rebalances
	needsHeartbeat *task.Signal
	nextHeartbeat  task.Instant
	lastHeartbeat  task.Instant
	needsRejoin    bool // of the classic protocol

	target  []int32 // of KIP-848
	topicID protocol.UUID
}

func startMember(s *slot) *member {
	c := s.group.run.newClient(s.host)
	loop := c.env.Loop
	m := &member{
		coordinator: coordinator{client: c, key: s.group.name, keyType: groupKey}, group: s.group, slot: s, spec: c.run.spec.Members,
		processed: make([]checkpoint, c.run.partitions), nextHeartbeat: task.Never,
		canPoll: task.NewSignal(loop), pollEnded: task.NewSignal(loop), needsAttention: task.NewSignal(loop), needsHeartbeat: task.NewSignal(loop),
	}
	m.consumer = startConsumer(c, func(d delivery) {
		m.buffer = append(m.buffer, d)
		m.positions[d.partition].buffered += c.run.spec.Records
		m.canPoll.Raise()
	})
	rebalance, heartbeat := m.rebalanceClassic, m.heartbeatClassic
	if m.spec.Protocol == "consumer" {
		rebalance, heartbeat = m.reconcile, m.heartbeatConsumer
		m.memberID = fmt.Sprintf("member-%d-%d", s.id, s.starts)
	}
	loop.Go("process", m.process)
	loop.Go("rebalance", func(t *task.Task) {
		if c.run.now() < c.run.spec.From { // __consumer_offsets must not be created before all brokers are ready
			c.poll(t, c.knowsAllLeaders)
		}
		rebalance(t)
		m.onStopped()
	})
	loop.Go("heartbeat", func(t *task.Task) {
		for {
			if m.now() < m.nextHeartbeat {
				m.needsHeartbeat.Wait(t, m.nextHeartbeat)
			} else {
				m.lastHeartbeat = m.now()
				heartbeat(t)
			}
		}
	})
	return m
}

func (m *member) scheduleHeartbeat(at task.Instant) {
	m.nextHeartbeat = at
	m.needsHeartbeat.Raise()
}

// process is the application's poll loop.
func (m *member) process(t *task.Task) {
	perRow := m.run.spec.Records
	m.nextCommit = m.now().Add(m.spec.CommitInterval)
	for {
		if m.now() >= m.nextCommit {
			m.nextCommit = m.now().Add(m.spec.CommitInterval)
			if m.isStable && m.coordinator.conn != nil && len(m.owned) > 0 { // nothing depends on the response
				m.send(m.coordinator.conn, m.commitRequest(), 9).Then(release)
			}
		}
		if m.isPollPaused || len(m.buffer) == 0 {
			m.canPoll.Wait(t, m.nextCommit)
			continue
		}
		count := min(len(m.buffer), max(1, m.spec.PollRecords/perRow))
		polled := m.buffer[:count]
		m.buffer, m.isProcessing = m.buffer[count:], true
		for _, d := range polled {
			m.positions[d.partition].buffered -= perRow
		}
		m.wakeFetchers()
		for _, d := range polled {
			if m.spec.Processing > 0 {
				// The time is counted in advance, because the load may end before the row is processed.
				length := time.Duration(perRow) * m.spec.Processing
				m.slot.busy += max(0, min(length, m.run.cluster.Plan.Virtual-m.run.now()))
				t.Sleep(m.now().Add(length))
			}
			m.processed[d.partition] = d.end
			m.group.onProcessed(d.row)
		}
		m.isProcessing = false
		m.pollEnded.Raise()
	}
}

// betweenPolls runs f once the application has processed the records that it has, and before it gets more.
func (m *member) betweenPolls(t *task.Task, f func()) {
	m.isPollPaused = true
	for m.isProcessing {
		m.pollEnded.Wait(t, task.Never)
	}
	f()
	m.isPollPaused = false
	m.canPoll.Raise()
}

func (m *member) commitRequest() *protocol.OffsetCommitRequest {
	var offsets []protocol.OffsetCommitRequestPartition
	for _, partition := range m.owned {
		if p := m.processed[partition]; m.positions[partition].isAssigned {
			offsets = append(offsets, protocol.OffsetCommitRequestPartition{
				PartitionIndex: partition, CommittedOffset: p.offset, CommittedLeaderEpoch: p.lastEpoch,
			})
		}
	}
	request := protocoltest.OffsetCommit(m.group.name, m.run.topic, offsets...)
	request.MemberId, request.GenerationIdOrMemberEpoch = m.memberID, m.generation
	return request
}

// commit waits until the processed offsets are committed, or the coordinator has rejected them.
func (m *member) commit(t *task.Task) {
	for len(m.owned) > 0 && !m.isEvicted {
		code := m.coordinator.ask(t, m.commitRequest(), 9, m.run.spec.Timeout, func(response protocol.Message) protocol.Error {
			return response.(*protocol.OffsetCommitResponse).Topics[0].Partitions[0].ErrorCode
		})
		if code != protocol.ErrStaleMemberEpoch { // a heartbeat will bring the new epoch
			return
		}
		t.Sleep(m.afterBackoff(0))
	}
}

// without returns the partitions that are not among the others.
func without(partitions, others []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(partitions), func(p int32) bool { return slices.Contains(others, p) })
}

// keepOnly gives up all other partitions, and drops their fetched records. It must run between polls.
func (m *member) keepOnly(kept []int32) {
	revoked := without(m.owned, kept)
	for _, partition := range revoked {
		m.positions[partition] = position{}
		m.group.onRevoked(partition)
	}
	m.owned = without(m.owned, revoked)
	m.buffer = slices.DeleteFunc(m.buffer, func(d delivery) bool { return !m.positions[d.partition].isAssigned })
	m.wakeFetchers()
}

// acquire takes the partitions that the member does not own yet, and resumes at their committed offsets.
func (m *member) acquire(t *task.Task, assignment []int32) {
	added := without(assignment, m.owned)
	if len(added) == 0 {
		return
	}
	m.owned = append(m.owned, added...)
	for _, partition := range added {
		m.group.onAssigned(partition)
	}
	request := protocoltest.OffsetFetch(m.group.name, m.run.topic, added...)
	code := m.coordinator.ask(t, request, 7, m.run.spec.Timeout, func(message protocol.Message) protocol.Error {
		response := message.(*protocol.OffsetFetchResponse)
		if response.ErrorCode != protocol.ErrNone {
			return response.ErrorCode
		}
		for _, p := range response.Topics[0].Partitions {
			if p.ErrorCode != protocol.ErrNone {
				return p.ErrorCode
			}
			m.processed[p.PartitionIndex] = checkpoint{max(p.CommittedOffset, 0), p.CommittedLeaderEpoch}
		}
		return protocol.ErrNone
	})
	if code != protocol.ErrNone {
		m.fail(t, code)
	}
	for _, partition := range added {
		m.assign(partition, m.processed[partition])
	}
}

// stop commits and gives up all partitions, before the member leaves.
func (m *member) stop(t *task.Task) {
	m.betweenPolls(t, func() {
		m.commit(t)
		m.keepOnly(nil)
	})
	m.isStable = false
	m.scheduleHeartbeat(task.Never)
}

// fail ends the run because of an error that no retry fixes, such as an invalid session timeout.
func (m *member) fail(t *task.Task, code protocol.Error) {
	m.run.Err = fmt.Errorf("the brokers reject a member of %s: %v", m.group.name, code)
	t.Sleep(task.Never)
}
