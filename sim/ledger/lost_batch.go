package ledger

import (
	"time"

	"barnabas/sim/internal/subject"
)

// ReportLostBatch reports the first lost batch of a load, whose records the ledger does not track.
func (l *Ledger) ReportLostBatch(p Partition, offset int64, ackedAt time.Duration, lostRecords int) {
	l.reportf("LostWrite", "%s: offset %d was acknowledged at %v, but its record is gone; lost records: %d",
		subject.Partition(p.String()), subject.Offset(offset), ackedAt.Round(time.Microsecond), lostRecords)
}
