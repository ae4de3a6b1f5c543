package core

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/task"
)

// imageWaiter waits for a condition on the metadata image.
type imageWaiter struct {
	condition func() bool
	done      func()
	timer     task.Timer
}

// imageWaitTimeout bounds how long a response waits for this node's image to catch up. The change
// itself is already committed.
const imageWaitTimeout = 2 * time.Second

// whenImage calls then once the condition holds, or after imageWaitTimeout.
func (b *Broker) whenImage(condition func() bool, then func()) {
	if condition() {
		then()
		return
	}
	e := &imageWaiter{condition: condition, done: then}
	b.imageWaiters = append(b.imageWaiters, e)
	b.env.Loop.Arm(&e.timer, b.env.Loop.Now().Add(imageWaitTimeout), func() {
		e.condition = func() bool { return true }
		b.notifyImageWaiters()
	})
}

func (b *Broker) notifyImageWaiters() {
	waiting := b.imageWaiters
	b.imageWaiters = nil
	for _, e := range waiting {
		isSatisfied := e.condition()
		if mutant.On(mutant.ImageLookedAtLate) && e.timer.IsSet() {
			isSatisfied = false
		}
		if !isSatisfied {
			b.imageWaiters = append(b.imageWaiters, e)
			continue
		}
		e.timer.Stop()
		e.done()
	}
}

// awaitImage returns when the condition holds or the broker has failed.
func (b *Broker) awaitImage(t *task.Task, condition func() bool) error {
	for !condition() && b.failure == nil {
		changed := task.NewSignal(b.env.Loop)
		b.whenImage(condition, changed.Raise)
		changed.Wait(t, task.Never)
	}
	return b.failure
}
