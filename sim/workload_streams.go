package sim

import (
	"fmt"

	"barnabas/sim/client"
	"barnabas/sim/ledger"
)

// unassignedStreamsTask describes a task without an owner or a thread that has not settled, or
// returns "".
func (s *simulation) unassignedStreamsTask() string {
	owned, groups := make(map[ledger.Partition]bool), 0
	var all []ledger.Partition
	for _, c := range s.clients {
		for _, thread := range c.Threads {
			if !s.topicExists(thread.Source()) {
				return "" // no producer has auto-created the topic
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
			return fmt.Sprintf("none of the %d streams threads owns task %s", groups, at)
		}
	}
	return ""
}

// staleStreamsEndpoint describes a thread that has stale endpoints of another thread, or returns
// "". Interactive queries depend on these endpoints.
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
