package nemesis

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/simdisk"
)

// diskSnapshotInterval is the interval between two snapshots of a disk.
const diskSnapshotInterval = 3 * time.Second

// diskSnapshot is an earlier state of a disk.
type diskSnapshot struct {
	simdisk.Snapshot
	lostSyncedData bool                  // the disk lacked data that it had reported as synced
	damage         *view.DirectoryDamage // to the files in the directory's root, or nil

	wasReady    bool // the broker was serving
	directoryID protocol.UUID
}

// lastSnapshots returns up to count of the newest snapshots, oldest first.
func (s *brokerState) lastSnapshots(count int) []diskSnapshot {
	return s.snapshots[max(len(s.snapshots)-count, 0):]
}

// scheduleSnapshots periodically snapshots the broker's disk, like the host of a virtual machine.
func (n *Nemesis) scheduleSnapshots(b *machine.Broker) {
	n.After(diskSnapshotInterval, func() {
		if n.Healed {
			return
		}
		// A damaged replica would have no keeper when it is restored.
		if b.Starts > 0 && !n.isOnlyVoter(b) && !n.obligations.HasDamagedReplica(b.Broker) && b.Unmounted == nil {
			snapshot := diskSnapshot{
				Snapshot: b.Disk.Snapshot(), lostSyncedData: b.LostSyncedData || b.HasFalseSyncs(),
				wasReady: b.Up && !b.Corrupted, directoryID: b.DirectoryID,
			}
			if n.HasDamagedDirectory(b.Broker) && !n.Rewound.Damage.IsReplaced {
				snapshot.damage = n.Rewound.Damage
			}
			n.states[b].snapshots = append(n.states[b].lastSnapshots(planinfo.MaxDiskSnapshots-1), snapshot)
		}
		n.scheduleSnapshots(b)
	})
}

// isOnlyVoter reports whether the broker's disk may name it as its cluster's only voter. Restored
// after other voters were added, it would lead a second cluster (CLAIMS, Restores).
func (n *Nemesis) isOnlyVoter(b *machine.Broker) bool {
	isAlone := len(n.Voters()) == 1 || b.Up && b.Process.Quorum().VoterCount() == 1
	return n.IsCluster() && n.IsVoter(b.ID) && isAlone
}
