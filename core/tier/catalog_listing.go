package tier

import (
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/task"
)

// sharedListing is a complete listing of a partition that is in progress.
type sharedListing struct {
	inserted []Object // objects that became known meanwhile, which the listing may lack
	waiters  []*task.Pending[task.Done]
}

// isCurrent reports whether the catalog was listed completely in the partition's leader epoch. An
// older one lacks the previous leader's last uploads and markers. c may be nil.
func (c *catalog) isCurrent(p *replica.Partition) bool {
	return c != nil && c.isListed && c.listedEpoch == leaderEpochOf(p)
}

// cachedCatalog returns the partition's catalog if it is loaded, or nil. It counts as a use.
func (m *Manager) cachedCatalog(p *replica.Partition) *catalog {
	if s := m.states.At(p.Log.Number); s != nil && s.catalog.isCurrent(p) {
		return m.useCatalog(s)
	}
	return nil
}

// useCatalog returns the replica's catalog, which may be new and empty.
func (m *Manager) useCatalog(s *replicaState) *catalog {
	if s.catalog == nil {
		s.catalog = &catalog{
			prefix: PartitionPrefix(m.options.ClusterID, s.Log.TopicID, s.ID), generation: s.generation, deleteAt: task.Never,
		}
	}
	s.catalog.usedAt = m.env.Loop.Now()
	return s.catalog
}

// loadCatalog returns the partition's catalog. It lists the objects if the catalog is not loaded or
// refresh is set, and then applies start markers. Concurrent calls share a listing.
func (m *Manager) loadCatalog(t *task.Task, p *replica.Partition, refresh bool) (*catalog, error) {
	if m.env.Store == nil {
		return nil, errNoStore
	}
	s := m.stateOf(p)
	c := m.useCatalog(s)
	var err error
	switch {
	case !refresh && c.isCurrent(p):
	case c.listing != nil:
		done := task.NewPending[task.Done](m.env.Loop)
		c.listing.waiters = append(c.listing.waiters, done)
		_, err = done.Wait(t)
	default:
		c.listing = &sharedListing{}
		err = m.listPartition(t, s, c)
		for _, done := range c.listing.waiters {
			done.Complete(task.Done{}, err)
		}
		c.listing, c.usedAt = nil, m.env.Loop.Now()
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// loadInBackground is loadCatalog for work that no client is waiting for.
func (m *Manager) loadInBackground(t *task.Task, s *replicaState, refresh bool) (*catalog, error) {
	c := m.useCatalog(s)
	if !refresh && c.isCurrent(s.Partition) {
		return c, nil
	}
	return c, m.store.inBackground(t, opList, func(t *task.Task) error {
		if !m.isLive(s.Partition) {
			return errObsolete
		}
		_, err := m.loadCatalog(t, s.Partition, refresh)
		return err
	})
}

// listPartition replaces the catalog's objects with a complete listing.
func (m *Manager) listPartition(t *task.Task, s *replicaState, c *catalog) error {
	epoch, began := s.epoch, m.env.Loop.Now()
	var objects []Object
	var markers []StartMarker
	err := m.store.listAll(t, c.prefix, "", func(_ *task.Task, page []env.ListedObject) error {
		for _, listed := range page {
			name := strings.TrimPrefix(listed.Name, c.prefix)
			if o, ok := ParseObject(name, listed.Bytes); ok {
				objects = append(objects, o)
			} else if k, ok := ParseStartMarker(name); ok && k.appliesTo(epoch, s.Log.Start()) {
				markers = append(markers, k)
			}
		}
		return nil
	})
	// A writer object is older than what its claim covers, so a later listing has it.
	hasNewMarker := slices.ContainsFunc(markers, func(k StartMarker) bool { return k.Offset > s.Log.Start() })
	if err == nil && (hasNewMarker || m.needsWriters()) {
		err = m.listWriters(t)
	}
	if err != nil {
		return err
	}
	for _, k := range markers {
		c.addMarker(k, m.after(m.options.DeleteDelay))
	}
	// Objects below the log start offset only await deletion, and a listing may have missed them.
	c.replace(slices.Concat(c.objects[:c.firstAbove(s.Log.Start())], objects, c.listing.inserted), s.Log.LocalStart())
	c.isListed, c.listedEpoch = true, epoch
	if m.isLeaderIn(s.Partition, epoch) {
		s.recordListing(began, m.options.DeleteDelay)
		m.applyMarkers(s, c)
		s.summary = summarize(s.Partition, c)
	}
	return nil
}

// listAbove adds the objects that end above the offset to the catalog. That is all that a follower
// needs in order to evict.
func (m *Manager) listAbove(t *task.Task, c *catalog, offset record.Offset) error {
	return m.store.inBackground(t, opList, func(t *task.Task) error {
		return m.store.listAll(t, c.prefix, c.prefix+namesAbove(offset), func(_ *task.Task, page []env.ListedObject) error {
			for _, listed := range page {
				if o, ok := ParseObject(strings.TrimPrefix(listed.Name, c.prefix), listed.Bytes); ok && c.insert(o) {
					c.unverified, c.needsWriters = append(c.unverified, o), true
				}
			}
			return nil
		})
	})
}
