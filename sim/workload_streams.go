package sim

import (
	"fmt"

	"barnabas/sim/client"
	"barnabas/sim/ledger"
)

// idleTasks says which task nobody works on, or which thread is not at rest, or nothing.
func (w *world) idleTasks() string {
	owned, groups := make(map[ledger.Partition]bool), 0
	var all []ledger.Partition
	for _, c := range w.clients {
		for _, s := range c.Threads {
			if !w.isThere(s.Source()) {
				return "" // nobody produces to it, so nobody has made it
			}
			if why := s.Pending(); why != "" {
				return why
			}
			for _, at := range s.Tasks() {
				owned[at] = true
			}
			all, groups = s.AllTasks(), groups+1
		}
	}
	for _, at := range all {
		if !owned[at] {
			return fmt.Sprintf("of %d threads nobody works on task %s", groups, at)
		}
	}
	return ""
}

// misledThreads says which thread does not know where others work, or nothing. They ask each other for what their tasks know.
func (w *world) misledThreads() string {
	var all []*client.Thread
	for _, c := range w.clients {
		all = append(all, c.Threads...)
	}
	for _, one := range all {
		for _, other := range all {
			if why := one.Misled(other); why != "" {
				return why
			}
		}
	}
	return ""
}
