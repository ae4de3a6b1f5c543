package group

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
	"barnabas/fuzz/sample"
)

// streamThread is a thread of a word count application: subtopology 0 writes to a repartition
// topic, which the stateful subtopology 1 consumes.
type streamThread struct {
	h                *harness
	id               string
	process          string
	instance         protocol.NullString
	epoch            int32
	topologyEpoch    int32
	assigned         taskSet
	target           taskSet
	slow             bool // delays revocations
	sendsFullRequest bool // sends all fields, because a response was lost
	reported         taskSet
	status           []int8
	isTable          bool // subtopology 0 is stateful too
}

func wordCount(version int32) *protocol.StreamsGroupHeartbeatTopology {
	return &protocol.StreamsGroupHeartbeatTopology{Epoch: version, Subtopologies: []protocol.StreamsGroupHeartbeatSubtopology{
		{SubtopologyId: "0", SourceTopics: []string{"lines"}, RepartitionSinkTopics: []string{"words"}},
		{
			SubtopologyId: "1", RepartitionSourceTopics: []protocol.StreamsGroupHeartbeatTopicInfo{{Name: "words"}},
			StateChangelogTopics: []protocol.StreamsGroupHeartbeatTopicInfo{{Name: "counts"}},
		},
	}}
}

func (c *streamThread) poll(lost bool) {
	if !c.slow {
		c.assigned = c.target
	}
	r := protocol.NewStreamsGroupHeartbeatRequest()
	if c.epoch == 0 {
		r.Topology, r.RebalanceTimeoutMs, r.ProcessId = wordCount(c.topologyEpoch), 5000, protocol.String(c.process)
		if c.isTable {
			r.Topology.Subtopologies[0].StateChangelogTopics = []protocol.StreamsGroupHeartbeatTopicInfo{{Name: "lines"}}
		}
	}
	if c.epoch == 0 || c.sendsFullRequest || !c.assigned.equal(c.reported) {
		rows := func(r taskRole) []protocol.StreamsGroupHeartbeatRequestTaskIds {
			all := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
			forEachSubtopology(c.assigned, r, func(subtopology string, partitions, _ []int32) {
				all = append(all, protocol.StreamsGroupHeartbeatRequestTaskIds{SubtopologyId: subtopology, Partitions: partitions})
			})
			return all
		}
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = rows(roleActive), rows(roleStandby), rows(roleWarmup)
	}
	sent := c.assigned
	c.send(r, func(response *protocol.StreamsGroupHeartbeatResponse) {
		switch {
		case lost:
			c.sendsFullRequest = true
		case response.ErrorCode == protocol.ErrUnknownMemberId, response.ErrorCode == protocol.ErrFencedMemberEpoch:
			c.epoch, c.assigned, c.target, c.reported, c.sendsFullRequest = 0, nil, nil, nil, false
		case response.ErrorCode != protocol.ErrNone:
			c.h.t.Fatalf("heartbeat of %s: %s", c.id, response.ErrorMessage.Value)
		default:
			c.epoch, c.reported, c.sendsFullRequest, c.status = response.MemberEpoch, sent, false, nil
			for _, s := range response.Status {
				c.status = append(c.status, s.StatusCode)
			}
			if response.Status == nil {
				c.h.t.Fatalf("the response to %s has no status list", c.id)
			}
			if response.ActiveTasks != nil {
				var all []assignedTask
				for r, rows := range [numRoles][]protocol.StreamsGroupHeartbeatResponseTaskIds{response.ActiveTasks, response.StandbyTasks, response.WarmupTasks} {
					for _, row := range rows {
						all = appendTasks(all, taskRole(r), row.SubtopologyId, row.Partitions, nil, 0)
					}
				}
				c.target = newSortedSet(all)
			}
		}
	})
}

// send sends a heartbeat as core/api does, and creates the missing internal topics.
func (c *streamThread) send(r *protocol.StreamsGroupHeartbeatRequest, then func(*protocol.StreamsGroupHeartbeatResponse)) {
	w := c.h
	r.GroupId, r.MemberId, r.MemberEpoch, r.InstanceId = groupID, c.id, c.epoch, c.instance
	w.runStep(func() {
		if err := w.groups.CheckStreamsHeartbeat(r); err != nil {
			w.t.Fatalf("%v", err)
		}
		if w.groups.TryFastStreamsHeartbeat(r, func(response *protocol.StreamsGroupHeartbeatResponse, _ error) { then(response) }) {
			return
		}
		w.decide(w.groups.StreamsHeartbeatBytes(r), func() {
			w.groups.StreamsHeartbeat(Client{}, r, func(response *protocol.StreamsGroupHeartbeatResponse, wanted []protocol.CreatableTopic, _ error) {
				then(response)
				for _, t := range wanted {
					w.setPartitions(t.Name, t.NumPartitions)
				}
			})
		})
	})
}

func (c *streamThread) leave() {
	c.epoch, c.assigned, c.target = leaveEpoch, nil, nil
	c.send(protocol.NewStreamsGroupHeartbeatRequest(), func(*protocol.StreamsGroupHeartbeatResponse) {})
}

// restart stops a static member, and starts it again with another member ID.
func (c *streamThread) restart(process string) {
	c.epoch = staticLeaveEpoch
	c.send(protocol.NewStreamsGroupHeartbeatRequest(), func(*protocol.StreamsGroupHeartbeatResponse) {})
	*c = streamThread{h: c.h, id: c.id + "'", process: process, instance: c.instance}
}

// Under random member actions and topic changes, no task is active on two members, no process has a
// task twice, and replaying the log, compacted or not, reproduces the in-memory state. Afterwards
// the members' numbers of active tasks differ by at most one.
func TestATaskNeverHasTwoOwners(t *testing.T) {
	sample.Checks(t, 10)
	rapid.Check(t, func(t *rapid.T) {
		atOnce, standbys := rapid.SampledFrom([]int{0, 1000}).Draw(t, "max inline assignment"), rapid.IntRange(0, 2).Draw(t, "standbys")
		w := newHarness(t, func(s *Config) {
			s.Streams.MaxInlineAssignment, s.Streams.StandbyReplicasOf = atOnce, func(string) int { return standbys }
		})
		w.setPartitions("lines", 3)
		var all []*streamThread
		made := 0
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			n := len(all)
			switch kind := rapid.IntRange(0, 10).Draw(t, "action"); {
			case n == 0 || kind == 0 && n < 6:
				made++
				all = append(all, &streamThread{h: w, id: fmt.Sprintf("t%d", made), process: rapid.SampledFrom([]string{"p", "q", "r"}).Draw(t, "process")})
				if rapid.Bool().Draw(t, "static") {
					all[n].instance = protocol.String(all[n].id)
				}
			case kind == 10 && all[n-1].instance.Valid:
				all[n-1].restart(rapid.SampledFrom([]string{all[n-1].process, "p"}).Draw(t, "process"))
			case kind == 1: // the thread crashes
				i := rapid.IntRange(0, n-1).Draw(t, "thread")
				all = slices.Delete(all, i, i+1)
			case kind == 2:
				i := rapid.IntRange(0, n-1).Draw(t, "thread")
				all[i].leave()
				all = slices.Delete(all, i, i+1)
			case kind == 3:
				all[rapid.IntRange(0, n-1).Draw(t, "thread")].slow = rapid.Bool().Draw(t, "slow")
			case kind == 4:
				w.advance(time.Duration(rapid.IntRange(1, 4000).Draw(t, "ms")) * time.Millisecond)
			default:
				all[rapid.IntRange(0, n-1).Draw(t, "thread")].poll(kind == 5)
			}
			checkTasks(w, all)
		}
		for range 60 {
			for _, c := range all {
				c.slow = false
				c.poll(false)
			}
			w.advance(time.Second)
			checkTasks(w, all)
		}
		checkConvergedTasks(w, all, standbys)
	})
}

func checkTasks(w *harness, all []*streamThread) {
	owner, within := make(map[taskID]string), make(map[string]string)
	for _, c := range all {
		for _, t := range c.assigned {
			if other := owner[t.taskID]; t.role == roleActive && other != "" {
				w.t.Fatalf("%s and %s both have active task %v\n%s", other, c.id, t.taskID, dump(w.groups))
			} else if t.role == roleActive {
				owner[t.taskID] = c.id
			}
			at := fmt.Sprint(c.process, t.taskID)
			if other := within[at]; other != "" {
				w.t.Fatalf("%s and %s of process %s both have %v\n%s", other, c.id, c.process, t.taskID, dump(w.groups))
			}
			within[at] = c.id
		}
	}
	want := dump(w.groups)
	for _, log := range [][][]byte{w.log, w.compacted()} {
		if got := dump(w.load(log)); got != want {
			w.t.Fatalf("state in memory:\n%s\nafter a replay:\n%s", want, got)
		}
	}
}

func checkConvergedTasks(w *harness, all []*streamThread, standbys int) {
	if len(all) == 0 {
		return
	}
	lowest, highest, active, copies, processes := 1000, 0, 0, 0, make(map[string]bool)
	for _, c := range all {
		n := 0
		for _, t := range c.assigned {
			if t.role == roleActive {
				n++
			} else {
				copies++
			}
		}
		lowest, highest, active = min(lowest, n), max(highest, n), active+n
		processes[c.process] = true
		if len(c.status) > 0 || !c.assigned.equal(c.target) {
			w.t.Fatalf("%s does not stabilize: status %v\n%s", c.id, c.status, dump(w.groups))
		}
	}
	if want := 3 * min(standbys, len(processes)-1); active != 6 || highest-lowest > 1 || copies != want {
		w.t.Fatalf("%d active tasks, %d to %d per member; standbys: got %d, want %d\n%s", active, lowest, highest, copies, want, dump(w.groups))
	}
}

// The first members get a status that explains the initial delay. Internal topics are created with
// the right partition counts.
func TestAnApplicationStarts(t *testing.T) {
	w := newHarness(t, func(s *Config) { s.Streams.InitialDelayOf = func(string) time.Duration { return 3 * time.Second } })
	one, two := &streamThread{h: w, id: "one", process: "p"}, &streamThread{h: w, id: "two", process: "q"}
	one.poll(false)
	if !slices.Equal(one.status, []int8{statusMissingSourceTopics, statusAssignmentDelayed}) {
		t.Errorf("status without the source topic: got %v", one.status)
	}
	w.setPartitions("lines", 4)
	one.poll(false)
	if !slices.Equal(one.status, []int8{statusMissingInternalTopics, statusAssignmentDelayed}) || w.topics.At("words") != 4 || w.topics.At("counts") != 4 {
		t.Errorf("with the source topic: got status %v and topics %v", one.status, w.topics.Keys())
	}
	one.poll(false)
	two.poll(false)
	if !slices.Equal(one.status, []int8{statusAssignmentDelayed}) || len(one.target) > 0 {
		t.Errorf("with all topics: got status %v and tasks %v", one.status, one.target)
	}
	w.advance(3 * time.Second)
	one.poll(false)
	two.poll(false)
	if len(one.target) != 4 || len(two.target) != 4 {
		t.Errorf("unexpected task counts %d and %d", len(one.target), len(two.target))
	}
	w.setPartitions("lines", 5)
	if one.poll(false); !slices.Contains(one.status, statusIncorrectlyPartitionedTopics) {
		t.Errorf("status after the source topic grew: got %v", one.status)
	}
}

// A new topology is rejected while the old version of the application runs. Afterwards it is
// accepted, and the group keeps its offsets.
func TestANewTopology(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("lines", 1)
	one := &streamThread{h: w, id: "one", process: "p"}
	for range 3 {
		one.poll(false)
	}
	r := protocol.NewStreamsGroupHeartbeatRequest()
	next := &streamThread{h: w, id: "next", process: "p"}
	r.Topology, r.RebalanceTimeoutMs, r.ProcessId = wordCount(0), 5000, protocol.String("p")
	r.Topology.Subtopologies[1].StateChangelogTopics[0].Name = "sums"
	r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = []protocol.StreamsGroupHeartbeatRequestTaskIds{}, []protocol.StreamsGroupHeartbeatRequestTaskIds{}, []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	try := func() (code protocol.Error) {
		next.send(r, func(response *protocol.StreamsGroupHeartbeatResponse) { code = response.ErrorCode })
		return code
	}
	if got := try(); got != protocol.ErrInvalidRequest {
		t.Errorf("new topology while the old version runs: got %s", got)
	}
	one.leave()
	if got := try(); got != protocol.ErrNone || !strings.Contains(fmt.Sprint(w.topics.Keys()), "sums") {
		t.Errorf("new topology after the old version stopped: got %s and topics %v", got, w.topics.Keys())
	}
}

func TestWhichStreamsHeartbeatsAreRejected(t *testing.T) {
	w := newHarness(t)
	none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	for name, c := range map[string]struct {
		want   protocol.Error
		change func(*protocol.StreamsGroupHeartbeatRequest)
	}{
		"fine":                    {protocol.ErrNone, func(*protocol.StreamsGroupHeartbeatRequest) {}},
		"no group":                {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.GroupId = "" }},
		"static":                  {protocol.ErrNone, func(r *protocol.StreamsGroupHeartbeatRequest) { r.InstanceId = protocol.String("i") }},
		"empty instance ID":       {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.InstanceId = protocol.String("") }},
		"no topology":             {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.Topology = nil }},
		"topology after the join": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.MemberEpoch = 5 }},
		"join without task lists": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.ActiveTasks = nil }},
		"invalid epoch":           {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.MemberEpoch = -2 }},
		"source topic regex": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[0].SourceTopicRegex = []string{".*"}
		}},
		"internal topic of the brokers": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[1].StateChangelogTopics[0].Name = "__consumer_offsets"
		}},
		"no topic name": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[1].StateChangelogTopics[0].Name = "a/b"
		}},
		"no source": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies = []testSubtopology{{SubtopologyId: "0"}}
		}},
		"internal source": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[0].SourceTopics = []string{"__consumer_offsets"}
		}},
		"unwritten repartition topic": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[0].RepartitionSinkTopics = nil
		}},
		"some task lists null": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.MemberEpoch, r.Topology, r.StandbyTasks = 5, nil, nil
		}},
		"copartition index out of range": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[0].CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{SourceTopics: []int16{1}}}
		}},
	} {
		r := protocol.NewStreamsGroupHeartbeatRequest()
		r.GroupId, r.MemberId, r.RebalanceTimeoutMs, r.Topology = groupID, "m", 1000, wordCount(0)
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = none, none, none
		c.change(r)
		code := protocol.ErrNone
		if err := w.groups.CheckStreamsHeartbeat(r); err != nil {
			code, _ = errorCodeAndMessage(err)
		}
		if code != c.want {
			t.Errorf("%s: got %s, want %s", name, code, c.want)
		}
	}
}

func TestAMemberThatLeavesMayEndTheApplication(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("words", 2)
	stays, leaves := &streamThread{h: w, id: "stays"}, &streamThread{h: w, id: "leaves"}
	stays.joinWithSources("words")
	leaves.joinWithSources("words")
	leaves.epoch = leaveEpoch
	leaves.send(&protocol.StreamsGroupHeartbeatRequest{ShutdownApplication: true}, func(*protocol.StreamsGroupHeartbeatResponse) {})
	stays.send(protocol.NewStreamsGroupHeartbeatRequest(), func(response *protocol.StreamsGroupHeartbeatResponse) {
		if len(response.Status) != 1 || response.Status[0].StatusCode != statusShutdownApplication {
			t.Errorf("status of the remaining member: got %+v", response.Status)
		}
	})
}

// The previous epoch is for a member that missed a response. It ends when the member has used the
// current one and its assignment has changed since.
func TestPreviousStreamsEpochEnds(t *testing.T) {
	w := newHarness(t)
	w.setPartitions("lines", 1)
	one := &streamThread{h: w, id: "one", process: "p"}
	one.poll(false)
	previous := one.epoch
	one.poll(false)
	w.setPartitions("lines", 0)
	one.poll(false)
	m := streamsJoin(nil)
	m.MemberId, m.MemberEpoch = one.id, previous
	if code := w.streamsHeartbeat(m).ErrorCode; code != protocol.ErrFencedMemberEpoch {
		t.Errorf("heartbeat in epoch %d after %d: got %s, want FENCED_MEMBER_EPOCH", previous, one.epoch, code)
	}
}

// A revocation and a grant of released tasks keep the member epoch, and their responses are lost.
func TestLostAssignmentIsSentAgain(t *testing.T) {
	w := newHarness(t, func(*Config) {})
	w.setPartitions("lines", 3)
	one, two := &streamThread{h: w, id: "one", process: "p"}, &streamThread{h: w, id: "two", process: "q"}
	for range 6 {
		one.poll(false)
		w.advance(time.Second)
	}
	two.poll(false)
	for range 4 {
		w.advance(time.Second)
		for _, c := range []*streamThread{one, two} {
			c.poll(true)
			c.poll(false)
		}
	}
	checkConvergedTasks(w, []*streamThread{one, two}, 0)
}
