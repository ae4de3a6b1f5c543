package plan

import "slices"

// Solo is the only client of a topic of its own, of one partition. It makes the topic, alters its settings, writes and asks, one step after
// the other, and so it knows each right answer.
type Solo struct {
	ID    uint64 // of its draws, within the client
	Topic string
	Steps []Ask // each of which is one of SoloSteps
}

// SoloSteps returns what the only client of a topic may do. Package sim/internal/workload/admin says what each is, and what the right answers are.
func SoloSteps() []string {
	return []string{"write", "read", "alter", "settings", "times", "epochs", "delete", "expire", "producers", "size", "metadata"}
}

// Codecs returns what producers may compress with.
func Codecs() []string { return []string{"snappy", "lz4", "gzip", "zstd"} }

func (w *writer) solo(s *Solo) {
	w.line(" solo", s.ID, "topic", s.Topic)
	for _, step := range s.Steps {
		w.line("  step", step.ID, step.At, step.What)
	}
}

func (l *lineScanner) solo() Solo {
	s := Solo{ID: l.unsigned(1 << 32)}
	l.expect("topic")
	s.Topic = l.name()
	return s
}

func (l *lineScanner) step() Ask {
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("step", SoloSteps())}
}

// cloneSolos returns a copy that shares nothing with the list.
func cloneSolos(solos []Solo) []Solo {
	solos = slices.Clone(solos)
	for i := range solos {
		solos[i].Steps = slices.Clone(solos[i].Steps)
	}
	return solos
}
