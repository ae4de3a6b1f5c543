package replica

import (
	"math"

	"barnabas/core/record"
)

// minReplicaEnd returns the minimum durable end offset of the followers, counting one that has not
// fetched as 0. Compaction retains tombstones above it; otherwise a replica that already has the
// key would never see the deletion. Followers do not know each other's offsets and rely on
// delete.retention.ms alone.
func (p *Partition) minReplicaEnd() record.Offset {
	least := record.Offset(math.MaxInt64)
	if p.role == roleLeader {
		for _, f := range p.followers.All {
			least = min(least, max(f.durableEnd, 0))
		}
	}
	return least
}
