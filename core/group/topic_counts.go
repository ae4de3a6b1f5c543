package group

import "barnabas/core/ordered"

// topicCounts holds how many subscriptions of a group name each topic, so that listing the group's
// topics does not visit every subscription.
type topicCounts struct{ ordered.Map[string, int] }

// add counts a subscription in (delta 1) or out (delta -1).
func (t *topicCounts) add(names []string, delta int) {
	for _, name := range names {
		if n := t.At(name) + delta; n > 0 {
			t.Set(name, n)
		} else {
			t.Delete(name)
		}
	}
}
