package replica

import (
	"slices"

	"barnabas/core/assert"
)

// auditBookkeeping checks that each replica has done all that its state allows. The next fetch or
// timer usually makes up for a forgotten update, so clients would notice only a delay.
func (m *Manager) auditBookkeeping(a *assert.Audit) {
	for _, p := range m.byNumber.All {
		switch p.role {
		case roleLeader:
			p.auditLeader(a)
		case roleFollower:
			p.auditFollower(a)
		case roleNone:
		}
		if p.appendedInStep != slices.Contains(m.appendedInStep, p) {
			a.Failf("%s disagrees with the list of appended logs (marked: %t)", p.Log.Name, p.appendedInStep)
		}
		if known := max(p.Log.KnownHighWatermark(), p.Log.LocalStart()); known < p.highWatermark {
			a.Failf("%s has high watermark %d, but its log knows only %d", p.Log.Name, p.highWatermark, known)
		}
		if p.epoch > 0 && len(p.replicas) > 1 && p.hasCaughtUp() && p.Log.CaughtUpEpoch() < p.epoch {
			a.Failf("%s has caught up with leader epoch %d, but has stored %d", p.Log.Name, p.epoch, p.Log.CaughtUpEpoch())
		}
	}
	if m.notifying || len(m.afterNotify) > 0 {
		a.Failf("%d notifications are left after a step (notifying: %t)", len(m.afterNotify), m.notifying)
	}
	for number, p := range m.deleting.All {
		if m.byNumber.At(number) != p {
			a.Failf("%s was dropped, but is registered for DeleteRecords", p.Log.Name)
		}
	}
	for leader, f := range m.fetchers.All {
		if min(f.settingAside, f.comparers()) < 0 || a.Quiet && f.settingAside+f.comparers() > 0 {
			a.Failf("the fetcher of broker %d counts %d copies and %d comparisons", leader, f.settingAside, f.comparers())
		}
	}
}

func (p *Partition) auditLeader(a *assert.Audit) {
	name := p.Log.Name
	if end := p.committableEnd(); end > p.highWatermark && p.manager.options.Variant.Commit == nil {
		a.Failf("%s has high watermark %d, although the ISR has offset %d", name, p.highWatermark, end)
	}
	if p.deleteWaits.hasDue(int64(p.LowWatermark())) {
		a.Failf("a DeleteRecords request still waits for %s, whose low watermark is %d", name, p.LowWatermark())
	}
	for i, id := range p.isrState.joining {
		if slices.Contains(p.isr, id) || slices.Contains(p.isrState.joining[:i], id) {
			a.Failf("%s has ISR %d, and pending additions %d", name, p.isr, p.isrState.joining)
		}
	}
}

func (p *Partition) auditFollower(a *assert.Audit) {
	name, s := p.Log.Name, &p.fetchState
	if hw := min(s.leaderHighWatermark, p.Log.DurableEnd()); hw > p.highWatermark {
		a.Failf("%s has high watermark %d, although it has committed records up to %d", name, p.highWatermark, hw)
	}
	// An empty log takes its epoch from the leader's deleted records.
	isBehind := s.matchesLeader && p.Log.Start() < p.Log.End() && p.Log.End() < s.leaderEpochStart
	if isBehind && p.Log.CaughtUpEpoch() == p.epoch && p.Log.Epochs().Latest() < p.epoch {
		a.Failf("%s has stored leader epoch %d at offset %d, but it starts at %d", name, p.epoch, p.Log.End(), s.leaderEpochStart)
	}
	if s.inSession && !s.isDirty && s.lastSent.FetchOffset < int64(p.Log.DurableEnd()) {
		a.Failf("%s ends at offset %d, but its next fetch repeats offset %d", name, p.Log.DurableEnd(), s.lastSent.FetchOffset)
	}
}
