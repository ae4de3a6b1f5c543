package replica

import (
	"math"

	"barnabas/core/record"
)

// minReplicaEnd returns up to where every replica has the log, as far as this broker knows: a leader knows what its followers last said, and
// nothing of one that has not fetched yet. Compaction keeps records that delete a key above it, or a replica that has the key already
// would never learn of that. Followers know nothing of each other, and go by delete.retention.ms alone.
func (p *Partition) minReplicaEnd() record.Offset {
	least := record.Offset(math.MaxInt64)
	if p.role == roleLeader {
		for _, f := range p.followers.All {
			least = min(least, max(f.durableEnd, 0))
		}
	}
	return least
}
