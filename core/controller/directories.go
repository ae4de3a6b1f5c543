package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// The metadata name the log directory of each replica. So the controller knows a broker that comes back with another disk: it has
// nothing of its partitions. When it was the last one that had everything, the partition waits for the disk that is gone. To elect the
// broker all the same would have the other replicas cut what they have.
//
// A replica that gets a new disk while nobody leads has nothing until somebody does, and its directory is noted as lost until then. When
// all replicas of a partition are so, there is nothing to wait for, and the partition begins empty.

// The log directories that Kafka keeps for itself.
var (
	unassignedDirectory = protocol.UUID{15: 1} // not known
	lostDirectory       = protocol.UUID{15: 2}
)

// isAssignedDirectory says whether a partition's directory names one.
func isAssignedDirectory(directory protocol.UUID) bool {
	return !directory.IsZero() && directory != unassignedDirectory && directory != lostDirectory &&
		directory != metadata.UnverifiedDirectory()
}

// withdrawReplica has the replica of a broker that registers anew leave those that have everything, since it may have lost some of it. As long as
// it has its disk it stays if it is the last one: nobody else has more, and after a power cut all bytes may be there (rule S10). If the last
// one turns out to have a new disk, one that left before and has its own leads instead.
func (t *partitionChange) withdrawReplica(id int32, newDisk bool) {
	isr, elr := metadata.Except(t.isr, []int32{id}), metadata.Except(t.elr, []int32{id})
	switch hasAll := len(isr)+len(elr) < len(t.isr)+len(t.elr); {
	case hasAll && len(isr)+len(elr) > 0:
		t.isr, t.elr, t.withdrawn = isr, elr, []int32{id}
		if !newDisk && t.controller.isELREnabled() { // it may have almost everything, and leads when those that are left turn out to have nothing
			t.lastKnownELR = append(metadata.Except(t.lastKnownELR, t.withdrawn), id)
		}
	case hasAll && newDisk:
		t.isr, t.elr, t.withdrawn = nil, nil, []int32{id}
		t.lastKnownELR = append(metadata.Except(t.lastKnownELR, t.withdrawn), id)
	case !hasAll && newDisk && t.current.Leader == metadata.NoLeader && !slices.Contains(t.lastKnownELR, id):
		t.markLost(id)
	}
}

// markLost notes that a replica has nothing. If it had nothing before, this may be the disk that it had at first.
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

// directoryOf returns the log directory in which a replica has what it has.
func (t *partitionChange) directoryOf(id int32) protocol.UUID {
	if at := slices.Index(t.current.Replicas, id); at >= 0 && at < len(t.directories) {
		return t.directories[at]
	}
	return unassignedDirectory
}

// hasOriginalDirectory says whether the broker of a replica has the log directory in which the replica was.
func (t *partitionChange) hasOriginalDirectory(id int32) bool {
	b, ok := t.controller.image.Brokers.Get(id)
	return ok && slices.Contains(b.LogDirs, t.directoryOf(id))
}

// mayHaveRecords says whether the replica may have records: its disk is that on which it was in sync, or nobody knows.
func (t *partitionChange) mayHaveRecords(id int32) bool {
	directory := t.directoryOf(id)
	return t.hasOriginalDirectory(id) || !isAssignedDirectory(directory) && directory != lostDirectory
}

// allReplicasEmpty says whether no replica has anything.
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

// nextDirectories returns the log directories of the partition's replicas, as they are under this leader. Those of new replicas are their
// brokers' only ones, and so are those of replicas that have everything, or have had it until now.
func (t *partitionChange) nextDirectories(leader int32) []protocol.UUID {
	all := make([]protocol.UUID, len(t.replicas))
	for i, id := range t.replicas {
		all[i] = t.directoryOf(id)
		b, ok := t.controller.image.Brokers.Get(id)
		isInSyncOrNew := slices.Contains(t.isr, id) || t.current.IsInISR(id) || slices.Contains(t.current.ELR, id) || !slices.Contains(t.current.Replicas, id)
		switch {
		case t.isUnverified(id) && t.isInISROrELR(id): // the mark stays
		case t.isUnverified(id):
			all[i] = t.controller.directoryFor(id)
		case isInSyncOrNew && ok && len(b.LogDirs) > 0 && !slices.Contains(b.LogDirs, all[i]):
			all[i] = b.LogDirs[0]
		case all[i] == lostDirectory && leader != metadata.NoLeader: // it begins to copy what the leader has
			all[i] = unassignedDirectory
		}
	}
	return all
}

// directoryFor returns the log directory that a new replica gets: its broker's only one.
func (c *Controller) directoryFor(id int32) protocol.UUID {
	if b, ok := c.image.Brokers.Get(id); ok && len(b.LogDirs) > 0 {
		return b.LogDirs[0]
	}
	return unassignedDirectory
}

// hasNewDirectory says whether a broker that registers has none of the log directories that it had, in general and for a partition of which
// it is a replica.
func (c *Controller) hasNewDirectory(r *Registration, p *metadata.Partition) bool {
	had := c.newPartitionChange(p).directoryOf(r.ID)
	old, known := c.image.Brokers.Get(r.ID)
	if known && len(old.LogDirs) > 0 {
		return !slices.ContainsFunc(old.LogDirs, func(directory protocol.UUID) bool { return slices.Contains(r.LogDirs, directory) })
	}
	return isAssignedDirectory(had) && !slices.Contains(r.LogDirs, had)
}
