package storage

import (
	"math"

	"barnabas/core/env"
)

// KeepForever is the cleanup limit that no record exceeds.
const KeepForever = math.MaxInt64

// CleanupLimits are the configs that protect records from retention and compaction. Larger values
// keep more, so the zero value restricts nothing.
type CleanupLimits struct {
	RetentionMs     int64
	RetentionBytes  int64
	CompactionLagMs int64
	// DeleteRetentionMs protects tombstones, and StateRetentionMs a coordinator's idle state.
	DeleteRetentionMs int64
	StateRetentionMs  int64
}

// NoCleanup returns the limits that keep every record.
func NoCleanup() CleanupLimits {
	return CleanupLimits{KeepForever, KeepForever, KeepForever, KeepForever, KeepForever}
}

// Max returns limits that keep every record that c or other keeps.
func (c CleanupLimits) Max(other CleanupLimits) CleanupLimits {
	return CleanupLimits{
		max(c.RetentionMs, other.RetentionMs), max(c.RetentionBytes, other.RetentionBytes),
		max(c.CompactionLagMs, other.CompactionLagMs), max(c.DeleteRetentionMs, other.DeleteRetentionMs),
		max(c.StateRetentionMs, other.StateRetentionMs),
	}
}

// CleanupLimits returns the limits that this config sets.
func (c *LogConfig) CleanupLimits() CleanupLimits {
	limits := NoCleanup()
	if c.Delete && c.RetentionAge >= 0 {
		limits.RetentionMs = c.RetentionAge.Milliseconds()
	}
	if c.Delete && c.RetentionBytes >= 0 {
		limits.RetentionBytes = c.RetentionBytes
	}
	if c.Compact {
		limits.CompactionLagMs, limits.DeleteRetentionMs = c.CompactionLag.Milliseconds(), c.DeleteRetention.Milliseconds()
	}
	if c.StateRetention > 0 {
		limits.StateRetentionMs = c.StateRetention.Milliseconds()
	}
	return limits
}

// RestrictCleanup makes retention and compaction also respect the limits and the wall clock that f
// returns, which are those of the other replicas (rule S28).
func (l *Log) RestrictCleanup(f func() (CleanupLimits, env.Timestamp)) { l.cleanup.peerCleanup = f }

// AgreedCleanup returns the limits that retention and compaction apply, and the time at which they
// measure the age of records. wall is this broker's time. The limits are extended by the time that may
// not have passed (rule S61).
func (l *Log) AgreedCleanup(wall env.Timestamp) (limits CleanupLimits, now int64) {
	limits, now = logRetention{l}.agreed(wall)
	for _, limit := range []*int64{&limits.RetentionMs, &limits.CompactionLagMs, &limits.StateRetentionMs} {
		*limit += min(l.directory.UnconfirmedMsAt(now, *limit), KeepForever-*limit)
	}
	return limits, now
}

// agreed is AgreedCleanup by the wall clocks alone.
func (r logRetention) agreed(wall env.Timestamp) (limits CleanupLimits, now int64) {
	l := r.log
	peers, peerWall := CleanupLimits{}, NoPeerClock
	if l.cleanup.peerCleanup != nil {
		peers, peerWall = l.cleanup.peerCleanup()
	}
	return l.config.CleanupLimits().Max(peers), int64(min(wall, peerWall))
}

// NoPeerClock is the clock that RestrictCleanup reports for a log without another replica's clock.
const NoPeerClock env.Timestamp = math.MaxInt64

// MeasureUptimeWith sets the clock behind UnconfirmedMsAt. Without one, the wall clock is trusted.
func (d *Directory) MeasureUptimeWith(clock *env.UptimeClock) { d.uptime = clock }

// UnconfirmedMsAt returns by how much the time now, which may be another replica's, is ahead of what
// this node's uptime confirms for data with that retention period.
func (d *Directory) UnconfirmedMsAt(now, periodMs int64) int64 {
	if d.uptime == nil {
		return 0
	}
	behindMs := max(int64(d.env.Clock.Wall())-now, 0)
	return max(d.uptime.UnconfirmedMs(periodMs)-behindMs, 0)
}

// StampWith sets the clock for the times that the directory's logs store and later measure ages
// from. The default is the wall clock.
func (d *Directory) StampWith(clock func() env.Timestamp) { d.stampClock = clock }

func (d *Directory) stampTime() int64 {
	if d.stampClock == nil {
		return int64(d.env.Clock.Wall())
	}
	return int64(d.stampClock())
}

// tombstoneTimes returns the delete horizon for tombstones that have none, and the time up to which
// horizons have passed.
func (lc *logCompaction) tombstoneTimes() (horizon, now int64) {
	l := lc.log
	limits, now := logRetention{l}.agreed(l.directory.env.Clock.Wall())
	now -= l.directory.UnconfirmedMsAt(now, limits.DeleteRetentionMs)
	if limits.DeleteRetentionMs == KeepForever {
		return l.directory.stampTime() + l.config.DeleteRetention.Milliseconds(), math.MinInt64
	}
	return l.directory.stampTime() + limits.DeleteRetentionMs, now
}
