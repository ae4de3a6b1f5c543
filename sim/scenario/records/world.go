package records

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// world is a run with the model of its topics.
type world struct {
	*scenario.Run
	topics    []*topic
	draw      func(p *partition) *scenario.Batch // draws a batch of the kind that the scenario writes
	handsOver bool                               // a single broker may leave its folder to Apache Kafka when it is shaken
}

func newWorld(r *scenario.Run) *world {
	w := &world{Run: r, handsOver: true}
	w.draw = w.smallBatch
	return w
}

// tick is the step in which scenarios set the clocks ahead. Limits of age lie halfway between two ticks, and a play is shorter than half a tick.
// So the time that passes by itself decides nothing.
const tick = int64(20 * time.Minute / time.Millisecond)

func ticksAndAHalf(n int) string { return text(int64(n)*tick + tick/2) }

func text[N int | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// passTick sets the clocks ahead. Requires: no transaction is open, since it would time out.
func (w *world) passTick() {
	w.Step("set the clocks ahead by %d ms", tick)
	w.SetClocksAhead(time.Duration(tick) * time.Millisecond)
}

// makeTopic makes a topic whose records never expire, unless the settings say otherwise. These are a name, its value, and so on.
func (w *world) makeTopic(name string, partitions int, settings ...string) *topic {
	w.Step("make %s with %d partitions and %v", name, partitions, settings)
	t := &topic{name: name, settings: map[string]string{
		"cleanup.policy": "delete", "max.message.bytes": w.Setting("message.max.bytes"), "message.timestamp.after.max.ms": "3600000",
	}}
	if !slices.Contains(settings, "retention.ms") {
		settings = append(settings, "retention.ms", "-1")
	}
	for i := 0; i < len(settings); i += 2 {
		t.settings[settings[i]] = settings[i+1]
	}
	for i := range partitions {
		t.partitions = append(t.partitions, &partition{topic: t, index: int32(i)})
	}
	t.id = w.MakeTopic(name, int32(partitions), settings...)
	w.topics = append(w.topics, t)
	return t
}

func (w *world) deleteTopic(t *topic) {
	w.Step("delete %s", t.name)
	w.DeleteTopic(t.name)
	t.gone, w.topics = true, slices.DeleteFunc(w.topics, func(other *topic) bool { return other == t })
}

// set gives a setting of a topic one of the values.
func (w *world) set(t *topic, name string, values ...string) {
	t.settings[name] = scenario.Pick(w, values...)
	w.Step("set %s=%s for %s", name, t.settings[name], t.name)
	w.Set(scenario.TopicSettings, t.name, name, t.settings[name])
}

func (w *world) partitions() (all []*partition) {
	for _, t := range w.topics {
		all = append(all, t.partitions...)
	}
	return all
}

func (w *world) anyTopic() *topic         { return scenario.Pick(w, w.topics...) }
func (w *world) anyPartition() *partition { return scenario.Pick(w, w.partitions()...) }

// somePartitions draws the rows of a request. Now and then a partition or a topic that does not exist is among them.
func (w *world) somePartitions() (some []*partition) {
	for _, t := range scenario.Some(w, w.topics) {
		some = append(some, scenario.Some(w, t.partitions)...)
	}
	if w.OneIn(6) {
		nowhere := &topic{name: "nowhere", id: protocol.UUID{1, 2, 3}, gone: true}
		t := scenario.Pick(w, nowhere, w.anyTopic())
		at := max(0, slices.IndexFunc(some, func(p *partition) bool { return p.topic == t })) // the rows of a topic stand together
		some = slices.Insert(some, at, &partition{topic: t, index: int32(len(t.partitions))})
	}
	return some
}

func (p *partition) exists() bool { return !p.gone && int(p.index) < len(p.partitions) }

func (w *world) leader(p *partition) int32 { return w.Leader(p.name, p.index) }
func (w *world) epoch(p *partition) int32  { return w.Partition(p.name, p.index).LeaderEpoch }

// brokerFor returns the leader of one of the partitions.
func (w *world) brokerFor(some []*partition) int32 {
	return w.leader(some[slices.IndexFunc(some, (*partition).exists)])
}

// anyEpoch is the leader epoch of a client that does not say which one it knows.
const anyEpoch = -1

// drawEpoch draws the leader epoch that a client believes in.
func (w *world) drawEpoch(p *partition) int32 {
	if !p.exists() || w.OneIn(2) {
		return anyEpoch
	}
	return w.epoch(p) + scenario.Pick[int32](w, 0, 0, 0, 0, -1, 1)
}

// reach returns the error of a client that asks this broker about a partition. Every broker has a replica of every partition.
func (w *world) reach(p *partition, broker, epoch int32, byID bool) protocol.Error {
	switch {
	case p.gone && byID:
		return protocol.ErrUnknownTopicId
	case !p.exists():
		return protocol.ErrUnknownTopicOrPartition
	case epoch != anyEpoch && epoch < w.epoch(p):
		return protocol.ErrFencedLeaderEpoch
	case epoch > w.epoch(p):
		return protocol.ErrUnknownLeaderEpoch
	case broker != w.leader(p):
		return protocol.ErrNotLeaderOrFollower
	}
	return protocol.ErrNone
}

// shake has a partition's leader lose its memory, or gives the partition another leader.
func (w *world) shake() {
	p := w.anyPartition()
	switch single := len(w.Brokers()) == 1; {
	case single && w.handsOver && w.OneIn(3):
		w.handOver()
	case single || w.OneIn(3):
		w.Step("shake the leader of %v", p)
		w.Shake(w.leader(p))
	default:
		w.Step("give %v another leader", p)
		w.Lead(p.name, p.index, w.leader(p)%int32(len(w.Brokers()))+1)
		w.Calm()
	}
}

// action is something that a walk does, so often in relation to the others.
type action struct {
	weight int
	do     func()
}

// act does one of the actions.
func (w *world) act(actions ...action) {
	var lots []func()
	for _, a := range actions {
		lots = append(lots, slices.Repeat([]func(){a.do}, a.weight)...)
	}
	scenario.Pick(w, lots...)()
}

// byTopic groups the rows of a request as it names them: neighbours of one topic stand together.
func byTopic[Row, Topic any](some []*partition, rows []Row, group func(t *topic, rows []Row) Topic) (topics []Topic) {
	for from, to := 0, 1; to <= len(some); to++ {
		if to == len(some) || some[to].topic != some[from].topic {
			topics, from = append(topics, group(some[from].topic, rows[from:to])), to
		}
	}
	return topics
}

// rowsOf returns the rows of all topics of an answer, which must be as many as were asked for.
func rowsOf[Topic, Row any](w *world, topics []Topic, asked int, of func(Topic) []Row) (rows []Row) {
	for _, t := range topics {
		rows = append(rows, of(t)...)
	}
	scenario.Same(w.Run, "the number of rows in the answer", len(rows), asked)
	return rows
}
