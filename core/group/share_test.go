package group

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/protocol"
)

// keeper is who keeps the states of share groups, as core/share does.
type keeper struct {
	w       *world
	epochs  map[place]int32
	starts  map[place]int64
	refuses bool
	waits   []func() // answers that are on their way
}

func (k *keeper) ask(m protocol.Message, done func(protocol.Message)) {
	k.waits = append(k.waits, func() { done(k.answer(m)) })
}

func (k *keeper) answer(m protocol.Message) protocol.Message {
	code := protocol.ErrNone
	if k.refuses {
		code = protocol.ErrCoordinatorNotAvailable
	}
	switch m := m.(type) {
	case *protocol.InitializeShareGroupStateRequest:
		a := &protocol.InitializeShareGroupStateResponse{}
		for _, t := range m.Topics {
			row := protocol.InitializeStateResult{TopicId: t.TopicId}
			for _, p := range t.Partitions {
				row.Partitions = append(row.Partitions, protocol.InitializeShareGroupStatePartitionResult{Partition: p.Partition, ErrorCode: code})
				if at := (place{topic: t.TopicId, partition: p.Partition}); !k.refuses && k.epochs[at] < p.StateEpoch {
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
				if !k.refuses {
					delete(k.epochs, place{topic: t.TopicId, partition: p.Partition})
				}
			}
			a.Results = append(a.Results, row)
		}
		return a
	}
	return nil
}

// come has the answers arrive that are on their way.
func (k *keeper) come() {
	waits := k.waits
	k.waits = nil
	for _, f := range waits {
		k.w.in(f)
	}
	k.w.pass(0)
}

func newShareWorld(t failer) (*world, *keeper) {
	k := &keeper{epochs: make(map[place]int32), starts: make(map[place]int64)}
	k.w = newWorld(t, func(s *Settings) { s.Share.AskStates = k.ask })
	return k.w, k
}

// taker is a consumer of a share group.
type taker struct {
	w      *world
	id     string
	topics []string
	epoch  int32
	has    places
	full   bool
}

func (c *taker) act(lost bool) {
	r := protocol.NewShareGroupHeartbeatRequest()
	if c.epoch == 0 || c.full {
		r.SubscribedTopicNames = c.topics
	}
	c.send(r, func(answer *protocol.ShareGroupHeartbeatResponse) {
		switch {
		case lost:
			c.full = true
		case answer.ErrorCode == protocol.ErrUnknownMemberId, answer.ErrorCode == protocol.ErrFencedMemberEpoch:
			c.epoch, c.has, c.full = 0, nil, false
		case answer.ErrorCode != protocol.ErrNone:
			c.w.t.Fatalf("%s got %s", c.id, answer.ErrorMessage.Value)
		default:
			c.epoch, c.full = answer.MemberEpoch, false
			if answer.Assignment != nil {
				var all []place
				for _, t := range answer.Assignment.TopicPartitions {
					all = appendPlaces(all, t.TopicId, t.Partitions)
				}
				c.has = newSortedSet(all)
			}
		}
	})
}

// send sends a heartbeat the way core/api does.
func (c *taker) send(r *protocol.ShareGroupHeartbeatRequest, then func(*protocol.ShareGroupHeartbeatResponse)) {
	w := c.w
	r.GroupId, r.MemberId, r.MemberEpoch = groupID, c.id, c.epoch
	reply := func(answer *protocol.ShareGroupHeartbeatResponse, _ error) { then(answer) }
	w.in(func() {
		if err := w.groups.CheckShareHeartbeat(r); err != nil {
			w.t.Fatalf("%v", err)
		}
		if !w.groups.KeepShareAlive(r, reply) {
			w.decide(w.groups.ShareHeartbeatBytes(Client{}, r), func() { w.groups.ShareHeartbeat(Client{}, r, reply) })
		}
	})
}

func (c *taker) leave() {
	c.epoch, c.has = epochLeft, nil
	c.send(protocol.NewShareGroupHeartbeatRequest(), func(*protocol.ShareGroupHeartbeatResponse) {})
}

// Whatever members, topics and the keepers of states do: nobody is assigned a partition without a state, and a replay of the log, compacted or
// not, gives the state that memory has. When all is quiet, every partition has a member, and every member a partition.
func TestSharingPartitions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w, k := newShareWorld(t)
		w.make("a", 3)
		var all []*taker
		made := 0
		check := func() {
			for _, c := range all {
				for _, p := range c.has {
					if k.epochs[p.key()] == 0 {
						t.Fatalf("%s reads %v, which has no state", c.id, p)
					}
				}
			}
			want := dump(w.groups)
			for _, log := range [][][]byte{w.log, w.compacted()} {
				if got := dump(w.load(log)); got != want {
					t.Fatalf("memory has\n%s\na replay gives\n%s", want, got)
				}
			}
		}
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			n := len(all)
			switch kind := rapid.IntRange(0, 9).Draw(t, "what happens"); {
			case n == 0 || kind == 0 && n < 6:
				made++
				all = append(all, &taker{w: w, id: fmt.Sprintf("m%d", made), topics: rapid.SampledFrom(subscriptions).Draw(t, "topics")})
			case kind == 1: // it dies
				i := rapid.IntRange(0, n-1).Draw(t, "member")
				all = slices.Delete(all, i, i+1)
			case kind == 2:
				i := rapid.IntRange(0, n-1).Draw(t, "member")
				all[i].leave()
				all = slices.Delete(all, i, i+1)
			case kind == 3:
				w.make(rapid.SampledFrom([]string{"a", "b"}).Draw(t, "topic"), rapid.Int32Range(0, 5).Draw(t, "partitions"))
			case kind == 4:
				w.pass(time.Duration(rapid.IntRange(1, 4000).Draw(t, "ms")) * time.Millisecond)
			case kind == 5:
				k.refuses = rapid.Bool().Draw(t, "states can't be reached")
			case kind == 6:
				k.come()
			default:
				all[rapid.IntRange(0, n-1).Draw(t, "member")].act(kind == 7)
			}
			check()
		}
		k.refuses = false
		for range 60 {
			for _, c := range all {
				c.act(false)
			}
			k.come()
			w.pass(time.Second)
			check()
		}
		readers, wanted := make(map[place]int), 0
		for _, c := range all {
			partitions := 0
			for _, topic := range c.topics {
				partitions += int(w.topics.At(topic))
			}
			if len(c.has) == 0 && partitions > 0 {
				t.Fatalf("%s idles\n%s", c.id, dump(w.groups))
			}
			for _, p := range c.has {
				readers[p.key()]++
			}
		}
		for topic, partitions := range w.topics.All {
			if slices.ContainsFunc(all, func(c *taker) bool { return slices.Contains(c.topics, topic) }) {
				wanted += int(partitions)
			}
		}
		if len(readers) != wanted {
			t.Fatalf("%d of %d partitions are read\n%s", len(readers), wanted, dump(w.groups))
		}
	})
}

// Where a group begins: where its settings say with a topic that is new to it, and at the first record of a partition that is new to a topic it
// knows. A reset begins another epoch each time, and what is said of a state then counts, not what came before.
func TestWhereAShareGroupBegins(t *testing.T) {
	w, k := newShareWorld(t)
	w.make("a", 2)
	at := func(partition int32) place { return place{topic: w.ID("a"), partition: partition} }
	one := &taker{w: w, id: "one", topics: []string{"a"}}
	turn := func() {
		one.act(false)
		k.come()
		one.act(false)
	}
	turn()
	if len(one.has) != 2 || k.starts[at(0)] != -1 || k.starts[at(1)] != -1 {
		t.Fatalf("the member has %v, and the states begin at %v", one.has, k.starts)
	}
	w.make("a", 3)
	turn()
	if len(one.has) != 3 || k.starts[at(2)] != 0 {
		t.Fatalf("after the topic has grown, the member has %v, and the states begin at %v", one.has, k.starts)
	}
	reset := func() (code protocol.Error) {
		m := &protocol.AlterShareGroupOffsetsRequest{GroupId: groupID, Topics: []protocol.AlterShareGroupOffsetsRequestTopic{
			{TopicName: "a", Partitions: []protocol.AlterShareGroupOffsetsRequestPartition{{PartitionIndex: 1, StartOffset: 42}}},
		}}
		code = -1
		w.in(func() {
			w.decide(1000, func() {
				w.groups.AlterShareOffsets(m, func(answer *protocol.AlterShareGroupOffsetsResponse, _ error) {
					if code = answer.ErrorCode; code == protocol.ErrNone {
						code = answer.Responses[0].Partitions[0].ErrorCode
					}
				})
			})
		})
		k.come()
		return code
	}
	if got := reset(); got != protocol.ErrNonEmptyGroup {
		t.Errorf("with a member, a reset got %s", got)
	}
	one.leave()
	before := k.epochs[at(1)]
	if got := reset(); got != protocol.ErrNone || k.starts[at(1)] != 42 || k.epochs[at(1)] <= before || k.epochs[at(0)] > before {
		t.Errorf("a reset got %s; the states begin at %v, in epochs %v", got, k.starts, k.epochs)
	}
	before = k.epochs[at(1)]
	if got := reset(); got != protocol.ErrNone || k.epochs[at(1)] <= before {
		t.Errorf("the same reset again got %s, in epoch %d", got, k.epochs[at(1)])
	}
	remove := func() (code protocol.Error) {
		code = -1
		w.in(func() {
			w.decide(1000, func() {
				w.groups.Delete(groupID, func(row *protocol.DeletableGroupResult, _ error) { code = row.ErrorCode })
			})
		})
		for range 5 {
			k.come()
			w.pass(time.Second)
		}
		return code
	}
	k.refuses = true
	if got := remove(); got != protocol.ErrCoordinatorNotAvailable || len(k.epochs) != 3 {
		t.Errorf("while the states can't be reached, deleting the group got %s, and there are %d", got, len(k.epochs))
	}
	k.refuses = false
	if got := remove(); got != protocol.ErrNone || len(k.epochs) != 0 || w.groups.groups.Len() != 0 {
		t.Errorf("deleting the group got %s, and left %d states\n%s", got, len(k.epochs), dump(w.groups))
	}
}
