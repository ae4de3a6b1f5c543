package plan

import "slices"

// Administrator is an admin workload that runs jobs in sequence. Each job has its own topic, groups
// and transactional IDs.
type Administrator struct {
	ID   uint64   // keys its random choices within the client
	Jobs []Action // Kind is one of Jobs()
}

// Jobs returns the kinds of Administrator jobs. Package sim/internal/clients/client defines each and its expected
// result.
func Jobs() []string {
	return []string{"grow", "hold", "move", "transact", "commit", "alter"}
}

func (w *writer) administrator(a *Administrator) {
	w.line(" administrator", a.ID)
	for _, j := range a.Jobs {
		w.line("  job", j.ID, j.At, j.Kind)
	}
}

func (l *lineScanner) job() Action {
	return Action{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("job", Jobs())}
}

// cloneAdministrators returns a deep copy.
func cloneAdministrators(administrators []Administrator) []Administrator {
	administrators = slices.Clone(administrators)
	for i := range administrators {
		administrators[i].Jobs = slices.Clone(administrators[i].Jobs)
	}
	return administrators
}
