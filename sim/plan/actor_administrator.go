package plan

import "slices"

// Administrator does one job after the other. Each has a topic, groups and transactional ids of its own.
type Administrator struct {
	ID   uint64 // of its draws, within the client
	Jobs []Ask  // each of which is one of Jobs
}

// Jobs returns what administrators do. Package sim/client says what each is, and what must come of it.
func Jobs() []string {
	return []string{"grow", "hold", "move", "transact", "commit", "alter"}
}

func (w *writer) administrator(a *Administrator) {
	w.line(" administrator", a.ID)
	for _, j := range a.Jobs {
		w.line("  job", j.ID, j.At, j.What)
	}
}

func (l *lineScanner) job() Ask {
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("job", Jobs())}
}

// cloneAdministrators returns a copy that shares nothing with the list.
func cloneAdministrators(administrators []Administrator) []Administrator {
	administrators = slices.Clone(administrators)
	for i := range administrators {
		administrators[i].Jobs = slices.Clone(administrators[i].Jobs)
	}
	return administrators
}
