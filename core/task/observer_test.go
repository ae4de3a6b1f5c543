package task

import "testing"

// lateSleeps records waits, and adds 10 to each sleep.
type lateSleeps struct{ log *eventLog }

func (o lateSleeps) OnWait() { o.log.add("wait") }

func (o lateSleeps) OnSleep(until Instant) Instant {
	o.log.add("sleep")
	return until + 10
}

func TestObserverSeesOnlyWaitsThatSuspendTheTask(t *testing.T) {
	var n eventLog
	l := NewLoop(0, nil)
	defer l.Kill()
	l.ObserveWaits(lateSleeps{&n})
	pending, signal := NewPending[Done](l), NewSignal(l)
	l.Go("waiter", func(t *Task) {
		_, _ = Completed(l, Done{}, nil).Wait(t)
		_, _ = pending.Wait(t)
		signal.Wait(t, 5)
		t.Sleep(10)
		n.add("awake")
	})
	l.At(1, func() { pending.Complete(Done{}, nil) })
	for _, step := range []struct {
		now  Instant
		want []string
	}{{0, []string{"wait"}}, {1, []string{"wait"}}, {5, []string{"sleep"}}, {19, nil}, {20, []string{"awake"}}} {
		n = eventLog{}
		l.Step(step.now, nil, nil)
		n.want(t, step.want...)
	}
}
