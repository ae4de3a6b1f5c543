package env

// Limit is a constant of core that small worlds would never reach. The simulator may draw a smaller one.
type Limit uint8

// The limits of core.
const (
	LimitUnsent          Limit = iota // bytes of answers that a client may leave unread, before no more of its requests are begun
	LimitAhead                        // bytes that a client may send behind a request that waits for news, before that waits no longer
	LimitTurn                         // partitions of one request that a step handles
	LimitColdReads                    // partitions that are loaded at once for one fetch
	LimitVisit                        // partitions that a step looks at of its own accord
	LimitGroupLoad                    // bytes of a group coordinator's log that a step replays
	LimitCommitted                    // bytes of the metadata log that its state machine is given at once
	LimitKeyTable                     // bytes of the table of keys with which compaction learns what is superseded, if its setting has more
	LimitSnapshotPart                 // bytes of a metadata snapshot that a node takes over at once
	LimitSnapshotBatch                // bytes of a batch of such a snapshot
	LimitSessions                     // partitions in all fetch sessions of clients together
	LimitSessionIdle                  // milliseconds for which a fetch session keeps its place when others want it
	LimitFillBytes                    // bytes of one write-back to a partition log, unless a single batch is larger (rule A2)
	LimitCheckpointChunk              // bytes of a checkpoint file that are checksummed, preallocated or read at once (rule T2)
	LimitCarryWindow                  // bytes of journaled batches that recovery copies before it waits for a sync
	LimitNodeElements                 // array elements in one request between nodes, if its API allows that many
	LimitReplicaFetch                 // bytes of records in one response to a follower's fetch
	limits
)

// limitRow is a limit's name in plans, and its value in the real world.
type limitRow struct {
	name  string
	usual int
	least int // with less a broker would take too long
}

func limitRows() [limits]limitRow {
	return [limits]limitRow{
		LimitUnsent: {"unsent", 4 << 20, 1}, LimitAhead: {"ahead", 1 << 20, 1}, LimitTurn: {"turn", 256, 1}, LimitColdReads: {"cold-reads", 16, 1},
		LimitVisit: {"visit", 64, 1}, LimitGroupLoad: {"group-load", 128 << 10, 1}, LimitCommitted: {"committed", 1 << 20, 1},
		LimitKeyTable: {"key-table", 1 << 30, 400}, LimitSnapshotPart: {"snapshot-part", 1 << 20, 500}, LimitSnapshotBatch: {"snapshot-batch", 64 << 10, 1},
		LimitSessions: {"sessions", 200_000, 1}, LimitSessionIdle: {"session-idle", 120_000, 1},
		LimitFillBytes: {"fill-bytes", 1 << 20, 512}, LimitCheckpointChunk: {"checkpoint-chunk", 1 << 20, 4096},
		LimitCarryWindow:  {"carry-window", 1 << 20, 2048},
		LimitNodeElements: {"node-elements", 100_000, 16}, LimitReplicaFetch: {"replica-fetch", 10 << 20, 4096},
	}
}

// AllLimits returns all limits.
func AllLimits() (all []Limit) {
	for l := range limits {
		all = append(all, l)
	}
	return all
}

// String returns the limit's name as it appears in plans.
func (l Limit) String() string { return limitRows()[l].name }

// Usual returns the limit's value in the real world.
func (l Limit) Usual() int { return limitRows()[l].usual }

// Least returns the least value with which brokers still get their work done in time.
func (l Limit) Least() int { return limitRows()[l].least }

// Limits are the values in force, by limit; zero, or none, is the usual one.
type Limits []int

// Of returns the value of a limit. Look it up once: it does not change.
func (all Limits) Of(l Limit) int {
	if int(l) < len(all) && all[l] > 0 {
		return all[l]
	}
	return l.Usual()
}
