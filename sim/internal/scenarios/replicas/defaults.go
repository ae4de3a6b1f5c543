package replicas

// These scenarios set no config for replication, so that it follows the brokers (rules S10, S40 and
// S41).

import (
	"fmt"
	"strconv"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

const minISRConfig = "min.insync.replicas"

// partitionCheckTime is longer than the controller takes to look at all partitions again.
const partitionCheckTime = 12 * time.Second

func growthSetup(d *scenario.Draws) scenario.Setup {
	return electionsSetup(d).With("default.replication.factor", "")
}

// playGrowth creates topics while the cluster has one broker, and lets the others join.
func playGrowth(r *scenario.Run) {
	const chosen, offsets, transactions = "chosen", "__consumer_offsets", "__transaction_state"
	ids := scenario.Shuffled(r, r.Brokers())
	for _, id := range ids[1:] {
		r.Stop(id)
		r.Expect(scenario.CallController[protocol.Message](r, &protocol.UnregisterBrokerRequest{BrokerId: id}, scenario.Latest))
	}
	r.MakeTopic(electionTopic, 1)
	r.MakeTopic("_schemas", 1, minISRConfig, "1")
	r.MakeTopicOn(chosen, [][]int32{ids[:1]})
	r.Coordinator(scenario.GroupCoordinator, "group")
	r.Coordinator(scenario.TransactionCoordinator, "producer")
	r.Coordinator(scenario.ShareCoordinator, "group:"+r.TopicID(chosen).String()+":0")
	growing := []string{electionTopic, "_schemas", offsets, transactions, "__share_group_state"}

	var values []string
	for joined := 1; joined < len(ids); {
		next := r.Between(joined+1, len(ids))
		r.Step("brokers %d join", ids[joined:next])
		r.Start(ids[joined:next]...)
		joined = next
		r.Within(scenario.RecoveryTimeout, func() string {
			values = append(values, strconv.Itoa(len(values)))
			r.Write(electionTopic, 0, r.Values(values[len(values)-1]))
			return otherFactor(r, joined, growing...)
		})
	}
	expectValues(r, values...)
	for _, topic := range growing {
		expectMinISR(r, topic, "2")
	}

	r.Step("an operator lowers the replication factors of %s and _schemas", offsets)
	for index := range int32(r.Image().Topics.At(offsets).Partitions.Len()) {
		r.BeginReassignment(offsets, index, ids[:2])
	}
	r.DeleteTopic("_schemas")
	r.MakeTopicOn("_schemas", [][]int32{ids[:1]})
	r.Sleep(partitionCheckTime)
	scenario.Same(r, "the factors that operators chose", otherFactor(r, 2, offsets)+otherFactor(r, 1, chosen, "_schemas"), "")

	r.Step("a broker that is down counts")
	r.Stop(ids[0])
	r.Settle()
	r.MakeTopic("late", 2)
	scenario.Same(r, "the default factor", otherFactor(r, 3, "late"), "")
	r.Start(ids[0])
	r.Calm()
}

// otherFactor describes a partition that is being reassigned or has another factor, or returns "".
func otherFactor(r *scenario.Run, factor int, topics ...string) string {
	for _, topic := range topics {
		for _, p := range r.Image().Topics.At(topic).Partitions.All {
			if len(p.Replicas) != factor || p.IsMoving() {
				return fmt.Sprintf("%s-%d has the replicas %d and adds %d, want %d replicas", topic, p.ID, p.Replicas, p.Adding, factor)
			}
		}
	}
	return ""
}

func expectMinISR(r *scenario.Run, topic, want string) {
	request := protocoltest.DescribeConfigs(metadata.ResourceTopic, topic, minISRConfig)
	response := scenario.Call[*protocol.DescribeConfigsResponse](r.Any(), request, scenario.Latest)
	scenario.Same(r, minISRConfig+" of "+topic, response.Results[0].Configs[0].Value.Value, want)
}

// lenientBroker is the only one whose static config lets it commit alone.
const lenientBroker = 4

func defaultMinISRSetup(d *scenario.Draws) scenario.Setup {
	setup := electionsSetup(d)
	setup.NodeSettings = map[int32][]plan.Setting{lenientBroker: {{Name: minISRConfig, Value: "1"}}}
	return setup
}

// playDefaultMinISR stops a partition's brokers in turn, under either kind of leader.
func playDefaultMinISR(r *scenario.Run) {
	const pair, lenient = "pair", "lenient"
	a, b := int32(2), int32(3)
	r.MakeTopicOn(electionTopic, [][]int32{{a, b, lenientBroker}})
	r.MakeTopicOn(pair, [][]int32{{a, b}})
	r.Write(electionTopic, 0, r.Values("early"))
	stopInTurn(r, scenario.Shuffled(r, []int32{b, lenientBroker})...)
	r.Step("broker %d is alone", a)
	expectMinISR(r, electionTopic, "2")
	expectMinISR(r, pair, "1")
	r.Write(pair, 0, r.Values("accepted"))
	late := r.ProduceRequest(electionTopic, 0, r.Values("late").Bytes())
	r.Expect(scenario.Call[protocol.Message](r.To(a), late, scenario.Latest), protocol.ErrNotEnoughReplicas)
	r.Start(b)
	r.Settle()
	r.DeleteTopic(pair)
	stopInTurn(r, b)
	r.Step("broker %d loses its disk, and the eligible replica takes over", a)
	r.Kill(a)
	r.Wipe(a)
	r.Start(a, b, lenientBroker)
	expectValues(r, "early")

	r.MakeTopicOn(lenient, [][]int32{{lenientBroker, a, b}})
	stopInTurn(r, a, b)
	r.Step("broker %d commits alone, so no other replica is eligible", lenientBroker)
	r.Write(lenient, 0, r.Values("alone"))
	stopInTurn(r, lenientBroker)
	r.Start(a, b)
	r.Settle()
	scenario.Same(r, "the leader without the complete replica", r.Partition(lenient, 0).Leader, metadata.NoLeader)
	r.Start(lenientBroker)
	r.Calm()
}

func stopInTurn(r *scenario.Run, ids ...int32) {
	for _, id := range ids {
		r.Stop(id)
		r.Settle()
	}
}

// playOnlyReplica starts the broker of an only replica on an empty disk, and takes one of the ways out.
func playOnlyReplica(r *scenario.Run) {
	id := scenario.Pick(r, r.Brokers()...)
	r.MakeTopicOn(electionTopic, [][]int32{{id}})
	r.Write(electionTopic, 0, r.Values("a", "b"))
	r.End(id)
	r.Settle()
	disk := r.Disk(id).Snapshot()
	for range r.Between(1, 2) {
		r.Step("broker %d starts on an empty disk", id)
		r.Wipe(id)
		r.Start(id)
		r.Sleep(partitionCheckTime)
		scenario.Same(r, "the leader on the empty disk", r.Partition(electionTopic, 0).Leader, metadata.NoLeader)
		ops.AwaitBlocked(r, id, "no-leader")
		r.End(id)
		r.Settle()
	}
	switch r.Below(3) {
	case 0:
		r.Step("broker %d gets its disk back", id)
		r.Cluster.(scenario.Copies).Restore(id, disk)
		r.Start(id)
		expectValues(r, "a", "b")
	case 1:
		r.Step("an operator gives up the records")
		r.Start(id)
		elect(r, electionTopic, uncleanElection)
		expectValues(r)
	default:
		r.Step("an operator allows unclean elections")
		r.Start(id)
		r.Set(scenario.TopicSettings, electionTopic, "unclean.leader.election.enable", "true")
		expectValues(r)
	}
	r.Write(electionTopic, 0, r.Values("c"))
}
