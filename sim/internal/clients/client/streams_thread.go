package client

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/plan"
)

// streamStreamsThread is the random stream of Streams threads.
const streamStreamsThread env.Stream = env.StreamSimulator + 206

// StreamsThread is a thread of a Kafka Streams application (KIP-1071). It processes no records, but
// opens and closes tasks as a real thread does. The application has two subtopologies: the first
// reads the source topic and writes a repartition topic, which the second reads. Every two threads
// form one process and share its state directory.
//
// It embeds Member to find its coordinator and send requests to it.
type StreamsThread struct {
	*Member
	tasks         []ledger.Partition // open tasks, as named by activeTask and standbyTask
	targetTasks   []ledger.Partition // the assignment from the coordinator
	reportedTasks []ledger.Partition // the tasks last reported to the coordinator
	status        []protocol.Status
	transitions   uint64
	closingUntil  task.Instant // when the current task transition ends; 0 if there is none
	endpoints     endpointCache
}

// The names of the subtopologies and internal topics.
const (
	firstSubtopology, secondSubtopology = "first", "second"
	repartitionTopic, changelogTopic    = "between-repartition", "counts-changelog"
)

func (c *Client) startStreamsThread(p MemberPlan) *StreamsThread {
	s := &StreamsThread{Member: c.newMember(p)}
	s.group.SetOwnerInvariant("TwoActive")
	c.Go("thread", s.run)
	return s
}

// activeTask represents an active task as a ledger.Partition, so that the ledger can check its
// ownership.
func activeTask(subtopology string, partition int32) ledger.Partition {
	return ledger.Partition{Topic: subtopology, Index: partition}
}

// standbyTask represents a standby task as a ledger.Partition.
func standbyTask(subtopology string, partition int32) ledger.Partition {
	return ledger.Partition{Topic: standbyPrefix + subtopology, Index: partition}
}

const standbyPrefix = "copy of "

// parseStandby returns a task's subtopology and whether it is a standby task.
func parseStandby(at ledger.Partition) (subtopology string, is bool) {
	return strings.CutPrefix(at.Topic, standbyPrefix)
}

// stateDir represents the process's state directory for a task as a ledger.Partition. The active
// and the standby task use the same directory.
func (s *StreamsThread) stateDir(of ledger.Partition) ledger.Partition {
	subtopology, _ := parseStandby(of)
	return ledger.Partition{Topic: fmt.Sprintf("folder of process %s for %s", s.processID(), subtopology), Index: of.Index}
}

func (s *StreamsThread) processID() string {
	return fmt.Sprintf("%d.%d", s.client.options.ID, s.plan.ID/2)
}

func (s *StreamsThread) run(t *task.Task) {
	for {
		if s.runDueThreadAction(t) {
			continue
		}
		if s.rejoin {
			s.closingUntil, s.generation, s.rejoin, s.tasks, s.targetTasks, s.reportedTasks, s.heartbeatStreak = 0, NoGeneration, false, nil, nil, nil, 0
		}
		if s.id == "" {
			s.id = fmt.Sprintf("thread-%d-%d-%d", s.client.options.ID, s.plan.ID, s.incarnation)
		}
		s.reconcileTasks()
		if s.commitTasks(t); s.rejoin {
			continue
		}
		s.streamsHeartbeat(t)
		t.Sleep(s.client.Now().Add(s.plan.Session / 8))
	}
}

// reconcileTasks closes and opens tasks to match the assignment. Half of the transitions take a
// random time.
func (s *StreamsThread) reconcileTasks() {
	now := s.client.Now()
	if slices.Equal(s.tasks, s.targetTasks) {
		s.closingUntil = 0
		return
	}
	if s.closingUntil == 0 {
		s.transitions++
		if s.closingUntil = now; s.client.Random(2, streamStreamsThread, s.plan.ID, s.transitions) == 0 {
			s.closingUntil = now.Add(time.Duration(s.client.Random(uint64(s.plan.Rebalance/2), streamStreamsThread, s.plan.ID, s.transitions, 1)))
		}
	}
	if now >= s.closingUntil {
		s.tasks, s.closingUntil = s.targetTasks, 0
	}
}

// runDueThreadAction runs the next planned action if it is due, and reports whether the thread
// restarted.
func (s *StreamsThread) runDueThreadAction(t *task.Task) bool {
	now := s.client.Now()
	if len(s.actions) == 0 || task.Instant(0).Add(s.actions[0].At) > now || now >= s.plan.StopAt {
		return false
	}
	action := s.actions[0]
	s.actions = s.actions[1:]
	until := min(now.Add(action.For), s.plan.StopAt)
	if action.Kind == plan.Hang || action.Kind == plan.Idle {
		t.Sleep(until)
		return false
	}
	if action.Kind == plan.Leave && s.generation > 0 {
		request := protocol.NewStreamsGroupHeartbeatRequest()
		request.GroupId, request.MemberId, request.MemberEpoch = s.plan.Group, s.id, leaveEpoch
		if reply := s.sendToCoordinator(t, request, 0, RequestTimeout); reply != nil {
			reply.Release()
		}
	}
	s.crash()
	s.tasks, s.targetTasks, s.reportedTasks, s.endpoints = nil, nil, nil, endpointCache{}
	t.Sleep(until)
	return true
}

// streamsHeartbeat sends a heartbeat and applies the response.
func (s *StreamsThread) streamsHeartbeat(t *task.Task) {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = s.plan.Group, s.id, max(s.generation, 0)
	held := slices.Clone(s.tasks)
	if request.MemberEpoch == 0 {
		request.Topology, request.RebalanceTimeoutMs, request.ProcessId = s.topology(), int32(s.plan.Rebalance.Milliseconds()), protocol.String(s.processID())
		request.UserEndpoint = &protocol.StreamsGroupHeartbeatRequestEndpoint{Host: s.id, Port: endpointPort}
	}
	request.EndpointInformationEpoch = s.endpoints.epoch
	if s.heartbeatStreak == 0 || !slices.Equal(held, s.reportedTasks) {
		none := func() []protocol.StreamsGroupHeartbeatRequestTaskIds {
			return []protocol.StreamsGroupHeartbeatRequestTaskIds{}
		}
		request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = none(), none(), none()
		for _, at := range held {
			subtopology, copied := parseStandby(at)
			row := protocol.StreamsGroupHeartbeatRequestTaskIds{SubtopologyId: subtopology, Partitions: []int32{at.Index}}
			if copied {
				request.StandbyTasks = append(request.StandbyTasks, row)
			} else {
				request.ActiveTasks = append(request.ActiveTasks, row)
			}
		}
	}
	s.findCoordinator(t)
	calledAt, term, process := s.client.Now(), s.coordinatorTerm(), s.incarnation
	reply := s.sendToCoordinator(t, request, 0, RequestTimeout)
	if reply == nil {
		if s.incarnation == process {
			s.heartbeatStreak = 0
		}
		return
	}
	defer reply.Release()
	response := reply.Message.(*protocol.StreamsGroupHeartbeatResponse)
	if response.ErrorCode != protocol.ErrNone {
		s.handleError("streams-heartbeat", response.ErrorCode, calledAt)
		s.heartbeatStreak = 0
		return
	}
	s.heartbeatStreak++
	s.reportedTasks, s.generation, s.status = held, response.MemberEpoch, slices.Clone(response.Status)
	s.endpoints.update(response)
	var owns []ledger.Partition
	for _, at := range held {
		if owns = append(owns, s.stateDir(at)); !strings.HasPrefix(at.Topic, standbyPrefix) {
			owns = append(owns, at)
		}
	}
	s.group.CheckOwnership(s.incarnationName(), int64(calledAt), int64(s.client.Now()), owns, term.isCurrent(s.client))
	if response.ActiveTasks != nil {
		s.targetTasks = nil
		for _, row := range response.ActiveTasks {
			for _, p := range row.Partitions {
				s.targetTasks = append(s.targetTasks, activeTask(internSubtopology(row.SubtopologyId), p))
			}
		}
		for _, row := range response.StandbyTasks {
			for _, p := range row.Partitions {
				s.targetTasks = append(s.targetTasks, standbyTask(internSubtopology(row.SubtopologyId), p))
			}
		}
	}
}

// internSubtopology returns name as a constant, because the response's memory is reused.
func internSubtopology(name string) string {
	if name == firstSubtopology {
		return firstSubtopology
	}
	return secondSubtopology
}

func (s *StreamsThread) topology() *protocol.StreamsGroupHeartbeatTopology {
	info := func(name string) []protocol.StreamsGroupHeartbeatTopicInfo {
		return []protocol.StreamsGroupHeartbeatTopicInfo{{Name: s.plan.Group + "-" + name}}
	}
	return &protocol.StreamsGroupHeartbeatTopology{Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{
		{
			SubtopologyId: firstSubtopology, SourceTopics: []string{s.plan.Topic}, RepartitionSinkTopics: []string{s.plan.Group + "-" + repartitionTopic},
			// a source table, so that the task has standbys
			StateChangelogTopics: []protocol.StreamsGroupHeartbeatTopicInfo{{Name: s.plan.Topic}},
		},
		{SubtopologyId: secondSubtopology, RepartitionSourceTopics: info(repartitionTopic), StateChangelogTopics: info(changelogTopic)},
	}}
}

// Tasks returns the thread's open tasks.
func (s *StreamsThread) Tasks() []ledger.Partition { return s.tasks }

// AllTasks returns all active tasks of the application.
func (s *StreamsThread) AllTasks() (all []ledger.Partition) {
	for p := range s.plan.Partitions {
		all = append(all, activeTask(firstSubtopology, p), activeTask(secondSubtopology, p))
	}
	return all
}

// Source returns the topic that the application reads.
func (s *StreamsThread) Source() string { return s.plan.Topic }

// Pending describes why the thread is not stable, or returns "".
func (s *StreamsThread) Pending() string {
	switch {
	case s.generation <= 0:
		return s.client.Hooks().Subjects.Sprintf("thread %s of application %s is not in its group", s.name(), violation.Group(s.plan.Group))
	case len(s.status) > 0:
		return s.client.Hooks().Subjects.Sprintf("thread %s of application %s has status: %s",
			s.name(), violation.Group(s.plan.Group), s.status[0].StatusDetail)
	case !slices.Equal(s.tasks, s.targetTasks):
		return s.client.Hooks().Subjects.Sprintf("thread %s of application %s has %d tasks, want %d",
			s.name(), violation.Group(s.plan.Group), len(s.tasks), len(s.targetTasks))
	}
	return ""
}
