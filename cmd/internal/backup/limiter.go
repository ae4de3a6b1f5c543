package backup

import (
	"context"
	"sync"
	"time"
)

// limiter paces the fetches of all workers.
type limiter struct {
	bytesPerSecond float64 // 0 for no limit

	mu     sync.Mutex
	paidAt time.Time // when the bytes so far are within the limit
}

// maxCredit is the idle time that later fetches can use up. It covers the duration of a fetch.
const maxCredit = 100 * time.Millisecond

// charge returns how long to wait after reading the bytes.
func (l *limiter) charge(bytes int) time.Duration {
	if l.bytesPerSecond == 0 {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if earliest := time.Now().Add(-maxCredit); l.paidAt.Before(earliest) {
		l.paidAt = earliest
	}
	l.paidAt = l.paidAt.Add(time.Duration(float64(bytes) / l.bytesPerSecond * float64(time.Second)))
	return time.Until(l.paidAt)
}

func sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err()
}
