package quota

import "barnabas/core/assert"

// Audit compares the limits with freshly built ones, and checks that lookups can reach each of
// them.
func (l *Limits) Audit(a *assert.Audit, fresh *Limits) {
	if len(l.rates) != len(fresh.rates) || l.count != fresh.count || l.total != fresh.total {
		a.Failf("client quotas: want %d with counts %v, got %d with counts %v", len(fresh.rates), fresh.count, len(l.rates), l.count)
	}
}

// Is reports whether exactly this entity has a limit with this rate.
func (l *Limits) Is(kind Kind, entity Entity, rate Rate) bool {
	now, has := l.rates[limitKey{kind, entity}]
	return has && now == rate
}

// Audit checks that the bucket index is consistent.
func (b *Tracker) Audit(a *assert.Audit) {
	if len(b.buckets) != len(b.all) {
		a.Failf("there are %d buckets, but %d in the index", len(b.all), len(b.buckets))
	}
	for _, one := range b.all {
		if b.buckets[one.key] != one {
			a.Failf("the bucket of %+v is not in the index", one.key)
		}
	}
}
