package plan

import "time"

// Rival is an administrator who does what he likes with a topic of his own plan, while others of the same topic do the same. Nobody else uses it.
type Rival struct {
	ID    uint64 // of its draws, within the client
	Topic string
	Acts  []Act
}

// Act is one request of a rival.
type Act struct {
	ID   uint64 // of its draws, within the rival
	At   time.Duration
	What string // one of Acts
}

// Acts returns what rivals do. Package sim/internal/workload/admin says which request each is.
func Acts() []string {
	return []string{"make", "delete", "delete-by-id", "grow", "alter", "count", "describe"}
}

func (w *writer) rival(r *Rival) {
	w.line(" rival", r.ID, "topic", r.Topic)
	for _, a := range r.Acts {
		w.line("  act", a.ID, a.At, a.What)
	}
}

func (l *lineScanner) rival() (r Rival) {
	r.ID = l.unsigned(1 << 32)
	l.expect("topic")
	r.Topic = l.name()
	return r
}

func (l *lineScanner) act() Act {
	return Act{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("act", Acts())}
}
