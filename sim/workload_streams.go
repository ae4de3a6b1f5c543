package sim

import (
	"fmt"

	"barnabas/sim/client"
	"barnabas/sim/ledger"
)

// unassignedStreamsTask says which task nobody works on, or which thread is not at rest, or nothing.
func (s *simulation) unassignedStreamsTask() string {
	owned, groups := make(map[ledger.Partition]bool), 0
	var all []ledger.Partition
	for _, c := range s.clients {
		for _, thread := range c.Threads {
			if !s.topicExists(thread.Source()) {
				return "" // nobody produces to it, so nobody has made it
			}
			if reason := thread.Pending(); reason != "" {
				return reason
			}
			for _, at := range thread.Tasks() {
				owned[at] = true
			}
			all, groups = thread.AllTasks(), groups+1
		}
	}
	for _, at := range all {
		if !owned[at] {
			return fmt.Sprintf("of %d threads nobody works on task %s", groups, at)
		}
	}
	return ""
}

// staleStreamsEndpoint says which thread does not know where others work, or nothing. They ask each other for what their tasks know.
func (s *simulation) staleStreamsEndpoint() string {
	var all []*client.StreamsThread
	for _, c := range s.clients {
		all = append(all, c.Threads...)
	}
	for _, one := range all {
		for _, other := range all {
			if reason := one.StaleEndpoint(other); reason != "" {
				return reason
			}
		}
	}
	return ""
}
