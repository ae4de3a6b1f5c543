package ledger

import (
	"time"

	"barnabas/sim/internal/checks/violation"
)

// ReportLostBatch reports the first lost batch of a load, whose records the ledger does not track.
func (l *Ledger) ReportLostBatch(p Partition, offset int64, ackedAt time.Duration, lostRecords int) {
	l.reportf("LostWrite", "%s: offset %d was acknowledged at %v, but its record is gone; lost records: %d",
		violation.Partition(p.String()), violation.Offset(offset), ackedAt.Round(time.Microsecond), lostRecords)
}
