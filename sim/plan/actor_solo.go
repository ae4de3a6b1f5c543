package plan

import "slices"

// Solo is the only client of a single-partition topic. It creates the topic, alters its configs,
// writes and queries in sequence, so it can predict every response.
type Solo struct {
	ID    uint64 // keys its random choices within the client
	Topic string
	Steps []Ask // What is one of SoloSteps()
}

// SoloSteps returns the kinds of Solo steps. Package sim/internal/clients/workload defines each and
// its expected responses.
func SoloSteps() []string {
	return []string{"write", "read", "alter", "settings", "times", "epochs", "delete", "expire", "producers", "size", "metadata"}
}

// Codecs returns the compression codecs that producers may use.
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

// cloneSolos returns a deep copy.
func cloneSolos(solos []Solo) []Solo {
	solos = slices.Clone(solos)
	for i := range solos {
		solos[i].Steps = slices.Clone(solos[i].Steps)
	}
	return solos
}
