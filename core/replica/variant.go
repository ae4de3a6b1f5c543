package replica

import (
	"time"

	"barnabas/core/record"
)

// Variant replaces decisions of a leader, for experiments in the simulator (docs/RESEARCH.md). Each
// function gets the standard decision, and must not change the partition. The zero Variant is the
// standard protocol.
type Variant struct {
	// Commit returns the high watermark: a batch boundary that is at most the leader's durable end
	// offset. The high watermark never decreases.
	Commit func(p *Partition, standard record.Offset) record.Offset
	// InSync reports whether an unfenced follower belongs in the ISR. It is called for members, and
	// for followers that the standard protocol would add.
	InSync func(p *Partition, follower int32, standard bool) bool
	// ISRCheckInterval replaces half of replica.lag.time.max.ms as the time between ISR checks.
	ISRCheckInterval time.Duration
}

// applyInSyncVariant returns the variant's decision about a follower, or else the standard one.
func (p *Partition) applyInSyncVariant(id int32, standard bool) bool {
	if inSync := p.manager.options.Variant.InSync; inSync != nil {
		return inSync(p, id, standard)
	}
	return standard
}

// FollowerLag returns the time since a follower of this leader last had the whole log.
func (p *Partition) FollowerLag(id int32) time.Duration {
	return p.manager.env.Loop.Now().Sub(p.lastCaughtUp(p.followers.At(id)))
}

// HasStoredEpoch reports whether this leader, or one of its followers, has durably stored the current
// leader epoch as its caught-up epoch (rule S27).
func (p *Partition) HasStoredEpoch(id int32) bool {
	if f := p.followers.At(id); f != nil {
		return f.durableEnd >= 0 && !f.needsEpochStart
	}
	return id == p.manager.self && p.hasStoredEpoch()
}
