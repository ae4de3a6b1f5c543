package admin

// A controller is isolated, so that its next change is never committed. While that change is
// pending, no other client may observe it, by a read or by the rejection of its own change.

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func playUncommitted(r *scenario.Run) {
	const settleTime = 20 * time.Millisecond // for requests in flight
	for i := range 2 {
		name := fmt.Sprint("topic-", i)
		request, isApplied := randomTopicChange(r, name)
		controller := r.Controller()
		countPartitions := func() int {
			response := scenario.Call[*protocol.MetadataResponse](r.To(controller), protocoltest.MetadataWithoutAutoCreate(name), scenario.Latest)
			return len(response.Topics[0].Partitions)
		}
		before := countPartitions()
		r.Step("isolate controller %d, and send it %T for %s twice", controller, request, name)
		r.Cut(controller)
		var pending []*scenario.Sent
		for range 2 {
			r.Sleep(settleTime)
			pending = append(pending, r.Connect(controller, scenario.Identity{}).Send(request, r.Version(request, 4, 5)))
		}
		scenario.Same(r, "partitions while the change is pending", countPartitions(), before)
		for _, sent := range pending {
			r.Expect(scenario.Await[protocol.Message](sent), protocol.ErrRequestTimedOut, protocol.ErrNotController)
		}
		r.Settle()
		r.Mend()
		r.Calm()
		scenario.Same(r, "whether the isolated controller's change is applied", isApplied(), false)
	}
}
