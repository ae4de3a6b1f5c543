package admin

// A topic with too few replicas works until a disk or a rack is lost, so its redundancy is checked
// when it is created.

import (
	"strconv"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

const topicWithDefaults = "defaults"

// redundancyConfigs has the configs that decide the replication factor and min ISR of each topic.
var redundancyConfigs = []struct{ topic, factor, minISR string }{
	{topicWithDefaults, "default.replication.factor", ""},
	{"__consumer_offsets", "offsets.topic.replication.factor", ""},
	{"__transaction_state", "transaction.state.log.replication.factor", "transaction.state.log.min.isr"},
	{"__share_group_state", "share.coordinator.state.topic.replication.factor", "share.coordinator.state.topic.min.isr"},
}

func rackOfBroker(id int32) string { return []string{"east", "west"}[id/3] }

func redundancySetup(d *scenario.Draws) scenario.Setup {
	setup := scenario.Setup{Brokers: 3, NodeSettings: make(map[int32][]plan.Setting)}.With("delete.topic.enable", "false")
	for id := int32(1); id <= 3; id++ {
		setup.NodeSettings[id] = []plan.Setting{{Name: "broker.rack", Value: rackOfBroker(id)}}
	}
	for _, c := range redundancyConfigs {
		factor := d.Between(2, 3)
		setup = setup.With(c.factor, strconv.Itoa(factor))
		if c.minISR != "" {
			setup = setup.With(c.minISR, strconv.Itoa(d.Between(1, factor)))
		}
	}
	return setup
}

func playRedundancy(r *scenario.Run) {
	id := r.MakeTopic(topicWithDefaults, 6)
	r.Coordinator(scenario.GroupCoordinator, "group")
	r.Coordinator(scenario.TransactionCoordinator, "producer")
	r.Coordinator(scenario.ShareCoordinator, "group:"+id.String()+":0")
	deletion := &protocol.DeleteTopicsRequest{
		Topics: []protocol.DeleteTopicState{{TopicId: id}}, TimeoutMs: int32(time.Minute.Milliseconds()),
	}
	r.Expect(scenario.CallController[protocol.Message](r, deletion, scenario.Latest), protocol.ErrTopicDeletionDisabled)
	for _, c := range redundancyConfigs {
		for _, p := range r.Image().Topics.At(c.topic).Partitions.All {
			racks := make(map[string]bool)
			for _, broker := range p.Replicas {
				racks[rackOfBroker(broker)] = true
			}
			scenario.Same(r, "replication factor of "+c.topic, strconv.Itoa(len(p.Replicas)), r.Setting(c.factor))
			scenario.Same(r, "racks of a partition of "+c.topic, len(racks), 2)
		}
		if c.minISR != "" {
			minISR, _ := r.Image().Setting(c.topic, "min.insync.replicas")
			scenario.Same(r, "min.insync.replicas of "+c.topic, minISR, r.Setting(c.minISR))
		}
	}
}
