package plan

import "slices"

// ShareConsumer acquires records and acknowledges each. It also produces to the
// share group's topic.
// Its plan line is "worker".
type ShareConsumer struct {
	ID      uint64   // keys its random choices within the client
	Actions []Action // the share consumer's actions, in sequence; Kind is one of ShareConsumerActions()
}

// ShareConsumerActions returns the kinds of ShareConsumer actions. Package
// sim/internal/clients/client defines each.
func ShareConsumerActions() []string {
	return []string{"write", "accept", "differ", "hang", "die", "leave", "stall", "transact"}
}

func (w *writer) worker(k *ShareConsumer) {
	w.line(" worker", k.ID)
	for _, s := range k.Actions {
		w.line("  shift", s.ID, s.At, s.Kind)
	}
}

func (l *lineScanner) shift() Action {
	return Action{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("shift", ShareConsumerActions())}
}

// cloneWorkers returns a deep copy.
func cloneWorkers(all []ShareConsumer) []ShareConsumer {
	all = slices.Clone(all)
	for i := range all {
		all[i].Actions = slices.Clone(all[i].Actions)
	}
	return all
}
