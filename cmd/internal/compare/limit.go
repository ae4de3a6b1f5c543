package compare

import (
	"cmp"
	"slices"
	"time"

	"barnabas/sim"
)

// The values of Sample.LimitedBy.
const (
	limitDiskBandwidth = "disk (bandwidth)"
	limitDiskIOPS      = "disk (IOPS)"
	limitDiskLatency   = "disk (latency)"
	limitLink          = "link (bandwidth)"
	limitRoundTrips    = "round trips"
	limitLinger        = "clients (producers linger)"
	limitTransactions  = "clients (transactions)"
	limitWindow        = "clients (producers' requests in flight)"
	limitMembers       = "clients (members' processing time)"
	limitFetchWait     = "clients (consumers wait for fetch.min.bytes)"
	limitFaults        = "faults"
)

// saturatedPercent is the utilization from which the queue of a resource dominates its latency.
const saturatedPercent = 80

// limitOf returns what limited a run: a saturated resource, or else the faults if they have caused one of
// the p99s, or else the largest part of the latency before the faults.
func (l *Load) limitOf(r *sim.LoadResult, p99, endToEndP99 time.Duration) string {
	type cause struct {
		name   string
		amount int64
	}
	largest := func(causes ...cause) cause {
		return slices.MaxFunc(causes, func(a, b cause) int { return cmp.Compare(a.amount, b.amount) })
	}
	busiest := largest(
		cause{limitLink, int64(r.LinkUtilization)}, cause{limitDiskBandwidth, int64(r.DiskBandwidthUtilization)},
		cause{limitDiskIOPS, int64(r.DiskIOPSUtilization)}, cause{limitMembers, int64(r.MemberUtilization)},
	)
	steady, linger := &r.Steady, limitLinger
	if l.Transactions > 0 {
		linger = limitTransactions
	}
	hasNodeFault := slices.ContainsFunc(l.Faults, func(text string) bool { return !isMemberFault(text) })
	usualLatency := steady.Longest + l.Transactions
	faultsDelayProducers := hasNodeFault && p99 > 2*usualLatency
	faultsDelayConsumers := len(l.Faults) > 0 && endToEndP99 > 2*max(usualLatency, r.SteadyEndToEnd)
	switch {
	case busiest.amount >= saturatedPercent:
		return busiest.name
	case faultsDelayProducers || faultsDelayConsumers:
		return limitFaults
	}
	causes := []cause{
		{limitRoundTrips, int64(steady.RoundTrips)}, {limitDiskLatency, int64(steady.Disks)}, {limitLink, int64(steady.Transfers)},
	}
	// Readers cannot explain a missed deadline, and a wait in a producer cannot explain their backlog.
	meetsDeadline := p99 <= l.Deadline
	if meetsDeadline && r.ReadersFallBehind && !r.ProducersFallBehind {
		causes = append(causes, cause{limitRoundTrips, int64(steady.FetchRoundTrips)})
	} else {
		causes = append(causes, cause{linger, int64(steady.Linger)}, cause{limitWindow, int64(steady.Window)})
	}
	if meetsDeadline {
		processing := int64(l.Processing) * int64(l.BatchRecords*steady.Count)
		causes = append(causes, cause{limitMembers, processing}, cause{limitFetchWait, int64(steady.FetchWait)})
	}
	return largest(causes...).name
}

// commonestLimit returns what limited the arm in the most seeds.
func (r *Report) commonestLimit(arm int) (commonest string) {
	seeds := make(map[string]int)
	for _, result := range r.results {
		limit := result.Arms[arm].LimitedBy
		seeds[limit]++
		if seeds[limit] > seeds[commonest] {
			commonest = limit
		}
	}
	return commonest
}
