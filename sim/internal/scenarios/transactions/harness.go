package transactions

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The internal topics, each of which has two partitions.
const (
	stateTopic         = "__transaction_state"
	offsetsTopic       = "__consumer_offsets"
	internalPartitions = 2
)

// topicPartition identifies a partition.
type topicPartition struct {
	topic string
	index int32
}

func (p topicPartition) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

func comparePartitions(a, b topicPartition) int {
	return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.index, b.index))
}

// partitionFor returns the partition of an internal topic for an ASCII key. Kafka uses the key's
// Java hash code.
func partitionFor(topic, name string) topicPartition {
	var hash int32
	for _, c := range name {
		hash = 31*hash + c
	}
	return topicPartition{topic, max(hash, -hash) % internalPartitions}
}

// harness holds the models of one run.
type harness struct {
	*scenario.Run
	partitions []*partition
	txnModels  []*txnModel
	groups     []*group
	issuedIDs  map[int64]bool // the producer IDs that the cluster has issued
	serial     int            // counter for unique record values and offsets
	stepStart  int64          // by the brokers' clocks
}

func newHarness(r *scenario.Run) *harness { return &harness{Run: r, issuedIDs: make(map[int64]bool)} }

// trackTopic creates the models of a new topic's partitions.
func (w *harness) trackTopic(topic string) {
	for index := range int32(w.Image().Topics.At(topic).Partitions.Len()) {
		w.partitions = append(w.partitions, &partition{
			topicPartition: topicPartition{topic, index}, producerStates: make(map[int64]*producerState), attempts: make(map[identity]firstSequenceAttempt),
		})
	}
}

// createTopic creates a topic and the models of its partitions.
func (w *harness) createTopic(name string, partitions int, settings ...string) {
	w.MakeTopic(name, int32(partitions), settings...)
	w.trackTopic(name)
}

// randomNumber returns one of the values, formatted for a config.
func randomNumber(d scenario.Drawer, values ...int) string {
	return strconv.Itoa(scenario.Pick(d, values...))
}

// intConfig returns the value of a static broker config, or the default.
func (w *harness) intConfig(name string, otherwise int) int {
	if n, err := strconv.Atoi(w.Setting(name)); err == nil {
		return n
	}
	return otherwise
}

func (w *harness) leader(p topicPartition) int32 { return w.Leader(p.topic, p.index) }

// toLeader returns a function that finds the connection to a partition's leader.
func (w *harness) toLeader(p topicPartition) func() *scenario.Conn {
	return func() *scenario.Conn { return w.To(w.leader(p)) }
}

// sendToCoordinator sends a request to the leader of an internal partition, and retries until it
// has loaded.
func sendToCoordinator[T protocol.Message](w *harness, at topicPartition, request protocol.Message, version int16) T {
	return scenario.CallWithRetry[T](w.toLeader(at), request, version,
		protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress)
}

// expectError reports a violation unless got is one of the wanted codes.
func (w *harness) expectError(what string, got protocol.Error, want ...protocol.Error) {
	if !slices.Contains(want, got) {
		w.Wrong("%s: got %v, want one of %v", what, got, want)
	}
}

// action is a kind of step in a walk.
type action struct {
	weight int
	run    func()
}

// randomWalk takes random steps. After each it checks the transactional IDs and one partition.
func (w *harness) randomWalk(steps int, actions ...action) {
	var weighted []func()
	for _, m := range actions {
		weighted = append(weighted, slices.Repeat([]func(){m.run}, m.weight)...)
	}
	for range steps {
		scenario.Pick(w, weighted...)()
		w.checkTxnIDs()
		w.checkPartition(scenario.Pick(w, w.partitions...))
	}
	w.checkAll()
}

// disruptLeader changes a partition's leader, or makes the leader lose its in-memory state. Nothing
// observable may change.
func (w *harness) disruptLeader(p topicPartition) {
	w.Step("disrupt the leader of %v", p)
	w.Calm() // markers would be rewritten if their transaction's Complete record were lost
	if replicas := w.Partition(p.topic, p.index).ISR; len(replicas) > 1 && w.OneIn(2) {
		w.ElectLeader(p.topic, p.index, scenario.Pick(w, replicas...))
		w.Calm()
	} else {
		w.DiscardState(w.leader(p))
	}
	w.checkAfterRecovery()
}

// checkAfterRecovery checks all state after coordinators may have reloaded their logs.
func (w *harness) checkAfterRecovery() {
	for _, t := range w.txnModels {
		t.reload()
	}
	for _, p := range w.partitions {
		for producer, a := range p.attempts {
			p.attempts[producer] = firstSequenceAttempt{a.ever, math.MaxInt32}
		}
	}
	w.checkAll()
}

func (w *harness) checkAll() {
	w.checkTxnIDs()
	for _, p := range w.partitions {
		w.checkPartition(p)
	}
	for _, g := range w.groups {
		w.checkOffsets(g)
	}
}
