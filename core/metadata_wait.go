package core

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/task"
)

// expected is somebody who waits until the image says something.
type expected struct {
	holds func() bool
	then  func()
	timer task.Timer
}

// imagePatience is how long an answer waits for the image of this node to follow. The change itself is committed.
const imagePatience = 2 * time.Second

// whenImage calls then when the image is as holds says, or when that takes too long.
func (b *Broker) whenImage(holds func() bool, then func()) {
	if holds() {
		then()
		return
	}
	e := &expected{holds: holds, then: then}
	b.expected = append(b.expected, e)
	b.env.Loop.Arm(&e.timer, b.env.Loop.Now().Add(imagePatience), func() {
		e.holds = func() bool { return true }
		b.tellExpected()
	})
}

func (b *Broker) tellExpected() {
	waiting := b.expected
	b.expected = nil
	for _, e := range waiting {
		isSatisfied := e.holds()
		if mutant.On(mutant.ImageLookedAtLate) && e.timer.IsSet() {
			isSatisfied = false
		}
		if !isSatisfied {
			b.expected = append(b.expected, e)
			continue
		}
		e.timer.Stop()
		e.then()
	}
}

// awaitImage returns when the image is as holds says.
func (b *Broker) awaitImage(t *task.Task, holds func() bool) error {
	for !holds() && b.failure == nil {
		moved := task.NewSignal(b.env.Loop)
		b.whenImage(holds, moved.Raise)
		moved.Wait(t, task.Never)
	}
	return b.failure
}
