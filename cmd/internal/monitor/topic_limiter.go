package monitor

import (
	"sync"

	"barnabas/core"
	"barnabas/core/replica"
)

// maxTopics is how many topics get their own series.
const maxTopics = 200

// otherTopics is the topic label under which the remaining topics are aggregated.
const otherTopics = "*"

// topicLimiter decides which topics get their own series. To keep counters monotonic, a topic never
// moves between its own series and the aggregate, and deleted topics stay in the aggregate's sum.
type topicLimiter struct {
	mu      sync.Mutex // scrapes may be concurrent
	tracked map[string]bool
	others  map[string]replica.Traffic
	deleted replica.Traffic
}

// limit returns the metrics of at most maxTopics topics, and one aggregate for the rest.
func (t *topicLimiter) limit(all []core.TopicMetrics) []core.TopicMetrics {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tracked == nil {
		t.tracked, t.others = make(map[string]bool), make(map[string]replica.Traffic)
	}
	t.removeDeleted(all)
	var bounded []core.TopicMetrics
	var sum replica.Traffic
	for _, m := range all {
		_, among := t.others[m.Topic]
		switch {
		case t.tracked[m.Topic], !among && len(t.tracked) < maxTopics:
			t.tracked[m.Topic] = true
			bounded = append(bounded, m)
		default:
			t.others[m.Topic] = m.Traffic
			sum.Add(&m.Traffic)
		}
	}
	sum.Add(&t.deleted)
	if len(t.others) > 0 || sum != (replica.Traffic{}) {
		bounded = append(bounded, core.TopicMetrics{Topic: otherTopics, Traffic: sum})
	}
	return bounded
}

// removeDeleted forgets the topics that are not in all.
func (t *topicLimiter) removeDeleted(all []core.TopicMetrics) {
	existing := make(map[string]bool, len(all))
	for i := range all {
		existing[all[i].Topic] = true
	}
	for name := range t.tracked {
		if !existing[name] {
			delete(t.tracked, name)
		}
	}
	for name, last := range t.others {
		if !existing[name] {
			t.deleted.Add(&last)
			delete(t.others, name)
		}
	}
}
