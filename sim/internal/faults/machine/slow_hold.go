package machine

import (
	"strings"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/view"
)

// A broker that has given way because of a slow disk returns only after a hold (rule S20). The checkers
// accept its absence while it reports that state, and only as long as an injected fault explains it.

const (
	firstSlowHold, longestSlowHold = time.Minute, time.Hour
	slowHoldFactor                 = 4
	// slowDetectionTime bounds how long a broker takes to notice that its disk has recovered.
	slowDetectionTime = 20 * time.Second
)

// slowHold is the latest hold of one process.
type slowHold struct {
	starts   uint64
	duration time.Duration
}

// TrackSlowHold takes a line of the broker's log.
func (b *Broker) TrackSlowHold(line string) {
	switch {
	case !b.IsHeldAsSlow && strings.Contains(line, "impaired (disk-slow)") && b.wasSlowWithin(slowDetectionTime):
		if b.slowHold.starts != b.Starts {
			b.slowHold = slowHold{starts: b.Starts}
		}
		b.slowHold.duration = min(max(slowHoldFactor*b.slowHold.duration, firstSlowHold), longestSlowHold)
		b.IsHeldAsSlow = true
	case b.IsHeldAsSlow && strings.Contains(line, "no longer impaired"):
		b.IsHeldAsSlow = false
	}
}

func (b *Broker) wasSlowWithin(d time.Duration) bool {
	until := b.cluster.Causes.Until(excuse.SlowDisk, b.Place())
	return until > 0 && b.cluster.Now().Sub(until) <= d
}

func (b *Broker) markIfHeldAsSlow() {
	isSameProcess := b.Up && b.slowHold.starts == b.Starts
	b.IsHeldAsSlow = b.IsHeldAsSlow && isSameProcess && b.wasSlowWithin(b.slowHold.duration+slowDetectionTime)
	if b.IsHeldAsSlow {
		b.RecordCause(excuse.DiskBacklog, b.cluster.Now().Add(view.PollInterval))
	}
}
