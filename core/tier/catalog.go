package tier

import (
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// catalog is what this broker has seen of one partition's objects, in listings or as its own
// uploads.
type catalog struct {
	prefix  string
	objects []Object // sorted by End; includes those of other histories
}

// cachedCatalog returns the partition's catalog if it is loaded, or nil. It counts as a use.
func (m *Manager) cachedCatalog(p *replica.Partition) *catalog { panic("SKELETON") }

// loadCatalog returns the partition's catalog. It lists the objects if the catalog is not loaded or
// refresh is set, and then applies start markers. Concurrent calls share a listing.
func (m *Manager) loadCatalog(t *task.Task, p *replica.Partition, refresh bool) (*catalog, error) {
	panic("SKELETON")
}

// extent is an object and the end of the part that belongs to a replica's history.
type extent struct {
	Object
	validEnd record.Offset
}

// covering returns the objects that hold the offset in the replica's own leader epoch there, those
// that reach farthest first.
func (c *catalog) covering(p *replica.Partition, offset record.Offset) []extent { panic("SKELETON") }

// tieredEnd returns up to where objects cover the replica's history without a gap, from its local
// start offset on.
func (c *catalog) tieredEnd(p *replica.Partition) record.Offset { panic("SKELETON") }
