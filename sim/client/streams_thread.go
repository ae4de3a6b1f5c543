package client

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// streamThread is of the draws of threads.
const streamThread env.Stream = env.StreamSimulator + 206

// Thread is a thread of a Kafka Streams application (KIP-1071). It processes nothing, but takes tasks and gives them up as real ones do. The
// application has two subtopologies: the first reads a topic and writes to another one, which the second reads. Two threads are one process,
// with one folder for the states of their tasks.
//
// It is a member of a group that speaks another protocol, so it finds and asks its coordinator as other members do.
type Thread struct {
	*Member
	has    []ledger.Partition // tasks that it works on, by the names of taskOf
	gets   []ledger.Partition // those that it is to have
	said   []ledger.Partition // those that the coordinator knows it has
	status []protocol.Status
	moves  uint64
	busy   task.Instant // until then it closes tasks; 0: it does not
	known  endpoints
}

// The subtopologies, and what is between them.
const (
	firstSubtopology, secondSubtopology = "first", "second"
	betweenTopic, changelogTopic        = "between-repartition", "counts-changelog"
)

func (c *Client) startThread(p MemberPlan) *Thread {
	s := &Thread{Member: c.newMember(p)}
	s.group.Judges("TwoActive")
	c.env.Loop.Go("thread", s.run)
	return s
}

// taskOf names a task as if it were a partition of a topic.
func taskOf(subtopology string, partition int32) ledger.Partition {
	return ledger.Partition{Topic: subtopology, Index: partition}
}

// copyOf names a copy of a task's state.
func copyOf(subtopology string, partition int32) ledger.Partition {
	return ledger.Partition{Topic: copied + subtopology, Index: partition}
}

const copied = "copy of "

// isCopy says whether a task is a copy, and of which subtopology.
func isCopy(at ledger.Partition) (subtopology string, is bool) {
	return strings.CutPrefix(at.Topic, copied)
}

// folderOf names the folder that a process has for a task, or for its copy.
func (s *Thread) folderOf(of ledger.Partition) ledger.Partition {
	subtopology, _ := isCopy(of)
	return ledger.Partition{Topic: fmt.Sprintf("folder of process %s for %s", s.processID(), subtopology), Index: of.Index}
}

func (s *Thread) processID() string { return fmt.Sprintf("%d.%d", s.client.options.ID, s.plan.ID/2) }

func (s *Thread) run(t *task.Task) {
	for {
		if s.live(t) {
			continue
		}
		if s.rejoin {
			s.busy, s.generation, s.rejoin, s.has, s.gets, s.said, s.pulses = 0, noGeneration, false, nil, nil, nil, 0
		}
		if s.id == "" {
			s.id = fmt.Sprintf("thread-%d-%d-%d", s.client.options.ID, s.plan.ID, s.process)
		}
		s.change()
		if s.commitTasks(t); s.rejoin {
			continue
		}
		s.beatOnce(t)
		t.Sleep(s.client.env.Loop.Now().Add(s.plan.Session / 8))
	}
}

// change closes and opens tasks, as the coordinator wants. Some of that takes long.
func (s *Thread) change() {
	now := s.client.env.Loop.Now()
	if slices.Equal(s.has, s.gets) {
		s.busy = 0
		return
	}
	if s.busy == 0 {
		s.moves++
		if s.busy = now; s.client.draw(2, streamThread, s.plan.ID, s.moves) == 0 {
			s.busy = now.Add(time.Duration(s.client.draw(uint64(s.plan.Rebalance/2), streamThread, s.plan.ID, s.moves, 1)))
		}
	}
	if now >= s.busy {
		s.has, s.busy = s.gets, 0
	}
}

// live does the next deed that is due. It says whether the thread begins anew.
func (s *Thread) live(t *task.Task) bool {
	now := s.client.env.Loop.Now()
	if len(s.deeds) == 0 || task.Instant(0).Add(s.deeds[0].At) > now || now >= s.plan.StopAt {
		return false
	}
	deed := s.deeds[0]
	s.deeds = s.deeds[1:]
	until := min(now.Add(deed.For), s.plan.StopAt)
	if deed.Kind == plan.Hang || deed.Kind == plan.Idle {
		t.Sleep(until)
		return false
	}
	if deed.Kind == plan.Leave && s.generation > 0 {
		request := protocol.NewStreamsGroupHeartbeatRequest()
		request.GroupId, request.MemberId, request.MemberEpoch = s.plan.Group, s.id, leaves
		if reply := s.ask(t, request, 0, requestTimeout); reply != nil {
			reply.Release()
		}
	}
	s.die()
	s.has, s.gets, s.said, s.known = nil, nil, nil, endpoints{}
	t.Sleep(until)
	return true
}

// beatOnce sends a heartbeat, and takes over what the coordinator says.
func (s *Thread) beatOnce(t *task.Task) {
	request := protocol.NewStreamsGroupHeartbeatRequest()
	request.GroupId, request.MemberId, request.MemberEpoch = s.plan.Group, s.id, max(s.generation, 0)
	held := slices.Clone(s.has)
	if request.MemberEpoch == 0 {
		request.Topology, request.RebalanceTimeoutMs, request.ProcessId = s.topology(), int32(s.plan.Rebalance.Milliseconds()), protocol.String(s.processID())
		request.UserEndpoint = &protocol.StreamsGroupHeartbeatRequestEndpoint{Host: s.id, Port: endpointPort}
	}
	request.EndpointInformationEpoch = s.known.epoch
	if s.pulses == 0 || !slices.Equal(held, s.said) {
		none := func() []protocol.StreamsGroupHeartbeatRequestTaskIds {
			return []protocol.StreamsGroupHeartbeatRequestTaskIds{}
		}
		request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = none(), none(), none()
		for _, at := range held {
			subtopology, copied := isCopy(at)
			row := protocol.StreamsGroupHeartbeatRequestTaskIds{SubtopologyId: subtopology, Partitions: []int32{at.Index}}
			if copied {
				request.StandbyTasks = append(request.StandbyTasks, row)
			} else {
				request.ActiveTasks = append(request.ActiveTasks, row)
			}
		}
	}
	s.find(t)
	call, reign, process := s.client.env.Loop.Now(), s.reign(), s.process
	reply := s.ask(t, request, 0, requestTimeout)
	if reply == nil {
		if s.process == process {
			s.pulses = 0
		}
		return
	}
	defer reply.Release()
	answer := reply.Message.(*protocol.StreamsGroupHeartbeatResponse)
	if answer.ErrorCode != protocol.ErrNone {
		s.refused("streams-heartbeat", answer.ErrorCode, call)
		s.pulses = 0
		return
	}
	s.pulses++
	s.said, s.generation, s.status = held, answer.MemberEpoch, slices.Clone(answer.Status)
	s.known.learn(answer)
	var owns []ledger.Partition
	for _, at := range held {
		if owns = append(owns, s.folderOf(at)); !strings.HasPrefix(at.Topic, copied) {
			owns = append(owns, at)
		}
	}
	s.group.Keeps(s.holder(), int64(call), int64(s.client.env.Loop.Now()), owns, reign.lasts(s.client))
	if answer.ActiveTasks != nil {
		s.gets = nil
		for _, row := range answer.ActiveTasks {
			for _, p := range row.Partitions {
				s.gets = append(s.gets, taskOf(subtopologyOf(row.SubtopologyId), p))
			}
		}
		for _, row := range answer.StandbyTasks {
			for _, p := range row.Partitions {
				s.gets = append(s.gets, copyOf(subtopologyOf(row.SubtopologyId), p))
			}
		}
	}
}

// subtopologyOf returns the name as a constant: the answer's memory is used again.
func subtopologyOf(name string) string {
	if name == firstSubtopology {
		return firstSubtopology
	}
	return secondSubtopology
}

func (s *Thread) topology() *protocol.StreamsGroupHeartbeatTopology {
	info := func(name string) []protocol.StreamsGroupHeartbeatTopicInfo {
		return []protocol.StreamsGroupHeartbeatTopicInfo{{Name: s.plan.Group + "-" + name}}
	}
	return &protocol.StreamsGroupHeartbeatTopology{Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{
		{
			SubtopologyId: firstSubtopology, SourceTopics: []string{s.plan.Topic}, RepartitionSinkTopics: []string{s.plan.Group + "-" + betweenTopic},
			StateChangelogTopics: []protocol.StreamsGroupHeartbeatTopicInfo{{Name: s.plan.Topic}}, // a table, so that it has standbys
		},
		{SubtopologyId: secondSubtopology, RepartitionSourceTopics: info(betweenTopic), StateChangelogTopics: info(changelogTopic)},
	}}
}

// Tasks returns what the thread works on.
func (s *Thread) Tasks() []ledger.Partition { return s.has }

// AllTasks returns all tasks that the application has.
func (s *Thread) AllTasks() (all []ledger.Partition) {
	for p := range s.plan.Partitions {
		all = append(all, taskOf(firstSubtopology, p), taskOf(secondSubtopology, p))
	}
	return all
}

// Source returns the topic that the application reads.
func (s *Thread) Source() string { return s.plan.Topic }

// Pending says why the thread is not at rest, or nothing.
func (s *Thread) Pending() string {
	switch {
	case s.generation <= 0:
		return fmt.Sprintf("thread %s of application %s is not in its group", s.name(), s.plan.Group)
	case len(s.status) > 0:
		return fmt.Sprintf("thread %s of application %s is told: %s", s.name(), s.plan.Group, s.status[0].StatusDetail)
	case !slices.Equal(s.has, s.gets):
		return fmt.Sprintf("thread %s of application %s has %d tasks, and is to have %d", s.name(), s.plan.Group, len(s.has), len(s.gets))
	}
	return ""
}
