package metadata

import "barnabas/core/internal/history"

// A cluster cannot tell that its directories were rolled back or emptied, and the producers from
// before may still run. So producer IDs follow the clock, which neither event takes back (rule S57).

const (
	// producerIDsPerMilli is below the rate of BeginHistory, so a recovery fences all earlier IDs. At this
	// rate, IDs stay exact in a JSON number for thousands of years.
	producerIDsPerMilli = 65
	// producerIDLead is how far consecutive blocks may run ahead of the clock: about a second.
	producerIDLead = 1 << 16
	// producerIDPeriod is the unit in which IDs make up for a clock that is behind: 4.6 hours.
	producerIDPeriod = 1 << 30
)

// ProducerIDAt returns the ID at which a block begins if it is allocated at the wall clock time, in
// milliseconds. It is at least NextProducerID.
//
// The IDs count the time since the history began. If they are ahead of that, because a clock is or
// was wrong, whole periods are added, so that they still depend on the time.
func (i *Image) ProducerIDAt(now int64) int64 { return max(i.producerIDOfClock(now), i.NextProducerID) }

// ProducerIDRoom returns by how much a block may begin after ProducerIDAt, and keep the clock's order.
// A random share of it separates two machines whose clocks show the same time.
func (i *Image) ProducerIDRoom(now int64) int64 {
	return (i.producerIDOfClock(now) + producerIDLead - i.ProducerIDAt(now)) / 2
}

func (i *Image) producerIDOfClock(now int64) int64 {
	began := (clockOrigin + history.Clock.Of(i) + 1) * 1000 // rounded up, to stay below a later recovery
	id := history.FirstProducerID.Of(i) + (now-began)*producerIDsPerMilli
	if behind := i.NextProducerID - producerIDLead - id; behind > 0 {
		id += (behind + producerIDPeriod - 1) / producerIDPeriod * producerIDPeriod
	}
	return id
}
