package replicas

// In this scenario a replica is down or a controller is deposed while the cluster keeps changing.
// Each case checks the state after its return.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/scenario"
)

// returnSessionTimeout is longer than a broker needs to find a new controller.
const returnSessionTimeout = 5 * time.Second

func returnsSetup(*scenario.Draws) scenario.Setup {
	return scenario.Setup{Brokers: 6, Voters: 3, Apart: true}.With("min.insync.replicas", "1",
		"broker.session.timeout.ms", fmt.Sprint(returnSessionTimeout.Milliseconds()), "broker.heartbeat.interval.ms", "1000")
}

func playReturns(r *scenario.Run) {
	scenario.Pick(r, growsDuringReassignment, controllerReelected)(r)
}

// growsDuringReassignment adds a partition while the reassignment of the first one waits for a
// broker that is down. The new partition must get the replication factor of the reassignment's
// target.
func growsDuringReassignment(r *scenario.Run) {
	const topic = "growing"
	ids := scenario.Shuffled(r, r.Brokers())
	r.MakeTopicOn(topic, [][]int32{ids[:1]})
	r.End(ids[2])
	r.Settle()
	r.Step("add a partition while the first one is reassigned to broker %d", ids[2])
	r.BeginReassignment(topic, 0, ids[2:])
	r.GrowTopic(topic, 2)
	r.Start(ids[2])
	r.Calm()
	scenario.Same(r, "replicas of the new partition", len(r.Partition(topic, 1).Replicas), 1)
}

// controllerReelected isolates one controller after another until one is elected a second time. No
// broker was affected, so none may be fenced.
func controllerReelected(r *scenario.Run) {
	const topic = "steady"
	r.MakeTopicOn(topic, [][]int32{r.Brokers()})
	var former []int32
	for !slices.Contains(former, r.Controller()) {
		controller := r.Controller()
		r.Step("isolate controller %d", controller)
		r.Cut(controller)
		r.Settle()
		r.Mend()
		r.Sleep(returnSessionTimeout)
		former = append(former, controller)
	}
	scenario.Same(r, "partition epoch", r.Partition(topic, 0).PartitionEpoch, 0)
}
