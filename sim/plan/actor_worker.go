package plan

import "slices"

// Worker is a share consumer: it acquires records and acknowledges each. It also produces to the
// share group's topic.
type Worker struct {
	ID     uint64 // keys its random choices within the client
	Shifts []Ask  // the share consumer's actions, in sequence; What is one of Shifts()
}

// Shifts returns the kinds of Worker actions. Package sim/internal/clients/client defines each.
func Shifts() []string {
	return []string{"write", "accept", "differ", "hang", "die", "leave", "stall", "transact"}
}

func (w *writer) worker(k *Worker) {
	w.line(" worker", k.ID)
	for _, s := range k.Shifts {
		w.line("  shift", s.ID, s.At, s.What)
	}
}

func (l *lineScanner) shift() Ask {
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("shift", Shifts())}
}

// cloneWorkers returns a deep copy.
func cloneWorkers(all []Worker) []Worker {
	all = slices.Clone(all)
	for i := range all {
		all[i].Shifts = slices.Clone(all[i].Shifts)
	}
	return all
}
