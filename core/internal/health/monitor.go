package health

import (
	"time"

	"barnabas/core/task"
)

// Report is what a heartbeat says about the broker's disk and metadata. The values are part of the
// protocol. A full disk is reported in OfflineLogDirs instead, which all releases understand.
type Report int8

// The reports.
const (
	ReportHealthy Report = iota
	ReportSlow           // the broker serves, but is no proof that others could do better
	ReportRecovering
	ReportDiskHung
	ReportMetadataStale
)

// IsStuck reports whether the broker cannot apply metadata.
func (r Report) IsStuck() bool { return r == ReportDiskHung || r == ReportMetadataStale }

// Progress is a sample of an activity. It has stalled while it waits at the same position.
type Progress struct {
	Position  uint64
	IsWaiting bool
}

// stall measures for how long an activity has stalled.
type stall struct {
	last     Progress
	duration time.Duration
}

func (s *stall) observe(p Progress, elapsed time.Duration) {
	s.duration += elapsed
	if !p.IsWaiting || p != s.last {
		s.duration = 0
	}
	s.last = p
}

const (
	// slowDivisor is the fraction of the timeout after which a disk is slow.
	slowDivisor = 4
	// holdDoublings bounds the hold after repeated faults, to 72 seconds by default.
	holdDoublings = 3
	// relapseTimeouts is for how many timeouts after a hold another fault doubles it.
	relapseTimeouts = 64
)

// Monitor turns samples of a broker's progress into its Report. After a fault the broker is held
// back until it has not even been slow for one timeout. Each relapse doubles that hold.
type Monitor struct {
	Timeout time.Duration // broker.session.timeout.ms

	disk, metadata stall
	sampledAt      task.Instant
	slowUntil      task.Instant
	heldUntil      task.Instant
	hold           time.Duration
	report         Report
}

// Report returns the result of the last Observe.
func (m *Monitor) Report() Report { return m.report }

// IsSuspicious reports whether the next sample should follow soon.
func (m *Monitor) IsSuspicious() bool {
	return m.disk.duration > 0 || m.metadata.duration > 0 || m.report > ReportSlow
}

// Observe records a sample.
func (m *Monitor) Observe(now task.Instant, disk, metadata Progress) {
	// A long gap means that the process was paused, and could not have seen a completion.
	elapsed := min(now.Sub(m.sampledAt), m.Timeout/slowDivisor)
	m.sampledAt = now
	m.disk.observe(disk, elapsed)
	m.metadata.observe(metadata, elapsed)
	longest, wasHeld := max(m.disk.duration, m.metadata.duration), m.report > ReportSlow
	isSlow, isStuck := longest >= m.Timeout/slowDivisor, longest >= m.Timeout
	if isStuck && !wasHeld {
		if now.Sub(m.heldUntil) > relapseTimeouts*m.Timeout {
			m.hold = 0
		}
		m.hold = min(max(2*m.hold, m.Timeout), m.Timeout<<holdDoublings)
	}
	if isSlow {
		m.slowUntil = now.Add(m.Timeout)
	}
	if isStuck || isSlow && wasHeld {
		m.heldUntil = now.Add(m.hold)
	}
	switch {
	case isStuck && m.disk.duration >= m.Timeout/slowDivisor:
		m.report = ReportDiskHung
	case isStuck:
		m.report = ReportMetadataStale
	case now < m.heldUntil:
		m.report = ReportRecovering
	case now < m.slowUntil:
		m.report = ReportSlow
	default:
		m.report = ReportHealthy
	}
}
