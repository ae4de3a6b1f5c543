package group

import "maps"

// memberTotals caches sums over the members of a classic group. Each member joins in each rebalance,
// so a join must not visit the others. A join updates the sums, and any other change drops them.
type memberTotals struct {
	recordBytes int
	supporters  map[string]int // by protocol name
}

// add adds a member to the sums if sign is 1, and subtracts it if sign is -1. t may be nil.
func (t *memberTotals) add(m *classicMember, sign int) {
	if t == nil {
		return
	}
	t.recordBytes += sign * m.estimateBytes()
	seen := make(map[string]bool)
	for _, p := range m.protocols {
		if !seen[p.Name] {
			seen[p.Name] = true
			t.supporters[p.Name] += sign
		}
		if t.supporters[p.Name] == 0 {
			delete(t.supporters, p.Name)
		}
	}
}

func (c *classicGroup) computeTotals() *memberTotals {
	t := &memberTotals{supporters: make(map[string]int)}
	for _, m := range c.members.All {
		t.add(m, 1)
	}
	return t
}

func (c *classicGroup) totals() *memberTotals {
	if c.cachedTotals == nil {
		c.cachedTotals = c.computeTotals()
	}
	return c.cachedTotals
}

// hasStaleTotals reports whether a change has neither updated nor dropped the cached sums.
func (c *classicGroup) hasStaleTotals() bool {
	got, want := c.cachedTotals, c.computeTotals()
	return got != nil && (got.recordBytes != want.recordBytes || !maps.Equal(got.supporters, want.supporters))
}
