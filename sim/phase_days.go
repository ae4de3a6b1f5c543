package sim

import (
	"time"

	"barnabas/sim/internal/generate/planinfo"
)

// A wrong retention limit or segment timestamp may cost records only after days. So a run ends by
// advancing all wall clocks to just before the default retention, which must delete nothing by age.

// maxRetentionWait is the longest log.retention.check.interval.ms that is worth simulating.
const maxRetentionWait = 2 * time.Second

// letDaysPass advances the clocks and waits for a retention check. The final checks of the disks
// then find the records that are missing.
func (s *simulation) letDaysPass() {
	expiresSooner := s.retention.Age >= 0 && s.retention.Age < planinfo.Week
	if s.shouldStop() || s.options.Costs || expiresSooner {
		return
	}
	wait := s.Config().Duration("log.retention.check.interval.ms")
	// A slow clock may have assigned timestamps.
	ahead := planinfo.Week - time.Hour - s.elapsed() + time.Duration(s.machines.MinClockShift)*time.Millisecond
	if wait > maxRetentionWait || ahead <= 0 {
		return
	}
	if s.IsCluster() { // replicas learn each other's clocks from fetches (rule S28)
		wait += s.Config().Duration("replica.fetch.wait.max.ms")
	}
	s.probe("days-passed")
	s.machines.Tracef("all wall clocks advance by %v", ahead)
	for _, b := range s.machines.Brokers {
		b.SkipTime(ahead)
	}
	s.runUntil(s.Now().Add(wait + 200*time.Millisecond))
}
