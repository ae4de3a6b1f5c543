package check

import (
	"regexp"
	"slices"
	"strconv"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/simstore"
)

// RemoteRange is the offsets [Start, End) of a partition, which a replica has evicted and no replica
// has deleted.
type RemoteRange struct {
	Key        view.LogKey
	Name       string
	Start, End int64
}

// RemoteRanges returns what a restore from the current store must bring back, for each running replica.
func (c *Tiering) RemoteRanges() (all []RemoteRange) {
	for _, b := range c.env.Brokers {
		for p := range b.Replicas {
			key := view.KeyOfLog(p.Log)
			if stored := c.partitions[key]; stored != nil && c.reliesOnStore(p.Log) {
				start := max(stored.highestStart, int64(p.Log.Start()))
				if end := int64(p.Log.LocalStart()); start < end {
					all = append(all, RemoteRange{key, p.Log.Name, start, end})
				}
			}
		}
	}
	return all
}

// CheckRestored reports whether the restored offsets [start, end) include the required ones.
func (c *Tiering) CheckRestored(want RemoteRange, start, end int64) bool {
	if start <= want.Start && end >= want.End {
		return true
	}
	c.env.reportf("TieredLost", "barnabas restore leaves out evicted records of %s: got offsets [%d, %d), want [%d, %d)",
		violation.Partition(want.Name), start, end, want.Start, want.End)
	return false
}

// Adopt records an object that was copied from the store of another simulation.
func (c *Tiering) Adopt(from *Tiering, name string, content []byte) {
	if sent, isOfPartition := from.sent[name]; isOfPartition {
		c.sent[name] = sent
		c.OnPut(&simstore.Request{Name: name}, content)
	}
}

// reportedGap matches the problem with which a restore reports offsets that no object has.
var reportedGap = regexp.MustCompile(`^partition (\S+): no intact object has offsets (\d+) to (\d+)`)

// AcceptReportedGap exempts from TieredLost the offsets that a restore has reported as missing, if
// that is what the problem says. Uploads run in parallel, so a copy of the store can have such gaps.
func (c *Tiering) AcceptReportedGap(problem string) {
	if match := reportedGap.FindStringSubmatch(problem); match != nil {
		first, _ := strconv.ParseInt(match[2], 10, 64)
		last, _ := strconv.ParseInt(match[3], 10, 64)
		c.reportedGaps = append(c.reportedGaps, gap{match[1], first, last + 1})
	}
}

// gap is the offsets [from, to) of a log.
type gap struct {
	log      string
	from, to int64
}

// accountedEnd returns up to where the store and the reported gaps account for the log's offsets.
func (c *Tiering) accountedEnd(stored *ledger.StoredPartition, log string, from int64, epoch int32) int64 {
	for {
		end := stored.CoveredEnd(from, epoch)
		i := slices.IndexFunc(c.reportedGaps, func(g gap) bool { return g.log == log && g.from <= end && end < g.to })
		if i < 0 {
			return end
		}
		from = c.reportedGaps[i].to
	}
}
