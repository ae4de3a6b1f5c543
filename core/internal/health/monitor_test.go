package health

import (
	"testing"
	"time"

	"barnabas/core/task"
)

const timeout = 8 * time.Second

// sampler takes a sample every second.
type sampler struct {
	Monitor
	now    task.Instant
	commit uint64
}

// write samples one write that takes the given time, and returns the last report.
func (s *sampler) write(d time.Duration) Report {
	s.commit++
	for range d / time.Second {
		s.now = s.now.Add(time.Second)
		s.Observe(s.now, Progress{s.commit, true}, Progress{})
	}
	return s.Report()
}

func TestHoldDoublesOnRelapsesOnly(t *testing.T) {
	s := sampler{Monitor: Monitor{Timeout: timeout}}
	for i, want := range []time.Duration{timeout, 2 * timeout, 4 * timeout, 8 * timeout, 8 * timeout, timeout} {
		if i == 5 {
			s.now = s.now.Add((relapseTimeouts + 1) * timeout)
		}
		if got := s.write(2 * timeout); got != ReportDiskHung {
			t.Fatalf("hang %d: got report %d, want ReportDiskHung", i, got)
		}
		ended := s.now
		for s.Report() != ReportHealthy {
			s.write(time.Second)
		}
		if got := s.now.Sub(ended); got != want {
			t.Errorf("hold after hang %d: got %v, want %v", i, got, want)
		}
	}
}

func TestSlowWritesNeitherBeginNorEndAHold(t *testing.T) {
	s := sampler{Monitor: Monitor{Timeout: timeout}}
	for _, want := range []Report{ReportSlow, ReportRecovering} {
		for range 20 {
			if got := s.write(timeout / 2); got != want {
				t.Fatalf("report: got %d, want %d", got, want)
			}
		}
		s.write(2 * timeout)
	}
}

func TestPausedProcessIsNotStuck(t *testing.T) {
	s := sampler{Monitor: Monitor{Timeout: timeout}}
	s.write(time.Second)
	s.Observe(s.now.Add(time.Hour), Progress{s.commit, true}, Progress{})
	if s.Report().IsStuck() {
		t.Errorf("got report %d after a pause", s.Report())
	}
}
