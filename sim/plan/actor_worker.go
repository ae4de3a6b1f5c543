package plan

import "slices"

// Worker is a member of a share group, which takes records from a queue and says of each what became of it. It also fills the queue.
type Worker struct {
	ID     uint64 // of its draws, within the client
	Shifts []Ask  // what it does, one after the other: each is one of Shifts
}

// Shifts returns what a worker may do. Package sim/client says what each is.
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

// cloneWorkers returns a copy that shares nothing with the list.
func cloneWorkers(all []Worker) []Worker {
	all = slices.Clone(all)
	for i := range all {
		all[i].Shifts = slices.Clone(all[i].Shifts)
	}
	return all
}
