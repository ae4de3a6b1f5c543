package check

import (
	"barnabas/sim/internal/view"
	"barnabas/sim/simstore"
)

// RemoteRange is the offsets [Start, End) of a partition, which a replica has evicted and no replica
// has deleted.
type RemoteRange struct {
	Key        view.LogKey
	Name       string
	Start, End int64
}

// RemoteRanges returns what a restore from the current store must bring back, for each running replica.
func (c *Tiering) RemoteRanges() (all []RemoteRange) {
	for _, b := range c.Brokers {
		for p := range b.Replicas {
			key := view.KeyOfLog(p.Log)
			if stored := c.partitions[key]; stored != nil && c.reliesOnStore(p.Log) {
				start := max(stored.highestStart, int64(p.Log.Start()))
				if end := int64(p.Log.LocalStart()); start < end {
					all = append(all, RemoteRange{key, p.Log.Name, start, end})
				}
			}
		}
	}
	return all
}

// CheckRestored reports whether the restored offsets [start, end) include the required ones.
func (c *Tiering) CheckRestored(want RemoteRange, start, end int64) bool {
	if start <= want.Start && end >= want.End {
		return true
	}
	c.reportf("TieredLost", "barnabas restore leaves out evicted records of %s: got offsets [%d, %d), want [%d, %d)",
		want.Name, start, end, want.Start, want.End)
	return false
}

// Adopt records an object that was copied from the store of another simulation.
func (c *Tiering) Adopt(from *Tiering, name string, content []byte) {
	if sent, isOfPartition := from.sent[name]; isOfPartition {
		c.sent[name] = sent
		c.OnPut(&simstore.Request{Name: name}, content)
	}
}
