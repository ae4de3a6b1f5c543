package group

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// testingT is the part of testing.T and rapid.T that the harness uses.
type testingT interface {
	Helper()
	Fatalf(format string, args ...any)
}

// harness is an in-memory partition of __consumer_offsets, with its groups and their topics.
type harness struct {
	t         testingT
	loop      *task.Loop
	groups    *Groups
	log       [][]byte
	batch     *record.Builder
	bytes     int
	responses []func(error)
	isStalled bool // nothing commits
	topics    ordered.Map[string, int32]
	version   int64
	work      []func() // pending background work
	ids       byte
	logLines  []string
	timeouts  map[string]Timeouts // per-group overrides
	epoch     int32               // the coordinator epoch
}

func newHarness(t testingT, change ...func(*Config)) *harness {
	w := &harness{t: t, loop: task.NewLoop(task.Instant(time.Hour), nil), version: 1, epoch: 1}
	w.groups = w.load(w.log, change...)
	return w
}

// load replays a log into new Groups.
func (w *harness) load(log [][]byte, change ...func(*Config)) *Groups {
	s := Config{
		MinSessionTimeout: time.Second, MaxSessionTimeout: time.Hour, InitialRebalanceDelay: time.Second, MaxSize: 1000, MaxMetadataBytes: 100,
		Retention: time.Hour, RetentionInterval: time.Hour, MaxGroupBytes: func() int { return 1 << 20 },
		MaxMemberBytes: func() int { return 1 << 20 },
		Consumer: ConsumerConfig{
			MaxSize: 1000, Assignors: []string{AssignorUniform, AssignorRange},
			MaxInlineAssignment: 1000, Upgrade: true, Downgrade: true,
			TimeoutsOf: func(group string) Timeouts {
				if own, ok := w.timeouts[group]; ok {
					return own
				}
				return Timeouts{Session: 10 * time.Second, Heartbeat: time.Second, AssignmentInterval: time.Second}
			},
		},
	}
	s.Share = ShareConfig{MaxSize: 1000, MaxInlineAssignment: 1000, TimeoutsOf: s.Consumer.TimeoutsOf}
	s.Streams = StreamsConfig{
		MaxSize: 1000, MaxInlineAssignment: 1000, TimeoutsOf: s.Consumer.TimeoutsOf,
		InitialDelayOf: func(string) time.Duration { return 0 }, StandbyReplicasOf: func(string) int { return 0 },
	}
	for _, f := range change {
		f(&s)
	}
	g := New(w, Options{Config: s, Topics: w, Work: w, Log: event.Func(func(text string) { w.logLines = append(w.logLines, text) }), NewID: func() [16]byte {
		w.ids++
		return [16]byte{15: w.ids}
	}})
	for _, batch := range log {
		if err := g.Replay(batch); err != nil {
			w.t.Fatalf("replay: %v", err)
		}
	}
	return g
}

// The following methods implement Host.

func (w *harness) Now() task.Instant { return w.loop.Now() }

func (*harness) LimitExpiry(now env.Timestamp) env.Timestamp { return now }

func (*harness) Hit(simhook.Probe) {}

func (w *harness) Wall() env.Timestamp {
	return env.Timestamp(w.loop.Now() / task.Instant(time.Millisecond))
}
func (w *harness) Epoch() int32          { return w.epoch }
func (w *harness) Respond(f func(error)) { w.responses = append(w.responses, f) }

func (w *harness) At(when task.Instant, decide func()) *task.Timer {
	timer := &task.Timer{}
	w.loop.Arm(timer, when, func() { w.decide(0, decide) })
	return timer
}

func (w *harness) NextOffset() record.Offset {
	next := record.Offset(1000 * len(w.log))
	if w.batch != nil {
		next += record.Offset(w.batch.Count())
	}
	return next
}

func (w *harness) SetProducer(producer int64, epoch int16) {
	w.batch, w.bytes = record.NewBuilder(nil, record.TransactionalBatch, 0), 0
	w.batch.SetProducer(producer, epoch, -1)
}

func (w *harness) Append(key, value []byte) {
	if w.batch == nil {
		w.batch, w.bytes = record.NewBuilder(nil, 0, 0), 0
	}
	w.batch.Append(int64(w.Wall()), key, value)
	w.bytes += len(key) + len(value)
}

// decide runs f as one decision. Its records must fit into the space that was reserved beforehand.
func (w *harness) decide(requestBytes int, f func()) {
	room := w.groups.MaxDecisionBytes() + requestBytes
	f()
	if w.batch != nil {
		if w.bytes > room {
			w.t.Fatalf("a decision appended %d bytes, but only %d were reserved", w.bytes, room)
		}
		w.log = append(w.log, w.batch.Finish(record.Offset(1000*len(w.log))))
		w.batch = nil
	}
	for _, g := range w.groups.groups.All {
		if g.classic.hasStaleTotals() {
			w.t.Fatalf("a decision left group %s with stale totals", g.id)
		}
		if n := g.memoryBytes(); !g.isResized && n != g.measuredBytes {
			w.t.Fatalf("a decision resized group %s from %d to %d bytes without marking it", g.id, g.measuredBytes, n)
		}
	}
	w.groups.memoryBytes()
	if w.isStalled {
		return
	}
	responses := w.responses
	w.responses = nil
	for _, f := range responses {
		f(nil)
	}
}

// The following methods implement env.Workers. Background work runs as late as possible.

func (w *harness) Slots() int { return 1 }
func (w *harness) Enter() int { return 0 }
func (w *harness) Leave(int)  {}

func (w *harness) Do(f func(int)) *task.Pending[task.Done] {
	p := task.NewPending[task.Done](w.loop)
	w.work = append(w.work, func() {
		f(0)
		p.Complete(task.Done{}, nil)
	})
	return p
}

// The following methods implement Topics.

func (w *harness) ID(name string) protocol.UUID {
	id, _ := w.Topic(name)
	return id
}

func (w *harness) Topic(name string) (id protocol.UUID, partitions int32) {
	if partitions = w.topics.At(name); partitions > 0 {
		copy(id[:], name)
	}
	return id, partitions
}

func (w *harness) Names() []string { return w.topics.Keys() }
func (w *harness) Version() int64  { return w.version }

// setPartitions sets a topic's partition count. A count of 0 deletes the topic.
func (w *harness) setPartitions(topic string, partitions int32) {
	w.topics.Set(topic, partitions)
	if partitions == 0 {
		w.topics.Delete(topic)
	}
	w.version++
}

type eventFunc func()

func (f eventFunc) Happen() { f() }

// runStep runs f in an event loop step, followed by the tasks that it schedules.
func (w *harness) runStep(f func()) {
	w.loop.Step(w.loop.Now(), nil, []task.Input{eventFunc(f)})
	for w.loop.Busy() {
		w.loop.Step(w.loop.Now(), nil, nil)
	}
}

// advance moves the clock forward and completes background work.
func (w *harness) advance(d time.Duration) {
	for end := w.loop.Now().Add(d); ; {
		work := w.work
		w.work = nil
		for _, f := range work {
			w.loop.Step(w.loop.Now(), []task.Input{eventFunc(f)}, nil)
		}
		next := min(end, max(w.loop.NextDeadline(), w.loop.Now()))
		w.loop.Step(next, nil, nil)
		if next == end && len(w.work) == 0 && w.loop.NextDeadline() > end && !w.loop.Busy() {
			return
		}
	}
}

// compacted returns the fully compacted log: the last record of each key, in log order.
func (w *harness) compacted() [][]byte {
	last := make(map[string]int)
	var all []record.Record
	for _, batch := range w.log {
		h, err := record.Check(batch)
		if err != nil {
			w.t.Fatalf("%v", err)
		}
		_ = record.Walk(batch[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			last[string(r.Key)] = len(all)
			all = append(all, *r)
			return nil
		})
	}
	if len(all) == 0 {
		return nil
	}
	b := record.NewBuilder(nil, 0, 0)
	for i, r := range all {
		if last[string(r.Key)] == i {
			b.Append(0, r.Key, r.Value)
		}
	}
	return [][]byte{b.Finish(0)}
}

// dump formats the persistent state of all consumer groups.
func dump(s *Groups) string {
	var b strings.Builder
	for id, g := range s.groups.All {
		if dumpShare(&b, id, g) || dumpStreams(&b, id, g) {
			continue
		}
		c := g.asConsumer()
		if c == nil {
			fmt.Fprintf(&b, "%s: classic, %q, generation %d\n", id, g.classic.protocolType.Value, g.classic.generation)
			continue
		}
		fmt.Fprintf(&b, "%s: epoch %d, hash %d, target %d\n", id, c.epoch, c.metadataHash, c.assignmentEpoch)
		for name, m := range c.members.All {
			fmt.Fprintf(&b, "  %s: %x %+v target %v\n", name, encodeVersioned(m.metadata, 0), m.currentAssignment, m.target)
		}
		for regex, topics := range c.resolvedRegexes.All {
			fmt.Fprintf(&b, "  %s matches %v\n", regex, topics)
		}
		for instanceID, member := range c.staticMembers.All {
			fmt.Fprintf(&b, "  %s is %s\n", instanceID, member)
		}
		for key, s := range c.subscriptions.All {
			fmt.Fprintf(&b, "  %d subscribe to %q\n", s.members, key)
		}
		var owned []topicPartition
		for _, m := range c.members.All {
			owned = slices.Concat(owned, m.assigned, m.revoking)
		}
		for _, p := range owned {
			fmt.Fprintf(&b, "  %v %d owned by %s\n", p.topic, p.partition, c.owners[p.key()])
		}
		fmt.Fprintf(&b, "  %d owned\n", len(c.owners))
	}
	return b.String()
}

func dumpShare(b *strings.Builder, id string, g *group) bool {
	c, is := groupAs[*shareGroup](g)
	if !is {
		return false
	}
	fmt.Fprintf(b, "%s: share, epoch %d, hash %d, target %d, initialized %v, initializing %v, deleting %v\n", id, c.epoch, c.metadataHash, c.assignmentEpoch, c.stateMetadata.initialized,
		c.stateMetadata.initializing, c.stateMetadata.deleting)
	for name, m := range c.members.All {
		fmt.Fprintf(b, "  %s: %x epoch %d after %d has %v target %v\n", name, encodeVersioned(m.metadata, 0), m.epoch, m.previousEpoch, m.assigned, m.target)
	}
	return true
}

func dumpStreams(b *strings.Builder, id string, g *group) bool {
	c, is := groupAs[*streamsGroup](g)
	if !is {
		return false
	}
	fmt.Fprintf(b, "%s: streams, epoch %d, hash %d, target %d, validated %d, standbys %d, topology %v\n", id, c.epoch, c.metadataHash, c.assignmentEpoch, c.validatedTopologyEpoch,
		c.standbyReplicas, c.topology)
	held := 0
	for name, m := range c.members.All {
		fmt.Fprintf(b, "  %s: %x epoch %d after %d state %d has %v revoking %v target %v\n", name, encodeVersioned(m.metadata, 0), m.epoch, m.previousEpoch, m.state,
			m.assigned, m.revoking, m.target)
		held += len(m.assigned) + len(m.revoking)
	}
	for _, all := range c.owners {
		held -= len(all)
	}
	fmt.Fprintf(b, "  %d tasks have no recorded owner\n", held)
	return true
}
