package tier

import (
	"slices"

	"barnabas/core/assert"
)

// AuditReads checks the accounting of the read cache.
func (m *Manager) AuditReads(a *assert.Audit) {
	c := &m.reads
	resident, objects, listings := 0, 0, 0
	for _, e := range c.entries {
		switch o := e.object; {
		case e.state == entryDropped:
			continue
		case o == nil:
			if listings++; c.listings[e.partition.Log.Number] != e {
				a.Failf("a listing of %s is not indexed", e.partition.Log.Name)
			}
			continue
		case c.objects[o.key] != o:
			a.Failf("object %s has an entry but is not indexed", o.name)
		case e.isTrailer():
			objects++
		case len(e.data) > e.bytes:
			a.Failf("a range of object %s has %d bytes, but room for %d", o.name, len(e.data), e.bytes)
		}
		if e.state == entryLoading || e.state == entryCached {
			resident++
		}
		if e.state == entryQueued && !slices.Contains(e.pool.fetches, e) {
			a.Failf("a load of object %s is waiting but in no queue", e.object.name)
		}
	}
	if n := len(c.trailers.resident) + len(c.chunks.resident); n != resident || objects != len(c.objects) || listings != len(c.listings) {
		a.Failf("resident entries, objects, listings: got %d, %d, %d in the indexes, want %d, %d, %d",
			n, len(c.objects), len(c.listings), resident, objects, listings)
	}
	if len(c.entries) > 0 && !c.timer.IsSet() {
		a.Failf("the read cache has %d entries and no timer", len(c.entries))
	}
	c.trailers.audit(a, "trailers")
	c.chunks.audit(a, "chunks")
}

func (p *cachePool) audit(a *assert.Audit, kind string) {
	bytes := 0
	for _, e := range p.resident {
		bytes += e.bytes
	}
	if bytes != p.bytes || bytes > p.capacity && len(p.resident) > 1 {
		a.Failf("%d %s take %d bytes, the counter is %d, and the capacity %d", len(p.resident), kind, bytes, p.bytes, p.capacity)
	}
}
