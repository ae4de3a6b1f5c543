package controller_test

import (
	"fmt"
	"testing"

	"barnabas/core/config"
	"barnabas/core/controller"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
)

const offsetsTopic = "__consumer_offsets"

// newDefaultsHarness returns a controller without brokers or configs for replication.
func newDefaultsHarness(t *testing.T) *harness {
	r := &harness{t: t, c: controller.New(env.NewRandom(1, 2), controller.Options{
		NumPartitions: 1, Config: config.Defaults(), ValidateConfig: config.ValidateTopicConfig,
	})}
	r.append(r.c.Bootstrap())
	return r
}

// join registers and unfences a broker. An offsetsFactor of 0 stands for release 0.9, which reports
// no configs.
func (r *harness) join(id int32, rack string, offsetsFactor int16) {
	reported := features()
	if offsetsFactor > 0 {
		reported = append(reported,
			protocol.BrokerFeature{Name: metadata.MinISRConfig, MaxSupportedVersion: metadata.SafeMinISR},
			protocol.BrokerFeature{Name: "offsets.topic.replication.factor", MaxSupportedVersion: offsetsFactor})
	}
	records, _ := r.c.Register(controller.Registration{
		ID: id, Incarnation: protocol.UUID{byte(id), byte(len(r.log))}, LogDirs: []protocol.UUID{{1, 15: byte(id)}},
		Features: reported, Rack: protocol.String(rack), NoKnownLoss: true,
	}, r.end())
	r.append(records)
	r.append(r.c.EnableSafeMinISR())
	r.append(r.c.Unfence(id))
}

// catchUp brings all replicas of a topic's first partition into the ISR.
func (r *harness) catchUp(topic string) {
	p := r.partition(topic, 0)
	change := protocol.NewPartitionChangeRecord()
	change.TopicId, change.PartitionId, change.Isr = p.TopicID, p.ID, p.Replicas
	r.append([]protocol.Record{{Message: change, Version: 1}})
	r.append(r.c.CompleteReassignments())
}

// expectGrowth lets the topics grow, and compares the replicas of one of them.
func (r *harness) expectGrowth(topic, want string) {
	event.Texts(func(log event.Logger) {
		records, _ := r.c.GrowTopics(log, 100)
		r.append(records)
	})
	if got := fmt.Sprint(r.partition(topic, 0).Replicas); got != want {
		r.t.Fatal(fmt.Sprintf("replicas of %s: got %s, want %s", topic, got, want))
	}
}

func (r *harness) setFactor(topic string, replicas ...int32) {
	records, _ := r.c.AlterPartitionReassignments(protocoltest.Reassign(topic, 0, replicas, 0))
	r.append(records)
}

func (r *harness) setCordon(id, dirs string) {
	r.append([]protocol.Record{{Message: &protocol.ConfigRecord{
		ResourceType: metadata.ResourceBroker, ResourceName: id, Name: config.CordonedLogDirs, Value: protocol.String(dirs),
	}}})
}

func TestGrowthSpansRacksAndSkipsUnavailableBrokers(t *testing.T) {
	r := newDefaultsHarness(t)
	r.join(1, "a", 3)
	r.create(topic(offsetsTopic, 1, 1))
	for id, rack := range []string{"a", "b", "b", "c", "c", "c"} {
		r.join(int32(id+2), rack, 3)
	}
	r.append(r.c.Fence(3))
	r.append(r.c.Fence(5))
	r.setCordon("6", "*")
	r.expectGrowth(offsetsTopic, "[1 4 7]")
}

func TestGrowthFollowsTheBrokersConfig(t *testing.T) {
	r := newDefaultsHarness(t)
	r.join(1, "", 2)
	r.create(topic(offsetsTopic, 1, 1))
	r.join(2, "", 3)
	r.join(3, "", 3)
	r.expectGrowth(offsetsTopic, "[1 2]")
}

func TestGrowthWaitsForALeaderAndForReassignments(t *testing.T) {
	r := newDefaultsHarness(t)
	r.join(1, "", 3)
	r.create(topic(offsetsTopic, 1, 1))
	r.create(topic("orders", 1, -1))
	r.append(r.c.Fence(1))
	r.join(2, "", 3)
	r.expectGrowth(offsetsTopic, "[1]")
	r.append(r.c.Unfence(1))
	r.setFactor(offsetsTopic, 2)
	r.join(3, "", 3)
	r.expectGrowth(offsetsTopic, "[2 1]")
	r.expectGrowth("orders", "[1]")
	r.setFactor(offsetsTopic) // cancels, which is no choice of a factor
	r.expectGrowth(offsetsTopic, "[1 2 3]")
	r.catchUp("orders")
	r.expectGrowth("orders", "[1 2 3]")
	if ids := r.c.Image().TopicsWithRecordedGoal(); len(ids) > 0 {
		t.Errorf("goals that were reached are still recorded: %v", ids)
	}
}

func TestGrowthKeepsAChosenFactorButNotThatOfADecommission(t *testing.T) {
	r := newDefaultsHarness(t)
	for id := range int32(3) {
		r.join(id+1, "", 3)
	}
	r.create(assigned(offsetsTopic, []int32{1, 2, 3}))
	r.setFactor(offsetsTopic, 1)
	r.expectGrowth(offsetsTopic, "[1]")
	r.setFactor(offsetsTopic, 1, 2)
	r.catchUp(offsetsTopic)
	r.expectGrowth(offsetsTopic, "[1 2]")
	r.setFactor(offsetsTopic, 1, 2, 3)
	r.catchUp(offsetsTopic)

	r.setCordon("3", "*")
	r.setFactor(offsetsTopic, 1, 2)
	r.expectGrowth(offsetsTopic, "[1 2]")
	if got := r.create(topic("orders", 1, -1)).ReplicationFactor; got != 2 {
		t.Errorf("default factor beside a cordoned broker: got %d, want 2", got)
	}
	r.join(4, "", 3)
	r.expectGrowth(offsetsTopic, "[1 2 4]")
}

func TestTopicsOfASingleBrokerGrowUnlessTheirFactorWasChosen(t *testing.T) {
	r := newDefaultsHarness(t)
	r.join(1, "", 3)
	r.create(topic("orders", 1, -1))
	r.create(topic("chosen", 1, 1))
	r.join(2, "", 3)
	r.expectGrowth("orders", "[1 2]")
	r.catchUp("orders")
	r.expectGrowth("chosen", "[1]")
}

func TestGoalIsDeletedWithItsTopic(t *testing.T) {
	r := newDefaultsHarness(t)
	r.join(1, "", 3)
	r.create(topic("orders", 1, -1))
	records, _ := r.c.DeleteTopics(&protocol.DeleteTopicsRequest{
		Topics: []protocol.DeleteTopicState{{Name: protocol.String("orders")}},
	})
	r.append(records)
	if ids := r.c.Image().TopicsWithRecordedGoal(); len(ids) > 0 {
		t.Errorf("goals of deleted topics: got %v, want none", ids)
	}
}

func TestSafeMinISRBesideRelease09(t *testing.T) {
	r := newDefaultsHarness(t)
	expect := func(when string, want int) {
		t.Helper()
		r.append(r.c.EnableSafeMinISR())
		if got := r.c.Image().DefaultMinISR(3); got != want {
			t.Fatalf("%s: got min.insync.replicas=%d, want %d", when, got, want)
		}
	}
	for id := range int32(3) {
		r.join(id+1, "", 0)
	}
	r.create(assigned("t", []int32{1, 2, 3}))
	for id := range int32(3) {
		r.catchUp("t")
		expect("while a broker runs 0.9", 1)
		r.append(r.c.Fence(id + 1))
		r.join(id+1, "", 3)
	}
	expect("while the last broker catches up", 1)
	r.catchUp("t")
	expect("after the upgrade", 2)

	// After a rollback, broker 1 commits alone, so the others must not stay eligible.
	r.join(1, "", 0)
	r.catchUp("t")
	r.append(r.c.Fence(2))
	r.append(r.c.Fence(3))
	if p := r.partition("t", 0); p.Leader != 1 || len(p.ELR) > 0 {
		t.Errorf("got leader %d and ELR %d, want 1 and none", p.Leader, p.ELR)
	}
}
