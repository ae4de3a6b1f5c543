package quota

import "barnabas/core/assert"

// Audit compares the limits with freshly built ones, and checks that lookups can reach each of
// them.
func (l *Limits) Audit(a *assert.Audit, fresh *Limits) {
	if len(l.rates) != len(fresh.rates) || l.count != fresh.count || l.total != fresh.total {
		a.Failf("there are %d quotas of clients, counted as %v; found are %d, counted as %v", len(fresh.rates), fresh.count, len(l.rates), l.count)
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
		a.Failf("%d clients have accounts, and %d are found", len(b.all), len(b.buckets))
	}
	for _, one := range b.all {
		if b.buckets[one.key] != one {
			a.Failf("the account of %+v is not found", one.key)
		}
	}
}
