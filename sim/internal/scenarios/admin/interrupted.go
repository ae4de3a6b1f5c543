package admin

// A broker forwards an admin request to the controller, which crashes at a random time. The change
// may or may not be applied. The response must report the true outcome or an indeterminate error.
// It must never reject the change on the grounds that the first attempt already applied it.

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

func interruptedSetup(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 3} }

func playInterrupted(r *scenario.Run) {
	for i := range 3 {
		name := fmt.Sprint("topic-", i)
		request, isApplied := randomTopicChange(r, name)
		controller := r.Controller()
		requested := r.To(scenario.Pick(r, slices.DeleteFunc(r.Brokers(), func(id int32) bool { return id == controller })...))
		r.Step("broker %d receives %T for %s, and the controller crashes", requested.Broker, request, name)
		sent := requested.Send(request, r.Version(request, 4, 5))
		r.Sleep(time.Duration(r.Below(800)) * time.Microsecond)
		r.Kill(controller)
		response := scenario.Await[protocol.Message](sent)
		r.Expect(response, protocol.ErrNone, protocol.ErrRequestTimedOut, protocol.ErrNotController)
		r.Start(controller)
		r.Calm()
		if code := scenario.Code(response); code != protocol.ErrRequestTimedOut {
			scenario.Same(r, fmt.Sprintf("whether the change is applied after the response %v", code), isApplied(), code == protocol.ErrNone)
		}
	}
}

// randomTopicChange returns a random request that would be rejected if repeated, and a function
// that reports whether it has taken effect.
func randomTopicChange(r *scenario.Run, name string) (request protocol.Message, isApplied func() bool) {
	const timeout = 10 * time.Second
	if r.OneIn(3) {
		return protocoltest.CreateTopics(timeout, protocoltest.Topic(name, 1, 2)),
			func() bool { return r.Partition(name, 0) != nil }
	}
	r.MakeTopicOn(name, [][]int32{r.Brokers()[:2]})
	if r.OneIn(2) {
		return &protocol.DeleteTopicsRequest{TopicNames: []string{name}, TimeoutMs: timeoutMs}, func() bool { return r.Partition(name, 0) == nil }
	}
	return protocoltest.CreatePartitions(name, 2, timeout), func() bool { return r.Partition(name, 1) != nil }
}
