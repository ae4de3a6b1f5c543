package check

import (
	"maps"
	"math"
	"slices"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/excuse"
)

// Clocks derives how far wrong wall clocks may advance retention. A replica deletes only what the
// clock of a second one allows too (rule S28), so one wrong clock advances nothing.
type Clocks struct {
	env *Env
	// maxErrors has each broker's largest error so far, since peers keep a reading until the next one.
	maxErrors      map[int32]int64
	hadSoleReplica bool // a partition of the plan's topics has had a replication factor of 1
}

// OnRead must be called with the error, in milliseconds, of each reading of a broker's wall clock.
func (c *Clocks) OnRead(broker int32, errorMs int64) {
	if errorMs > 0 {
		c.maxErrors[broker] = max(c.maxErrors[broker], errorMs)
	}
}

func (c *Clocks) onPartitionChange(p *metadata.Partition) {
	isSole := len(p.Replicas)-max(len(p.Adding), len(p.Removing)) <= 1
	c.hadSoleReplica = c.hadSoleReplica || isSole && slices.Contains(c.env.Plan.Topics, p.Topic)
}

// AgreedError returns the largest clock error that two brokers have reached. There is no bound if a
// replica may have decided alone: as the only one, or on a full disk.
func (c *Clocks) AgreedError() int64 {
	if !c.env.IsCluster() || c.hadSoleReplica || c.env.Causes.Last(excuse.DiskFull) > 0 {
		return math.MaxInt64
	}
	if len(c.maxErrors) < 2 {
		return 0
	}
	return slices.Sorted(maps.Values(c.maxErrors))[len(c.maxErrors)-2]
}
