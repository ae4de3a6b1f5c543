package tier

import (
	"math"
	"time"

	"barnabas/core/task"
)

// uploadQuota enforces remote.log.manager.copy.max.bytes.per.second. Objects are never split, so
// each one delays the next.
type uploadQuota struct {
	turn   semaphore // held by the upload that is next
	bytes  int64     // the size of the previous object
	sentAt task.Instant
}

// await waits until an object of this size may be sent, or isCanceled holds. It reads the rate
// every second, because the config is dynamic.
func (q *uploadQuota) await(t *task.Task, bytes int, rate func() int64, isCanceled func() bool) {
	q.turn.acquire(t, 1)
	defer q.turn.release(1)
	for loop := t.Loop(); !isCanceled(); {
		delay := time.Duration(min(q.bytes, math.MaxInt32) * int64(time.Second) / max(rate(), 1))
		if q.sentAt.Add(delay) <= loop.Now() || q.bytes == 0 {
			q.bytes, q.sentAt = int64(bytes), loop.Now()
			return
		}
		t.Sleep(min(q.sentAt.Add(delay), loop.Now().Add(time.Second)))
	}
}
