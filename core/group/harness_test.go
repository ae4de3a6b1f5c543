package group

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// failer is a test that can fail.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// world is one partition of __consumer_offsets in memory, its groups, and the topics that they read.
type world struct {
	t       failer
	loop    *task.Loop
	groups  *Groups
	log     [][]byte
	batch   *record.Builder
	bytes   int
	answers []func(error)
	topics  ordered.Map[string, int32]
	version int64
	work    []func() // begun, and not done yet
	ids     byte
	said    []string
	times   map[string]Times // of groups with their own
	epoch   int32            // of the coordinator
}

func newWorld(t failer, change ...func(*Settings)) *world {
	w := &world{t: t, loop: task.NewLoop(task.Instant(time.Hour), nil), version: 1, epoch: 1}
	w.groups = w.load(w.log, change...)
	return w
}

// load makes the groups that a log adds up to.
func (w *world) load(log [][]byte, change ...func(*Settings)) *Groups {
	s := Settings{
		SessionMin: time.Second, SessionMax: time.Hour, InitialDelay: time.Second, SizeMax: 1000, MetadataBytesMax: 100,
		Retention: time.Hour, RetentionInterval: time.Hour, GroupBytesMax: func() int { return 1 << 20 },
		MemberBytesMax: func() int { return 1 << 20 },
		Consumer: ConsumerSettings{
			SizeMax: 1000, Assignors: []string{AssignorUniform, AssignorRange},
			AtOnceMax: 1000, Upgrade: true, Downgrade: true,
			TimesOf: func(group string) Times {
				if own, ok := w.times[group]; ok {
					return own
				}
				return Times{Session: 10 * time.Second, Heartbeat: time.Second, AssignmentInterval: time.Second}
			},
		},
	}
	s.Share = ShareSettings{SizeMax: 1000, AtOnceMax: 1000, TimesOf: s.Consumer.TimesOf}
	s.Streams = StreamsSettings{
		SizeMax: 1000, AtOnceMax: 1000, TimesOf: s.Consumer.TimesOf,
		DelayOf: func(string) time.Duration { return 0 }, StandbysOf: func(string) int { return 0 },
	}
	for _, f := range change {
		f(&s)
	}
	g := New(w, Options{Settings: s, Topics: w, Work: w, Say: func(text string) { w.said = append(w.said, text) }, NewID: func() [16]byte {
		w.ids++
		return [16]byte{15: w.ids}
	}})
	for _, batch := range log {
		if err := g.Replay(batch); err != nil {
			w.t.Fatalf("a record can't be replayed: %v", err)
		}
	}
	return g
}

// The world is the groups' Host.

func (w *world) Now() task.Instant { return w.loop.Now() }

func (w *world) Wall() env.Timestamp {
	return env.Timestamp(w.loop.Now() / task.Instant(time.Millisecond))
}
func (w *world) Epoch() int32         { return w.epoch }
func (w *world) Answer(f func(error)) { w.answers = append(w.answers, f) }

func (w *world) At(when task.Instant, decide func()) *task.Timer {
	timer := &task.Timer{}
	w.loop.Arm(timer, when, func() { w.decide(0, decide) })
	return timer
}

func (w *world) Next() record.Offset {
	next := record.Offset(1000 * len(w.log))
	if w.batch != nil {
		next += record.Offset(w.batch.Count())
	}
	return next
}

func (w *world) Within(producer int64, epoch int16) {
	w.batch, w.bytes = record.NewBuilder(nil, record.TransactionalBatch, 0), 0
	w.batch.SetProducer(producer, epoch, -1)
}

func (w *world) Append(key, value []byte) {
	if w.batch == nil {
		w.batch, w.bytes = record.NewBuilder(nil, 0, 0), 0
	}
	w.batch.Append(int64(w.Wall()), key, value)
	w.bytes += len(key) + len(value)
}

// decide has the groups decide. What they append has to fit into the room that was there before.
func (w *world) decide(brought int, f func()) {
	room := w.groups.BytesMax() + brought
	f()
	if w.batch != nil {
		if w.bytes > room {
			w.t.Fatalf("a decision appended %d bytes, and there was room for %d", w.bytes, room)
		}
		w.log = append(w.log, w.batch.Finish(record.Offset(1000*len(w.log))))
		w.batch = nil
	}
	answers := w.answers
	w.answers = nil
	for _, f := range answers {
		f(nil)
	}
}

// The world is Work: what is done apart from the loop is done as late as possible.

func (w *world) Places() int { return 1 }
func (w *world) Enter() int  { return 0 }
func (w *world) Leave(int)   {}

func (w *world) Do(f func(int)) *task.Pending[task.Done] {
	p := task.NewPending[task.Done](w.loop)
	w.work = append(w.work, func() {
		f(0)
		p.Complete(task.Done{}, nil)
	})
	return p
}

// The world is Topics.

func (w *world) ID(name string) protocol.UUID {
	id, _ := w.Topic(name)
	return id
}

func (w *world) Topic(name string) (id protocol.UUID, partitions int32) {
	if partitions = w.topics.At(name); partitions > 0 {
		copy(id[:], name)
	}
	return id, partitions
}

func (w *world) Names() []string { return w.topics.Keys() }
func (w *world) Version() int64  { return w.version }

// make gives a topic so many partitions. With none it is deleted.
func (w *world) make(topic string, partitions int32) {
	w.topics.Set(topic, partitions)
	if partitions == 0 {
		w.topics.Delete(topic)
	}
	w.version++
}

type happens func()

func (f happens) Happen() { f() }

// in runs f within a step, and then what came of it.
func (w *world) in(f func()) {
	w.loop.Step(w.loop.Now(), nil, []task.Input{happens(f)})
	for w.loop.Busy() {
		w.loop.Step(w.loop.Now(), nil, nil)
	}
}

// pass lets time pass, and what was begun apart from the loop be done.
func (w *world) pass(d time.Duration) {
	for end := w.loop.Now().Add(d); ; {
		work := w.work
		w.work = nil
		for _, f := range work {
			w.loop.Step(w.loop.Now(), []task.Input{happens(f)}, nil)
		}
		next := min(end, max(w.loop.NextDeadline(), w.loop.Now()))
		w.loop.Step(next, nil, nil)
		if next == end && len(w.work) == 0 && w.loop.NextDeadline() > end && !w.loop.Busy() {
			return
		}
	}
}

// compacted returns what compaction may leave of the log: the last record of each key, in their order.
func (w *world) compacted() [][]byte {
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

// dump writes out what the log should keep of all consumer groups.
func dump(s *Groups) string {
	var b strings.Builder
	for id, g := range s.groups.All {
		if dumpShare(&b, id, g) || dumpStreams(&b, id, g) {
			continue
		}
		c := g.consumer()
		if c == nil {
			fmt.Fprintf(&b, "%s: classic, %q, generation %d\n", id, g.classic.protocolType.Value, g.classic.generation)
			continue
		}
		fmt.Fprintf(&b, "%s: epoch %d, hash %d, target %d\n", id, c.epoch, c.hash, c.targetEpoch)
		for name, m := range c.members.All {
			fmt.Fprintf(&b, "  %s: %x %+v target %v\n", name, versioned(m.metadata, 0), m.progress, m.target)
		}
		for expression, topics := range c.expressions.All {
			fmt.Fprintf(&b, "  %s stands for %v\n", expression, topics)
		}
		for instance, member := range c.static.All {
			fmt.Fprintf(&b, "  %s is %s\n", instance, member)
		}
		for key, s := range c.subscriptions.All {
			fmt.Fprintf(&b, "  %d read %q\n", s.members, key)
		}
		var owned []place
		for _, m := range c.members.All {
			owned = slices.Concat(owned, m.assigned, m.revoking)
		}
		for _, p := range owned {
			fmt.Fprintf(&b, "  %v %d has %s\n", p.topic, p.partition, c.owners[p.key()])
		}
		fmt.Fprintf(&b, "  %d owned\n", len(c.owners))
	}
	return b.String()
}

func dumpShare(b *strings.Builder, id string, g *group) bool {
	c, is := kindOf[*share](g)
	if !is {
		return false
	}
	fmt.Fprintf(b, "%s: share, epoch %d, hash %d, target %d, begun %v, beginning %v, ending %v\n", id, c.epoch, c.hash, c.targetEpoch, c.states.begun,
		c.states.beginning, c.states.ending)
	for name, m := range c.members.All {
		fmt.Fprintf(b, "  %s: %x epoch %d after %d has %v target %v\n", name, versioned(m.metadata, 0), m.epoch, m.previous, m.assigned, m.target)
	}
	return true
}

func dumpStreams(b *strings.Builder, id string, g *group) bool {
	c, is := kindOf[*streams](g)
	if !is {
		return false
	}
	fmt.Fprintf(b, "%s: streams, epoch %d, hash %d, target %d, validated %d, standbys %d, topology %v\n", id, c.epoch, c.hash, c.targetEpoch, c.validated,
		c.standbys, c.topology)
	held := 0
	for name, m := range c.members.All {
		fmt.Fprintf(b, "  %s: %x epoch %d after %d state %d has %v gives up %v target %v\n", name, versioned(m.metadata, 0), m.epoch, m.previous, m.state,
			m.assigned, m.revoking, m.target)
		held += len(m.assigned) + len(m.revoking)
	}
	for _, all := range c.holders {
		held -= len(all)
	}
	fmt.Fprintf(b, "  %d tasks are not noted\n", held)
	return true
}
