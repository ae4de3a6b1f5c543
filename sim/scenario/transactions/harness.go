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

// place names a partition.
type place struct {
	topic string
	index int32
}

func (p place) String() string { return fmt.Sprintf("%s-%d", p.topic, p.index) }

func comparePlaces(a, b place) int {
	return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.index, b.index))
}

// placeOf returns the partition of an internal topic that has a name in ASCII. Kafka goes by Java's hash of the name.
func placeOf(topic, name string) place {
	var hash int32
	for _, c := range name {
		hash = 31*hash + c
	}
	return place{topic, max(hash, -hash) % internalPartitions}
}

// world is the models of one play.
type world struct {
	*scenario.Run
	partitions  []*partition
	transactors []*transactor
	groups      []*group
	given       map[int64]bool // the producer ids that the cluster has given out
	written     int            // counts records and offsets, so that each has a value of its own
	stepBegan   int64          // by the brokers' clocks
}

func newWorld(r *scenario.Run) *world { return &world{Run: r, given: make(map[int64]bool)} }

// follow makes models of a new topic's partitions.
func (w *world) follow(topic string) {
	for index := range int32(w.Image().Topics.At(topic).Partitions.Len()) {
		w.partitions = append(w.partitions, &partition{
			place: place{topic, index}, writers: make(map[int64]*writer), attempts: make(map[identity]attempt),
		})
	}
}

// makeTopic makes a topic, and models of its partitions.
func (w *world) makeTopic(name string, partitions int, settings ...string) {
	w.MakeTopic(name, int32(partitions), settings...)
	w.follow(name)
}

// drawNumber draws a number for a setting.
func drawNumber(d scenario.Drawer, values ...int) string {
	return strconv.Itoa(scenario.Pick(d, values...))
}

// setting returns the number that the brokers were started with, or the default.
func (w *world) setting(name string, otherwise int) int {
	if n, err := strconv.Atoi(w.Setting(name)); err == nil {
		return n
	}
	return otherwise
}

func (w *world) leader(p place) int32 { return w.Leader(p.topic, p.index) }

// toLeader returns what finds the connection to a partition's leader.
func (w *world) toLeader(p place) func() *scenario.Conn {
	return func() *scenario.Conn { return w.To(w.leader(p)) }
}

// ask sends a request to the coordinator that leads a partition, and tries again until that one has read its log.
func ask[T protocol.Message](w *world, at place, request protocol.Message, version int16) T {
	return scenario.AskAgain[T](w.toLeader(at), request, version,
		protocol.ErrNotCoordinator, protocol.ErrCoordinatorNotAvailable, protocol.ErrCoordinatorLoadInProgress)
}

// expect reports a code that is none of the right ones.
func (w *world) expect(what string, got protocol.Error, right ...protocol.Error) {
	if !slices.Contains(right, got) {
		w.Wrong("%s is answered with %v, and right is %v", what, got, right)
	}
}

// move is one kind of steps in a walk.
type move struct {
	weight int
	do     func()
}

// walk takes so many drawn steps. After each it checks the transactional ids, and one partition.
func (w *world) walk(steps int, moves ...move) {
	var urn []func()
	for _, m := range moves {
		urn = append(urn, slices.Repeat([]func(){m.do}, m.weight)...)
	}
	for range steps {
		scenario.Pick(w, urn...)()
		w.checkTransactors()
		w.checkPartition(scenario.Pick(w, w.partitions...))
	}
	w.checkAll()
}

// shake gives a partition another leader, or has its leader lose its memory. Everything must be as it was.
func (w *world) shake(p place) {
	w.Step("the leader of %v is shaken", p)
	w.Calm() // markers would be written again if the record that completes their transaction were lost
	if replicas := w.Partition(p.topic, p.index).ISR; len(replicas) > 1 && w.OneIn(2) {
		w.Lead(p.topic, p.index, scenario.Pick(w, replicas...))
		w.Calm()
	} else {
		w.Shake(w.leader(p))
	}
	w.recovered()
}

// recovered checks everything after coordinators may have read their logs again.
func (w *world) recovered() {
	for _, t := range w.transactors {
		t.reload()
	}
	for _, p := range w.partitions {
		for who, a := range p.attempts {
			p.attempts[who] = attempt{a.ever, math.MaxInt32}
		}
	}
	w.checkAll()
}

func (w *world) checkAll() {
	w.checkTransactors()
	for _, p := range w.partitions {
		w.checkPartition(p)
	}
	for _, g := range w.groups {
		w.checkOffsets(g)
	}
}
