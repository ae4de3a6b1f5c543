package records

import (
	"slices"
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// harness is a scenario run together with the model of its topics.
type harness struct {
	*scenario.Run
	topics    []*topic
	nextBatch func(p *partition) *scenario.Batch // returns a random batch of the kind that the scenario writes
	// disruptLeader may hand a single broker's directory over to Apache Kafka
	mayHandOver bool
}

func newHarness(r *scenario.Run) *harness {
	w := &harness{Run: r, mayHandOver: true}
	w.nextBatch = w.smallBatch
	return w
}

// clockStep is the step, in milliseconds, by which scenarios advance the clocks. Age limits lie
// halfway between two steps, and a run lasts less than half a step, so normally elapsing time never
// decides an outcome.
const clockStep = int64(20 * time.Minute / time.Millisecond)

func clockStepsAndAHalf(n int) string { return itoa(int64(n)*clockStep + clockStep/2) }

func itoa[N int | int64](n N) string { return strconv.FormatInt(int64(n), 10) }

// advanceClocks advances all clocks by clockStep. No transaction may be open, because it would time
// out.
func (w *harness) advanceClocks() {
	w.Step("advance the clocks by %d ms", clockStep)
	w.SetClocksAhead(time.Duration(clockStep) * time.Millisecond)
}

// createTopic creates a topic whose records never expire unless configs says otherwise. configs
// alternates names and values.
func (w *harness) createTopic(name string, partitions int, configs ...string) *topic {
	w.Step("create topic %s with %d partitions and configs %v", name, partitions, configs)
	t := &topic{name: name, configs: map[string]string{
		"cleanup.policy": "delete", "max.message.bytes": w.Setting("message.max.bytes"), "message.timestamp.after.max.ms": "3600000",
	}}
	if !slices.Contains(configs, "retention.ms") {
		configs = append(configs, "retention.ms", "-1")
	}
	for i := 0; i < len(configs); i += 2 {
		t.configs[configs[i]] = configs[i+1]
	}
	for i := range partitions {
		t.partitions = append(t.partitions, &partition{topic: t, index: int32(i)})
	}
	t.id = w.MakeTopic(name, int32(partitions), configs...)
	w.topics = append(w.topics, t)
	return t
}

func (w *harness) deleteTopic(t *topic) {
	w.Step("delete %s", t.name)
	w.DeleteTopic(t.name)
	t.deleted, w.topics = true, slices.DeleteFunc(w.topics, func(other *topic) bool { return other == t })
}

// setConfig sets a topic config to a random one of the values.
func (w *harness) setConfig(t *topic, name string, values ...string) {
	t.configs[name] = scenario.Pick(w, values...)
	w.Step("set %s=%s for %s", name, t.configs[name], t.name)
	w.Set(scenario.TopicSettings, t.name, name, t.configs[name])
}

func (w *harness) partitions() (all []*partition) {
	for _, t := range w.topics {
		all = append(all, t.partitions...)
	}
	return all
}

func (w *harness) randomTopic() *topic         { return scenario.Pick(w, w.topics...) }
func (w *harness) randomPartition() *partition { return scenario.Pick(w, w.partitions()...) }

// randomPartitions chooses the partitions for a request. Occasionally they include a partition or
// topic that does not exist.
func (w *harness) randomPartitions() (partitions []*partition) {
	for _, t := range scenario.Some(w, w.topics) {
		partitions = append(partitions, scenario.Some(w, t.partitions)...)
	}
	if w.OneIn(6) {
		nowhere := &topic{name: "nowhere", id: protocol.UUID{1, 2, 3}, deleted: true}
		t := scenario.Pick(w, nowhere, w.randomTopic())
		// keep a topic's partitions adjacent
		at := max(0, slices.IndexFunc(partitions, func(p *partition) bool { return p.topic == t }))
		partitions = slices.Insert(partitions, at, &partition{topic: t, index: int32(len(t.partitions))})
	}
	return partitions
}

func (p *partition) exists() bool { return !p.deleted && int(p.index) < len(p.partitions) }

func (w *harness) leader(p *partition) int32      { return w.Leader(p.name, p.index) }
func (w *harness) leaderEpoch(p *partition) int32 { return w.Partition(p.name, p.index).LeaderEpoch }

// brokerFor returns the leader of one of the partitions.
func (w *harness) brokerFor(partitions []*partition) int32 {
	return w.leader(partitions[slices.IndexFunc(partitions, (*partition).exists)])
}

// anyEpoch is the leader epoch sent by a client that does not want it checked.
const anyEpoch = -1

// randomClientEpoch returns a leader epoch for a request, which may be stale or in the future.
func (w *harness) randomClientEpoch(p *partition) int32 {
	if !p.exists() || w.OneIn(2) {
		return anyEpoch
	}
	return w.leaderEpoch(p) + scenario.Pick[int32](w, 0, 0, 0, 0, -1, 1)
}

// routingError returns the expected error for sending a request about p to broker. It assumes that
// every broker has a replica of every partition.
func (w *harness) routingError(p *partition, broker, epoch int32, byID bool) protocol.Error {
	switch {
	case p.deleted && byID:
		return protocol.ErrUnknownTopicId
	case !p.exists():
		return protocol.ErrUnknownTopicOrPartition
	case epoch != anyEpoch && epoch < w.leaderEpoch(p):
		return protocol.ErrFencedLeaderEpoch
	case epoch > w.leaderEpoch(p):
		return protocol.ErrUnknownLeaderEpoch
	case broker != w.leader(p):
		return protocol.ErrNotLeaderOrFollower
	}
	return protocol.ErrNone
}

// disruptLeader restarts the leader of a random partition or moves its leadership.
func (w *harness) disruptLeader() {
	p := w.randomPartition()
	switch single := len(w.Brokers()) == 1; {
	case single && w.mayHandOver && w.OneIn(3):
		w.handOver()
	case single || w.OneIn(3):
		w.Step("restart the leader of %v", p)
		w.DiscardState(w.leader(p))
	default:
		w.Step("move the leadership of %v", p)
		w.ElectLeader(p.name, p.index, w.leader(p)%int32(len(w.Brokers()))+1)
		w.Calm()
	}
}

// action is a possible step of a scenario, with its relative weight.
type action struct {
	weight int
	do     func()
}

// runRandomAction runs one of the actions, chosen by weight.
func (w *harness) runRandomAction(actions ...action) {
	var choices []func()
	for _, a := range actions {
		choices = append(choices, slices.Repeat([]func(){a.do}, a.weight)...)
	}
	scenario.Pick(w, choices...)()
}

// groupByTopic groups adjacent rows of the same topic into the topic entries of a request.
func groupByTopic[Row, Topic any](partitions []*partition, rows []Row, group func(t *topic, rows []Row) Topic) (topics []Topic) {
	for from, to := 0, 1; to <= len(partitions); to++ {
		if to == len(partitions) || partitions[to].topic != partitions[from].topic {
			topics, from = append(topics, group(partitions[from].topic, rows[from:to])), to
		}
	}
	return topics
}

// flattenRows returns the partition rows of a response and checks that their number matches the
// request.
func flattenRows[Topic, Row any](w *harness, topics []Topic, requested int, of func(Topic) []Row) (rows []Row) {
	for _, t := range topics {
		rows = append(rows, of(t)...)
	}
	scenario.Same(w.Run, "partitions in the response", len(rows), requested)
	return rows
}
