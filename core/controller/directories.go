package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// The metadata records the log directory of each replica, so the controller can tell that a broker
// has returned with a new, empty disk. If that broker had the last complete replica, the partition
// waits for the lost disk. Electing the broker anyway would make the other replicas truncate their
// logs.
//
// A replica that gets a new disk while the partition has no leader stays empty until there is one,
// and its directory is recorded as lost until then. Even if that is true of all replicas, the
// disks may only be unmounted, so it takes an unclean election to restart the partition empty.

// Directory IDs that Kafka reserves.
var (
	unassignedDirectory = protocol.UUID{15: 1} // the directory is unknown
	lostDirectory       = protocol.UUID{15: 2}
)

// isAssignedDirectory reports whether the ID names a real directory.
func isAssignedDirectory(directory protocol.UUID) bool {
	return !directory.IsZero() && directory != unassignedDirectory && directory != lostDirectory &&
		directory != metadata.UnverifiedDirectory()
}

// withdrawReplica removes the replica of a re-registering broker from the ISR and the ELR, because
// it may have lost records. The last such replica stays if it still has its disk: no other replica
// has more, and after a power loss all its data may be intact (rule S10). If the last one turns out
// to have a new disk, the logs are compared once a former member has its disk.
func (t *partitionChange) withdrawReplica(id int32, newDisk bool) {
	isr, elr := metadata.Except(t.isr, []int32{id}), metadata.Except(t.elr, []int32{id})
	switch hasAll := len(isr)+len(elr) < len(t.isr)+len(t.elr); {
	case hasAll && len(isr)+len(elr) > 0:
		t.isr, t.elr, t.withdrawn = isr, elr, []int32{id}
		// the replica may be nearly complete, or its disk may return
		if t.controller.isELREnabled() {
			t.lastKnownELR = append(metadata.Except(t.lastKnownELR, t.withdrawn), id)
		}
	case hasAll && newDisk:
		t.isr, t.elr, t.withdrawn = nil, nil, []int32{id}
		t.lastKnownELR = append(metadata.Except(t.lastKnownELR, t.withdrawn), id)
	case !hasAll && newDisk && t.current.Leader == metadata.NoLeader && !slices.Contains(t.lastKnownELR, id):
		t.markLost(id)
	}
}

// markLost records that a replica is empty. If it was already marked, the new disk may be its
// original one.
func (t *partitionChange) markLost(id int32) {
	directory := lostDirectory
	if was := t.directoryOf(id); len(t.directories) > 0 && (was == lostDirectory || was == unassignedDirectory) {
		directory = unassignedDirectory
	}
	t.setDirectory(id, directory)
}

// setDirectory changes the directory that the metadata records for a replica.
func (t *partitionChange) setDirectory(id int32, directory protocol.UUID) {
	if at := slices.Index(t.current.Replicas, id); at >= 0 {
		disks := make([]protocol.UUID, len(t.current.Replicas))
		copy(disks, t.directories)
		disks[at], t.directories = directory, disks
	}
}

// directoryOf returns the log directory that holds a replica's data.
func (t *partitionChange) directoryOf(id int32) protocol.UUID {
	if at := slices.Index(t.current.Replicas, id); at >= 0 && at < len(t.directories) {
		return t.directories[at]
	}
	return unassignedDirectory
}

// hasOriginalDirectory reports whether a replica's broker still has the replica's log directory.
func (t *partitionChange) hasOriginalDirectory(id int32) bool {
	b, ok := t.controller.image.Brokers.Get(id)
	return ok && slices.Contains(b.LogDirs, t.directoryOf(id))
}

// mayHaveRecords reports whether the replica still has the disk on which it was in sync, or whether
// that is unknown.
func (t *partitionChange) mayHaveRecords(id int32) bool {
	directory := t.directoryOf(id)
	return t.hasOriginalDirectory(id) || !isAssignedDirectory(directory) && directory != lostDirectory
}

// allReplicasEmpty reports whether every replica has lost its data.
func (t *partitionChange) allReplicasEmpty() bool {
	for _, id := range t.replicas {
		_, isRegistered := t.controller.image.Brokers.Get(id)
		waitedFor := slices.Contains(t.lastKnownELR, id) && isAssignedDirectory(t.directoryOf(id))
		if !isRegistered || t.directoryOf(id) != lostDirectory && (!waitedFor || t.hasOriginalDirectory(id)) {
			return false
		}
	}
	return true
}

// nextDirectories returns the replicas' log directories after the change, given the new leader. New
// replicas, and replicas that are or just were complete, get their broker's only directory.
func (t *partitionChange) nextDirectories(leader int32) []protocol.UUID {
	all := make([]protocol.UUID, len(t.replicas))
	for i, id := range t.replicas {
		all[i] = t.directoryOf(id)
		b, ok := t.controller.image.Brokers.Get(id)
		isInSyncOrNew := slices.Contains(t.isr, id) || t.current.IsInISR(id) || slices.Contains(t.current.ELR, id) || !slices.Contains(t.current.Replicas, id)
		switch {
		case t.isUnverified(id) && t.isInISROrELR(id): // keep the unverified marker
		case t.isUnverified(id):
			all[i] = t.controller.directoryFor(id)
		case isInSyncOrNew && ok && len(b.LogDirs) > 0 && !slices.Contains(b.LogDirs, all[i]):
			all[i] = b.LogDirs[0]
		case all[i] == lostDirectory && leader != metadata.NoLeader: // the replica starts to fetch from the leader
			all[i] = unassignedDirectory
		}
	}
	return all
}

// directoryFor returns the log directory for a new replica, which is its broker's only one.
func (c *Controller) directoryFor(id int32) protocol.UUID {
	if b, ok := c.image.Brokers.Get(id); ok && len(b.LogDirs) > 0 {
		return b.LogDirs[0]
	}
	return unassignedDirectory
}

// hasNewDirectory reports whether a registering broker has none of its previous log directories.
// If its last registration lists none, the directory of its replica of p decides.
func (c *Controller) hasNewDirectory(r *Registration, p *metadata.Partition) bool {
	had := c.newPartitionChange(p).directoryOf(r.ID)
	old, known := c.image.Brokers.Get(r.ID)
	if known && len(old.LogDirs) > 0 {
		return !slices.ContainsFunc(old.LogDirs, func(directory protocol.UUID) bool { return slices.Contains(r.LogDirs, directory) })
	}
	return isAssignedDirectory(had) && !slices.Contains(r.LogDirs, had)
}
