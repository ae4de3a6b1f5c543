package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/fuzz/sample"
)

// fakeShareCoordinator stands in for the share coordinator of core/share.
type fakeShareCoordinator struct {
	h        *harness
	epochs   map[topicPartition]int32
	starts   map[topicPartition]int64
	rejects  bool
	inFlight []func() // undelivered responses
}

func (k *fakeShareCoordinator) send(m protocol.Message, done func(protocol.Message)) {
	k.inFlight = append(k.inFlight, func() { done(k.respond(m)) })
}

func (k *fakeShareCoordinator) respond(m protocol.Message) protocol.Message {
	code := protocol.ErrNone
	if k.rejects {
		code = protocol.ErrCoordinatorNotAvailable
	}
	switch m := m.(type) {
	case *protocol.InitializeShareGroupStateRequest:
		a := &protocol.InitializeShareGroupStateResponse{}
		for _, t := range m.Topics {
			row := protocol.InitializeStateResult{TopicId: t.TopicId}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, protocol.InitializeShareGroupStatePartitionResult{Partition: p.Partition, ErrorCode: code})
				if at := (topicPartition{topic: t.TopicId, partition: p.Partition}); !k.rejects && k.epochs[at] < p.StateEpoch {
					k.epochs[at], k.starts[at] = p.StateEpoch, p.StartOffset
				}
			}
			a.Results = append(a.Results, row)
		}
		return a
	case *protocol.DeleteShareGroupStateRequest:
		a := &protocol.DeleteShareGroupStateResponse{}
		for _, t := range m.Topics {
			row := protocol.DeleteStateResult{TopicId: t.TopicId}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, protocol.DeleteShareGroupStatePartitionResult{Partition: p.Partition, ErrorCode: code})
				if !k.rejects {
					delete(k.epochs, topicPartition{topic: t.TopicId, partition: p.Partition})
				}
			}
			a.Results = append(a.Results, row)
		}
		return a
	}
	return nil
}

// deliverResponses delivers the responses in flight.
func (k *fakeShareCoordinator) deliverResponses() {
	waits := k.inFlight
	k.inFlight = nil
	for _, f := range waits {
		k.h.runStep(f)
	}
	k.h.advance(0)
}

func newShareHarness(t testingT) (*harness, *fakeShareCoordinator) {
	k := &fakeShareCoordinator{epochs: make(map[topicPartition]int32), starts: make(map[topicPartition]int64)}
	k.h = newHarness(t, func(s *Config) { s.Share.SendStateRequest = k.send })
	return k.h, k
}

// shareConsumer is a consumer of a share group.
type shareConsumer struct {
	h                *harness
	id               string
	topics           []string
	epoch            int32
	assigned         partitionSet
	sendsFullRequest bool
}

func (c *shareConsumer) poll(lost bool) {
	r := protocol.NewShareGroupHeartbeatRequest()
	if c.epoch == 0 || c.sendsFullRequest {
		r.SubscribedTopicNames = c.topics
	}
	c.send(r, func(response *protocol.ShareGroupHeartbeatResponse) {
		switch {
		case lost:
			c.sendsFullRequest = true
		case response.ErrorCode == protocol.ErrUnknownMemberId, response.ErrorCode == protocol.ErrFencedMemberEpoch:
			c.epoch, c.assigned, c.sendsFullRequest = 0, nil, false
		case response.ErrorCode != protocol.ErrNone:
			c.h.t.Fatalf("heartbeat of %s: %s", c.id, response.ErrorMessage.Value)
		default:
			c.epoch, c.sendsFullRequest = response.MemberEpoch, false
			if response.Assignment != nil {
				var all []topicPartition
				for _, t := range response.Assignment.TopicPartitions {
					all = appendPartitions(all, t.TopicId, t.Partitions)
				}
				c.assigned = newSortedSet(all)
			}
		}
	})
}

// send sends a heartbeat as core/api does.
func (c *shareConsumer) send(r *protocol.ShareGroupHeartbeatRequest, then func(*protocol.ShareGroupHeartbeatResponse)) {
	w := c.h
	r.GroupId, r.MemberId, r.MemberEpoch = groupID, c.id, c.epoch
	reply := func(response *protocol.ShareGroupHeartbeatResponse, _ error) { then(response) }
	w.runStep(func() {
		if err := w.groups.CheckShareHeartbeat(r); err != nil {
			w.t.Fatalf("%v", err)
		}
		if !w.groups.TryFastShareHeartbeat(r, reply) {
			w.decide(w.groups.ShareHeartbeatBytes(Client{}, r), func() { w.groups.ShareHeartbeat(Client{}, r, reply) })
		}
	})
}

func (c *shareConsumer) leave() {
	c.epoch, c.assigned = leaveEpoch, nil
	c.send(protocol.NewShareGroupHeartbeatRequest(), func(*protocol.ShareGroupHeartbeatResponse) {})
}

// Under random member actions, topic changes and share coordinator failures, no uninitialized
// partition is assigned, and replaying the log, compacted or not, reproduces the in-memory state.
// Afterwards every partition has a member and every member has a partition.
func TestSharingPartitions(t *testing.T) {
	sample.Checks(t, 10)
	rapid.Check(t, func(t *rapid.T) {
		w, k := newShareHarness(t)
		w.setPartitions("a", 3)
		var all []*shareConsumer
		made := 0
		check := func() {
			for _, c := range all {
				for _, p := range c.assigned {
					if k.epochs[p.key()] == 0 {
						t.Fatalf("%s is assigned %v, which is not initialized", c.id, p)
					}
				}
			}
			want := dump(w.groups)
			for _, log := range [][][]byte{w.log, w.compacted()} {
				if got := dump(w.load(log)); got != want {
					t.Fatalf("state in memory:\n%s\nafter a replay:\n%s", want, got)
				}
			}
		}
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			n := len(all)
			switch kind := rapid.IntRange(0, 9).Draw(t, "action"); {
			case n == 0 || kind == 0 && n < 6:
				made++
				all = append(all, &shareConsumer{h: w, id: fmt.Sprintf("m%d", made), topics: rapid.SampledFrom(subscriptions).Draw(t, "topics")})
			case kind == 1: // the client crashes
				i := rapid.IntRange(0, n-1).Draw(t, "member")
				all = slices.Delete(all, i, i+1)
			case kind == 2:
				i := rapid.IntRange(0, n-1).Draw(t, "member")
				all[i].leave()
				all = slices.Delete(all, i, i+1)
			case kind == 3:
				w.setPartitions(rapid.SampledFrom([]string{"a", "b"}).Draw(t, "topic"), rapid.Int32Range(0, 5).Draw(t, "partitions"))
			case kind == 4:
				w.advance(time.Duration(rapid.IntRange(1, 4000).Draw(t, "ms")) * time.Millisecond)
			case kind == 5:
				k.rejects = rapid.Bool().Draw(t, "share coordinator unavailable")
			case kind == 6:
				k.deliverResponses()
			default:
				all[rapid.IntRange(0, n-1).Draw(t, "member")].poll(kind == 7)
			}
			check()
		}
		k.rejects = false
		for range 60 {
			for _, c := range all {
				c.poll(false)
			}
			k.deliverResponses()
			w.advance(time.Second)
			check()
		}
		checkConvergedShares(w, all)
	})
}

func checkConvergedShares(w *harness, all []*shareConsumer) {
	subscribers, wanted := make(map[topicPartition]int), 0
	for _, c := range all {
		partitions := 0
		for _, topic := range c.topics {
			partitions += int(w.topics.At(topic))
		}
		if len(c.assigned) == 0 && partitions > 0 {
			w.t.Fatalf("%s has no partitions\n%s", c.id, dump(w.groups))
		}
		for _, p := range c.assigned {
			subscribers[p.key()]++
		}
	}
	for topic, partitions := range w.topics.All {
		if slices.ContainsFunc(all, func(c *shareConsumer) bool { return slices.Contains(c.topics, topic) }) {
			wanted += int(partitions)
		}
	}
	if len(subscribers) != wanted {
		w.t.Fatalf("only %d of %d partitions are assigned\n%s", len(subscribers), wanted, dump(w.groups))
	}
}

// A share group starts a new topic where its config says, and a new partition of a known topic at
// the first record. Each reset uses a new state epoch and supersedes earlier requests.
func TestWhereAShareGroupBegins(t *testing.T) {
	w, k := newShareHarness(t)
	w.setPartitions("a", 2)
	at := func(partition int32) topicPartition { return topicPartition{topic: w.ID("a"), partition: partition} }
	one := &shareConsumer{h: w, id: "one", topics: []string{"a"}}
	turn := func() {
		one.poll(false)
		k.deliverResponses()
		one.poll(false)
	}
	turn()
	if len(one.assigned) != 2 || k.starts[at(0)] != -1 || k.starts[at(1)] != -1 {
		t.Fatalf("got assignment %v and start offsets %v", one.assigned, k.starts)
	}
	w.setPartitions("a", 3)
	turn()
	if len(one.assigned) != 3 || k.starts[at(2)] != 0 {
		t.Fatalf("after the topic grew: got assignment %v and start offsets %v", one.assigned, k.starts)
	}
	reset := func() (code protocol.Error) {
		m := protocoltest.AlterShareGroupOffset(groupID, "a", 1, 42)
		code = -1
		w.runStep(func() {
			w.decide(1000, func() {
				w.groups.AlterShareOffsets(m, func(response *protocol.AlterShareGroupOffsetsResponse, _ error) {
					if code = response.ErrorCode; code == protocol.ErrNone {
						code = response.Responses[0].Partitions[0].ErrorCode
					}
				})
			})
		})
		k.deliverResponses()
		return code
	}
	if got := reset(); got != protocol.ErrNonEmptyGroup {
		t.Errorf("reset of a non-empty group: got %s", got)
	}
	one.leave()
	before := k.epochs[at(1)]
	if got := reset(); got != protocol.ErrNone || k.starts[at(1)] != 42 || k.epochs[at(1)] <= before || k.epochs[at(0)] > before {
		t.Errorf("reset: got %s, start offsets %v, state epochs %v", got, k.starts, k.epochs)
	}
	before = k.epochs[at(1)]
	if got := reset(); got != protocol.ErrNone || k.epochs[at(1)] <= before {
		t.Errorf("repeated reset: got %s, state epoch %d", got, k.epochs[at(1)])
	}
	remove := func() (code protocol.Error) {
		code = -1
		w.runStep(func() {
			w.decide(1000, func() {
				w.groups.Delete(groupID, func(row *protocol.DeletableGroupResult, _ error) { code = row.ErrorCode })
			})
		})
		for range 5 {
			k.deliverResponses()
			w.advance(time.Second)
		}
		return code
	}
	k.rejects = true
	if got := remove(); got != protocol.ErrCoordinatorNotAvailable || len(k.epochs) != 3 {
		t.Errorf("DeleteGroups while the share coordinator is unavailable: got %s and %d remaining states", got, len(k.epochs))
	}
	k.rejects = false
	if got := remove(); got != protocol.ErrNone || len(k.epochs) != 0 || w.groups.groups.Len() != 0 {
		t.Errorf("DeleteGroups: got %s and %d remaining states\n%s", got, len(k.epochs), dump(w.groups))
	}
}

// A heartbeat that fails with NOT_COORDINATOR may still take effect. Its retry need not repeat the
// subscription.
func TestShareMemberGetsTheAssignmentThatItMissed(t *testing.T) {
	w, k := newShareHarness(t)
	w.setPartitions("a", 2)
	one := &shareConsumer{h: w, id: "one", topics: []string{"a"}}
	one.poll(false)
	w.advance(time.Second)
	k.deliverResponses()
	w.advance(2 * time.Second)
	if len(one.assigned) > 0 {
		t.Fatalf("assignment before the initialization: got %v, want none", one.assigned)
	}
	one.send(protocol.NewShareGroupHeartbeatRequest(), func(*protocol.ShareGroupHeartbeatResponse) {})
	one.poll(false)
	if len(one.assigned) != 2 {
		t.Errorf("assignment: got %v, want both partitions", one.assigned)
	}
}
