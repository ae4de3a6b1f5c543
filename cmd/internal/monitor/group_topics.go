package monitor

import (
	"cmp"
	"slices"

	"barnabas/core"
)

// maxGroupTopics is how many pairs of a group and a topic get series.
const maxGroupTopics = 10_000

// collectGroupTopics emits the sums of the groups that are furthest behind. It counts the pairs that
// it omits unless they are known to be healthy, so that an alert covers those too.
func collectGroupTopics(s emitter, all []core.GroupTopicMetrics) {
	worstFirst := slices.SortedStableFunc(slices.Values(all), func(a, b core.GroupTopicMetrics) int {
		return cmp.Or(cmp.Compare(b.BeyondEnd, a.BeyondEnd), cmp.Compare(b.Expired, a.Expired), cmp.Compare(b.Lag, a.Lag))
	})
	unknown, omitted := 0, 0
	for i, g := range worstFirst {
		hasSeries, group := i < maxGroupTopics, labelValue(g.Group)
		if hasSeries && g.Expired > 0 {
			s.value(metricGroupExpired, float64(g.Expired), group, g.Topic)
		}
		if hasSeries && g.BeyondEnd > 0 {
			s.value(metricGroupBeyondEnd, float64(g.BeyondEnd), group, g.Topic)
		}
		if hasSeries && g.WaitingSince != 0 {
			s.value(metricGroupWaiting, float64(g.WaitingSince)/1000, group, g.Topic)
		}
		switch {
		case g.Unknown > 0:
			unknown++
		case hasSeries:
			s.value(metricGroupTopicLag, float64(g.Lag), group, g.Topic)
			s.value(metricGroupEnd, float64(g.End), group, g.Topic)
		case g.Lag > 0 || g.Expired > 0 || g.BeyondEnd > 0:
			omitted++
		}
	}
	s.value(metricGroupUnknown, float64(unknown), "unknown")
	s.value(metricGroupUnknown, float64(omitted), "limit")
}
