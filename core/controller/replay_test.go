package controller_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"barnabas/core/assert"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/fuzz/sample"

	"pgregory.net/rapid"

	_ "barnabas/fuzz/seeded"
)

// After any sequence of operations, replaying the log yields the same image. No producer ID is
// allocated twice, even across controller failovers.
func TestReplayingTheLogGivesTheSameImage(t *testing.T) {
	sample.Checks(t, 15)
	rapid.Check(t, func(rt *rapid.T) {
		r := newHarness(rt, 2)
		var given int64
		name := rapid.SampledFrom([]string{"a", "b", "c", "", "?"})
		broker := rapid.Int32Range(1, 4)
		rt.Repeat(map[string]func(*rapid.T){
			"create": func(rt *rapid.T) {
				request := topic(name.Draw(rt, "name"), rapid.Int32Range(-1, 4).Draw(rt, "partitions"), rapid.Int16Range(-1, 3).Draw(rt, "factor"))
				if rapid.Bool().Draw(rt, "setting") {
					value := protocol.String(rapid.SampledFrom([]string{"1", "x"}).Draw(rt, "value"))
					request.Configs = []protocol.CreatableTopicConfig{{Name: "retention.ms", Value: value}}
				}
				r.createAll(rapid.Bool().Draw(rt, "validate only"), request, topic(name.Draw(rt, "other"), 1, 1))
			},
			"assign": func(rt *rapid.T) {
				replicas := rapid.SliceOfN(broker, 1, 3)
				r.create(assigned(name.Draw(rt, "name"), replicas.Draw(rt, "first"), replicas.Draw(rt, "second")))
			},
			"delete": func(rt *rapid.T) {
				m := protocol.NewDeleteTopicsRequest()
				for range rapid.IntRange(1, 3).Draw(rt, "topics") {
					state := protocol.DeleteTopicState{Name: protocol.String(name.Draw(rt, "name"))}
					if known, ok := r.c.Image().Topics.Get(state.Name.Value); ok && rapid.Bool().Draw(rt, "by id") {
						state = protocol.DeleteTopicState{TopicId: known.ID}
					}
					m.Topics = append(m.Topics, state)
				}
				records, _ := r.c.DeleteTopics(m)
				r.append(records)
			},
			"register": func(rt *rapid.T) { r.register(broker.Draw(rt, "broker")) },
			"unfence":  func(rt *rapid.T) { r.append(r.c.Unfence(broker.Draw(rt, "broker"))) },
			"fence":    func(rt *rapid.T) { r.append(r.c.Fence(broker.Draw(rt, "broker"))) },
			"move": func(rt *rapid.T) {
				replicas := rapid.SampledFrom([][]int32{nil, {1}, {2, 1}, {3, 1}, {2, 3, 4}, {4, 3}}).Draw(rt, "replicas")
				m := protocoltest.Reassign(name.Draw(rt, "name"), 0, replicas, time.Minute)
				records, _ := r.c.AlterPartitionReassignments(m)
				r.append(records)
			},
			"in sync": func(rt *rapid.T) {
				t := r.c.Image().Topics.At(name.Draw(rt, "name"))
				if t == nil || t.Partitions.At(0).Leader < 0 {
					return
				}
				p := t.Partitions.At(0)
				isr := []int32{p.Leader}
				for _, id := range p.Replicas {
					if id != p.Leader && rapid.Bool().Draw(rt, "in sync") {
						isr = append(isr, id)
					}
				}
				r.alterISRAt(p, isr)
			},
			"ids": func(rt *rapid.T) {
				records, first, end := r.c.AllocateProducerIDs(broker.Draw(rt, "broker"), env.Timestamp(rapid.Int64Range(0, 1<<42).Draw(rt, "clock")))
				r.append(records)
				if first < given || end <= first {
					rt.Fatalf("allocated IDs %d to %d, but those below %d were already allocated", first, end, given)
				}
				given = end
			},
			"replace": func(rt *rapid.T) { r.c = replayed(rt, r.log) },
			"reset":   func(rt *rapid.T) { r.c.ResetTo(r.c.Image()) },
			"": func(rt *rapid.T) {
				if got, want := describe(replayed(rt, r.log).Image()), describe(r.c.Image()); got != want {
					rt.Fatalf("replayed:\n%s\nwant:\n%s", got, want)
				}
				checkImage(rt, r)
			},
		})
	})
}

// replayed returns a controller built only from the log.
func replayed(t *rapid.T, log [][]byte) *controller.Controller {
	c := newController()
	for _, batch := range log {
		if err := c.Replay(batch); err != nil {
			t.Fatalf("%v", err)
		}
	}
	return c
}

// checkImage verifies the invariants of an image: the leader is in the ISR, the ISR is a subset of
// the replicas, and the epochs are consistent.
func checkImage(t *rapid.T, r *harness) {
	audit := assert.Audit{}
	if r.c.Audit(&audit); len(audit.Found) > 0 {
		t.Fatal(audit.Found)
	}
	for name, topic := range r.c.Image().Topics.All {
		for id, p := range topic.Partitions.All {
			if err := func() error {
				switch {
				case p.Leader >= 0 && !p.IsInISR(p.Leader):
					return fmt.Errorf("leader %d is not in the ISR %v", p.Leader, p.ISR)
				case len(p.ISR) == 0 && (p.Leader >= 0 || len(p.ELR)+len(p.LastKnownELR) == 0):
					return fmt.Errorf("the ISR, ELR and last known ELR are empty, and the leader is %d", p.Leader)
				case !containsAll(p.Replicas, p.ELR) || slices.ContainsFunc(p.ELR, p.IsInISR):
					return fmt.Errorf("ISR %v, eligible %v of replicas %v", p.ISR, p.ELR, p.Replicas)
				case !containsAll(p.Replicas, p.ISR) || !containsAll(p.Replicas, p.Adding) || !containsAll(p.Replicas, p.Removing):
					return fmt.Errorf("ISR %v of replicas %v, adding %v, removing %v", p.ISR, p.Replicas, p.Adding, p.Removing)
				case p.LeaderEpoch > p.PartitionEpoch:
					return fmt.Errorf("leader epoch %d, partition epoch %d", p.LeaderEpoch, p.PartitionEpoch)
				case id != p.ID || p.Topic != name || p.TopicID != topic.ID:
					return fmt.Errorf("partition identity: got %s-%d (topic ID %v), want %s-%d (topic ID %v)",
						p.Topic, p.ID, p.TopicID, name, id, topic.ID)
				}
				return nil
			}(); err != nil {
				t.Fatalf("%s-%d: %v", name, id, err)
			}
		}
	}
}

func containsAll(all, some []int32) bool {
	return !slices.ContainsFunc(some, func(id int32) bool { return !slices.Contains(all, id) })
}
