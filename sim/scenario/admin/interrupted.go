package admin

// A broker passes an administrator's request on to the controller, which dies at a drawn moment. The change may be made or not. The answer must
// say which, or that nobody knows. It must never refuse the change because the first try has made it.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func interruptedSetup(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 3} }

func playInterrupted(r *scenario.Run) {
	for i := range 3 {
		name := fmt.Sprint("topic-", i)
		request, isApplied := randomTopicChange(r, name)
		controller := r.Controller()
		requested := r.To(scenario.Pick(r, slices.DeleteFunc(r.Brokers(), func(id int32) bool { return id == controller })...))
		r.Step("broker %d is sent %T about %s, and the controller dies", requested.Broker, request, name)
		sent := requested.Send(request, r.Version(request, 4, 5))
		r.Sleep(time.Duration(r.Below(800)) * time.Microsecond)
		r.Kill(controller)
		response := scenario.Answer[protocol.Message](sent)
		r.Expect(response, protocol.ErrNone, protocol.ErrRequestTimedOut, protocol.ErrNotController)
		r.Start(controller)
		r.Calm()
		if code := scenario.Code(response); code != protocol.ErrRequestTimedOut {
			scenario.Same(r, fmt.Sprintf("after the answer %v the change is made", code), isApplied(), code == protocol.ErrNone)
		}
	}
}

// randomTopicChange draws a request that would be refused the second time, and how to see that it has had its effect.
func randomTopicChange(r *scenario.Run, name string) (request protocol.Message, isApplied func() bool) {
	const timeoutMs = 10_000
	if r.OneIn(3) {
		topic := protocol.CreatableTopic{Name: name, NumPartitions: 1, ReplicationFactor: 2}
		return &protocol.CreateTopicsRequest{Topics: []protocol.CreatableTopic{topic}, TimeoutMs: timeoutMs},
			func() bool { return r.Partition(name, 0) != nil }
	}
	r.MakeTopicOn(name, [][]int32{r.Brokers()[:2]})
	if r.OneIn(2) {
		return &protocol.DeleteTopicsRequest{TopicNames: []string{name}, TimeoutMs: timeoutMs}, func() bool { return r.Partition(name, 0) == nil }
	}
	return &protocol.CreatePartitionsRequest{Topics: []protocol.CreatePartitionsTopic{{Name: name, Count: 2}}, TimeoutMs: timeoutMs},
		func() bool { return r.Partition(name, 1) != nil }
}
