package group

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
)

// thread is a thread of a Kafka Streams application. It counts words: subtopology 0 writes to a topic that subtopology 1 reads, and that has a
// state.
type thread struct {
	w       *world
	id      string
	process string
	epoch   int32
	version int32 // of the topology
	has     taskSet
	told    taskSet
	slow    bool // it takes its time to give up tasks
	full    bool // it says everything anew, since an answer was lost
	sent    taskSet
	status  []int8
	isTable bool // subtopology 0 is stateful too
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

func (c *thread) act(lost bool) {
	if !c.slow {
		c.has = c.told
	}
	r := protocol.NewStreamsGroupHeartbeatRequest()
	if c.epoch == 0 {
		r.Topology, r.RebalanceTimeoutMs, r.ProcessId = wordCount(c.version), 5000, protocol.String(c.process)
		if c.isTable {
			r.Topology.Subtopologies[0].StateChangelogTopics = []protocol.StreamsGroupHeartbeatTopicInfo{{Name: "lines"}}
		}
	}
	if c.epoch == 0 || c.full || !c.has.isSame(c.sent) {
		rows := func(r role) []protocol.StreamsGroupHeartbeatRequestTaskIds {
			all := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
			forEachSubtopology(c.has, r, func(subtopology string, partitions, _ []int32) {
				all = append(all, protocol.StreamsGroupHeartbeatRequestTaskIds{SubtopologyId: subtopology, Partitions: partitions})
			})
			return all
		}
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = rows(roleActive), rows(roleStandby), rows(roleWarmup)
	}
	sent := c.has
	c.send(r, func(answer *protocol.StreamsGroupHeartbeatResponse) {
		switch {
		case lost:
			c.full = true
		case answer.ErrorCode == protocol.ErrUnknownMemberId, answer.ErrorCode == protocol.ErrFencedMemberEpoch:
			c.epoch, c.has, c.told, c.sent, c.full = 0, nil, nil, nil, false
		case answer.ErrorCode != protocol.ErrNone:
			c.w.t.Fatalf("%s got %s", c.id, answer.ErrorMessage.Value)
		default:
			c.epoch, c.sent, c.full, c.status = answer.MemberEpoch, sent, false, nil
			for _, s := range answer.Status {
				c.status = append(c.status, s.StatusCode)
			}
			if answer.Status == nil {
				c.w.t.Fatalf("%s is not told of its status", c.id)
			}
			if answer.ActiveTasks != nil {
				var all []streamTask
				for r, rows := range [roles][]protocol.StreamsGroupHeartbeatResponseTaskIds{answer.ActiveTasks, answer.StandbyTasks, answer.WarmupTasks} {
					for _, row := range rows {
						all = appendTasks(all, role(r), row.SubtopologyId, row.Partitions, nil, 0)
					}
				}
				c.told = newSortedSet(all)
			}
		}
	})
}

// send sends a heartbeat the way core/api does, and has the topics made that are wanted.
func (c *thread) send(r *protocol.StreamsGroupHeartbeatRequest, then func(*protocol.StreamsGroupHeartbeatResponse)) {
	w := c.w
	r.GroupId, r.MemberId, r.MemberEpoch = groupID, c.id, c.epoch
	w.in(func() {
		if err := w.groups.CheckStreamsHeartbeat(r); err != nil {
			w.t.Fatalf("%v", err)
		}
		if w.groups.KeepStreamsAlive(r, func(answer *protocol.StreamsGroupHeartbeatResponse, _ error) { then(answer) }) {
			return
		}
		w.decide(w.groups.StreamsHeartbeatBytes(r), func() {
			w.groups.StreamsHeartbeat(Client{}, r, func(answer *protocol.StreamsGroupHeartbeatResponse, wanted []protocol.CreatableTopic, _ error) {
				then(answer)
				for _, t := range wanted {
					w.make(t.Name, t.NumPartitions)
				}
			})
		})
	})
}

func (c *thread) leave() {
	c.epoch, c.has, c.told = epochLeft, nil, nil
	c.send(protocol.NewStreamsGroupHeartbeatRequest(), func(*protocol.StreamsGroupHeartbeatResponse) {})
}

// Whatever members and topics do: nobody works on a task that another one works on, no process has a task twice, and a replay of the log,
// compacted or not, gives the state that memory has. When all is quiet, everybody works on as many tasks as the others, or one more.
func TestATaskNeverHasTwoOwners(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		atOnce, standbys := rapid.SampledFrom([]int{0, 1000}).Draw(t, "assigned at once"), rapid.IntRange(0, 2).Draw(t, "standbys")
		w := newWorld(t, func(s *Settings) {
			s.Streams.AtOnceMax, s.Streams.StandbysOf = atOnce, func(string) int { return standbys }
		})
		w.make("lines", 3)
		var all []*thread
		made := 0
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			n := len(all)
			switch kind := rapid.IntRange(0, 9).Draw(t, "what happens"); {
			case n == 0 || kind == 0 && n < 6:
				made++
				all = append(all, &thread{w: w, id: fmt.Sprintf("t%d", made), process: rapid.SampledFrom([]string{"p", "q", "r"}).Draw(t, "process")})
			case kind == 1: // it dies
				i := rapid.IntRange(0, n-1).Draw(t, "thread")
				all = slices.Delete(all, i, i+1)
			case kind == 2:
				i := rapid.IntRange(0, n-1).Draw(t, "thread")
				all[i].leave()
				all = slices.Delete(all, i, i+1)
			case kind == 3:
				all[rapid.IntRange(0, n-1).Draw(t, "thread")].slow = rapid.Bool().Draw(t, "slow")
			case kind == 4:
				w.pass(time.Duration(rapid.IntRange(1, 4000).Draw(t, "ms")) * time.Millisecond)
			default:
				all[rapid.IntRange(0, n-1).Draw(t, "thread")].act(kind == 5)
			}
			checkTasks(w, all)
		}
		for range 60 {
			for _, c := range all {
				c.slow = false
				c.act(false)
			}
			w.pass(time.Second)
			checkTasks(w, all)
		}
		restingTasks(w, all, standbys)
	})
}

func checkTasks(w *world, all []*thread) {
	owner, within := make(map[spot]string), make(map[string]string)
	for _, c := range all {
		for _, t := range c.has {
			if other := owner[t.spot]; t.role == roleActive && other != "" {
				w.t.Fatalf("%s and %s both work on %v\n%s", other, c.id, t.spot, dump(w.groups))
			} else if t.role == roleActive {
				owner[t.spot] = c.id
			}
			at := fmt.Sprint(c.process, t.spot)
			if other := within[at]; other != "" {
				w.t.Fatalf("%s and %s of process %s both have %v\n%s", other, c.id, c.process, t.spot, dump(w.groups))
			}
			within[at] = c.id
		}
	}
	want := dump(w.groups)
	for _, log := range [][][]byte{w.log, w.compacted()} {
		if got := dump(w.load(log)); got != want {
			w.t.Fatalf("memory has\n%s\na replay gives\n%s", want, got)
		}
	}
}

func restingTasks(w *world, all []*thread, standbys int) {
	if len(all) == 0 {
		return
	}
	least, most, active, copies, processes := 1000, 0, 0, 0, make(map[string]bool)
	for _, c := range all {
		n := 0
		for _, t := range c.has {
			if t.role == roleActive {
				n++
			} else {
				copies++
			}
		}
		least, most, active = min(least, n), max(most, n), active+n
		processes[c.process] = true
		if len(c.status) > 0 || !c.has.isSame(c.told) {
			w.t.Fatalf("%s does not come to rest: status %v\n%s", c.id, c.status, dump(w.groups))
		}
	}
	if want := 3 * min(standbys, len(processes)-1); active != 6 || most-least > 1 || copies != want {
		w.t.Fatalf("%d tasks are worked on, by members with %d to %d each, and there are %d copies, not %d\n%s", active, least, most, copies, want, dump(w.groups))
	}
}

// The first members wait for more, and learn why. Topics between subtopologies are made with the partitions that they need.
func TestAnApplicationStarts(t *testing.T) {
	w := newWorld(t, func(s *Settings) { s.Streams.DelayOf = func(string) time.Duration { return 3 * time.Second } })
	one, two := &thread{w: w, id: "one", process: "p"}, &thread{w: w, id: "two", process: "q"}
	one.act(false)
	if !slices.Equal(one.status, []int8{statusMissingSources, statusAssignmentDelays}) {
		t.Errorf("without its topic, the application is told %v", one.status)
	}
	w.make("lines", 4)
	one.act(false)
	if !slices.Equal(one.status, []int8{statusMissingInternal, statusAssignmentDelays}) || w.topics.At("words") != 4 || w.topics.At("counts") != 4 {
		t.Errorf("with its topic, it is told %v, and there are topics %v", one.status, w.topics.Keys())
	}
	one.act(false)
	two.act(false)
	if !slices.Equal(one.status, []int8{statusAssignmentDelays}) || len(one.told) > 0 {
		t.Errorf("with all topics, it is told %v, and has tasks %v", one.status, one.told)
	}
	w.pass(3 * time.Second)
	one.act(false)
	two.act(false)
	if len(one.told) != 4 || len(two.told) != 4 {
		t.Errorf("the members have %d and %d tasks", len(one.told), len(two.told))
	}
	w.make("lines", 5)
	if one.act(false); !slices.Contains(one.status, statusWrongPartitions) {
		t.Errorf("after its topic has grown, it is told %v", one.status)
	}
}

// A new version of an application takes the place of the last one when that has ended, and goes on at its offsets. Before, it is refused.
func TestANewTopology(t *testing.T) {
	w := newWorld(t)
	w.make("lines", 1)
	one := &thread{w: w, id: "one", process: "p"}
	for range 3 {
		one.act(false)
	}
	r := protocol.NewStreamsGroupHeartbeatRequest()
	next := &thread{w: w, id: "next", process: "p"}
	r.Topology, r.RebalanceTimeoutMs, r.ProcessId = wordCount(0), 5000, protocol.String("p")
	r.Topology.Subtopologies[1].StateChangelogTopics[0].Name = "sums"
	r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = []protocol.StreamsGroupHeartbeatRequestTaskIds{}, []protocol.StreamsGroupHeartbeatRequestTaskIds{}, []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	try := func() (code protocol.Error) {
		next.send(r, func(answer *protocol.StreamsGroupHeartbeatResponse) { code = answer.ErrorCode })
		return code
	}
	if got := try(); got != protocol.ErrInvalidRequest {
		t.Errorf("beside the old version, the new one got %s", got)
	}
	one.leave()
	if got := try(); got != protocol.ErrNone || !strings.Contains(fmt.Sprint(w.topics.Keys()), "sums") {
		t.Errorf("after the old version, the new one got %s, and topics %v", got, w.topics.Keys())
	}
}

func TestWhichStreamsHeartbeatsAreRefused(t *testing.T) {
	w := newWorld(t)
	none := []protocol.StreamsGroupHeartbeatRequestTaskIds{}
	for name, c := range map[string]struct {
		want   protocol.Error
		change func(*protocol.StreamsGroupHeartbeatRequest)
	}{
		"fine":          {protocol.ErrNone, func(*protocol.StreamsGroupHeartbeatRequest) {}},
		"no group":      {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.GroupId = "" }},
		"static":        {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.InstanceId = protocol.String("i") }},
		"no topology":   {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.Topology = nil }},
		"late topology": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.MemberEpoch = 5 }},
		"joins at work": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.ActiveTasks = nil }},
		"no such epoch": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) { r.MemberEpoch = -2 }},
		"by expression": {protocol.ErrInvalidRequest, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[0].SourceTopicRegex = []string{".*"}
		}},
		"brokers' topic": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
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
		"beyond topics": {protocol.ErrStreamsInvalidTopology, func(r *protocol.StreamsGroupHeartbeatRequest) {
			r.Topology.Subtopologies[0].CopartitionGroups = []protocol.StreamsGroupHeartbeatCopartitionGroup{{SourceTopics: []int16{1}}}
		}},
	} {
		r := protocol.NewStreamsGroupHeartbeatRequest()
		r.GroupId, r.MemberId, r.RebalanceTimeoutMs, r.Topology = groupID, "m", 1000, wordCount(0)
		r.ActiveTasks, r.StandbyTasks, r.WarmupTasks = none, none, none
		c.change(r)
		code := protocol.ErrNone
		if err := w.groups.CheckStreamsHeartbeat(r); err != nil {
			code, _ = refusal(err)
		}
		if code != c.want {
			t.Errorf("%s: %s, not %s", name, code, c.want)
		}
	}
}

func TestAMemberThatLeavesMayEndTheApplication(t *testing.T) {
	w := newWorld(t)
	w.make("words", 2)
	stays, leaves := &thread{w: w, id: "stays"}, &thread{w: w, id: "leaves"}
	stays.joinReading("words")
	leaves.joinReading("words")
	leaves.epoch = epochLeft
	leaves.send(&protocol.StreamsGroupHeartbeatRequest{ShutdownApplication: true}, func(*protocol.StreamsGroupHeartbeatResponse) {})
	stays.send(protocol.NewStreamsGroupHeartbeatRequest(), func(answer *protocol.StreamsGroupHeartbeatResponse) {
		if len(answer.Status) != 1 || answer.Status[0].StatusCode != statusShutdown {
			t.Errorf("the member that stays is told %+v", answer.Status)
		}
	})
}

// The previous epoch is for a member that missed a response. It ends when the member has used the
// current one and its assignment has changed since.
func TestPreviousStreamsEpochEnds(t *testing.T) {
	w := newWorld(t)
	w.make("lines", 1)
	one := &thread{w: w, id: "one", process: "p"}
	one.act(false)
	previous := one.epoch
	one.act(false)
	w.make("lines", 0)
	one.act(false)
	m := streamsJoin(nil)
	m.MemberId, m.MemberEpoch = one.id, previous
	if code := w.streamsHeartbeat(m).ErrorCode; code != protocol.ErrFencedMemberEpoch {
		t.Errorf("heartbeat in epoch %d after %d: got %s, want FENCED_MEMBER_EPOCH", previous, one.epoch, code)
	}
}
