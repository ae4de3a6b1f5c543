package plan

import "slices"

// TopicOwner is the only client of a single-partition topic. It creates the topic, alters its configs,
// writes and queries in sequence, so it can predict every response.
// Its plan line is "solo".
type TopicOwner struct {
	ID    uint64 // keys its random choices within the client
	Topic string
	Steps []Action // Kind is one of TopicOwnerSteps()
}

// TopicOwnerSteps returns the kinds of TopicOwner steps. Package sim/internal/clients/workload
// defines each and its expected responses.
func TopicOwnerSteps() []string {
	return []string{"write", "read", "alter", "settings", "times", "epochs", "delete", "expire", "producers", "size", "metadata"}
}

// Codecs returns the compression codecs that producers may use.
func Codecs() []string { return []string{"snappy", "lz4", "gzip", "zstd"} }

func (w *writer) solo(s *TopicOwner) {
	w.line(" solo", s.ID, "topic", s.Topic)
	for _, step := range s.Steps {
		w.line("  step", step.ID, step.At, step.Kind)
	}
}

func (l *lineScanner) solo() TopicOwner {
	s := TopicOwner{ID: l.unsigned(1 << 32)}
	l.expect("topic")
	s.Topic = l.name()
	return s
}

func (l *lineScanner) step() Action {
	return Action{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("step", TopicOwnerSteps())}
}

// cloneSolos returns a deep copy.
func cloneSolos(solos []TopicOwner) []TopicOwner {
	solos = slices.Clone(solos)
	for i := range solos {
		solos[i].Steps = slices.Clone(solos[i].Steps)
	}
	return solos
}
