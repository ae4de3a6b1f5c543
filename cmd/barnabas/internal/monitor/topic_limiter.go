package monitor

import (
	"barnabas/core"
	"barnabas/core/replica"
)

// maxTopics is how many topics have series of their own.
const maxTopics = 200

// otherTopics is the label of all others.
const otherTopics = "*"

// topicLimiter decides which topics have series of their own. One that has keeps them, and one of the others stays there, so that
// no counter goes back; what topics of the others counted until they were deleted stays in their sum.
type topicLimiter struct {
	tracked map[string]bool
	others  map[string]replica.Traffic
	deleted replica.Traffic
}

// limit returns at most maxTopics topics and one for the others.
func (t *topicLimiter) limit(all []core.TopicMetrics) []core.TopicMetrics {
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

// removeDeleted gives up what is no more.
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
