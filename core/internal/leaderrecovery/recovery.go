// Package leaderrecovery connects packages replica and tier while an elected leader recovers
// records from the object store (rule R12).
package leaderrecovery

import (
	"math"

	"barnabas/core/record"
)

// UnknownEnd ends the loss that an operator accepts if the object store cannot tell its end.
const UnknownEnd record.Offset = math.MaxInt64

// Recovery is the wait of one replica in one leader epoch. The replica serves nothing meanwhile.
type Recovery struct {
	// Failure returns why the recovery makes no progress, or nil. Package tier sets it.
	Failure func() error
	// OnLogChanged must be called in the step that has truncated or restarted the log.
	OnLogChanged func()
	// Finish makes the replica the leader.
	Finish func()
}
