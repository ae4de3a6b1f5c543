package admin

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

func cordonSetup(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 3, Voters: 1} }

// playCordon takes a broker out of the placement (KIP-1066), returns it, and unregisters it.
func playCordon(r *scenario.Run) {
	const broker = 3
	r.MakeTopicOn("everywhere", [][]int32{{broker, 1, 2}})
	r.MakeTopicOn("elsewhere", [][]int32{{1}})
	isStatic := !r.OneIn(3)
	cordon := func(dirs string) {
		r.Step("set cordoned.log.dirs=%s (static: %t)", dirs, isStatic)
		if isStatic {
			r.Configure(broker, plan.Setting{Name: "cordoned.log.dirs", Value: dirs})
		} else {
			r.Set(scenario.BrokerSettings, fmt.Sprint(broker), "cordoned.log.dirs", dirs)
		}
		r.Restart(broker)
	}
	grow := func(replicas ...int32) protocol.Message {
		request := protocoltest.CreatePartitions("elsewhere", 2, time.Second)
		request.Topics[0].Assignments = []protocol.CreatePartitionsAssignment{{BrokerIds: replicas}}
		return request
	}
	for range 2 {
		cordon("*")
		expectNoChange(r, protocol.ErrInvalidReplicationFactor, protocoltest.CreateTopic("new", 1, 3))
		expectNoChange(r, protocol.ErrInvalidReplicaAssignment, grow(broker), grow(1, 2),
			protocoltest.CreateAssignedTopic("new", [][]int32{{1, broker}}),
			protocoltest.CreateAssignedTopic("new", [][]int32{{1}, {1, 2}}),
			protocoltest.Reassign("elsewhere", 0, []int32{1, broker}, time.Second))
		r.ElectLeader("everywhere", 0, broker)
	}
	cordon("")
	r.MakeTopic("new", 1)

	r.Step("kill broker %d, and unregister it before it is fenced", broker)
	r.Kill(broker)
	r.Expect(scenario.CallController[protocol.Message](r, &protocol.UnregisterBrokerRequest{BrokerId: broker}, scenario.Latest))
	if p := r.Partition("everywhere", 0); slices.Contains(slices.Concat(p.ISR, p.ELR), broker) || p.Leader < 0 {
		r.Wrong("after broker %d was unregistered: leader %d, ISR %d, ELR %d", broker, p.Leader, p.ISR, p.ELR)
	}
}
