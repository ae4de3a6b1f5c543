package plan

import "time"

// Rival is an admin client that creates, alters and deletes a topic concurrently with other rivals.
// No other client uses the topic.
type Rival struct {
	ID    uint64 // keys its random choices within the client
	Topic string
	Acts  []Act
}

// Act is one request of a Rival.
type Act struct {
	ID   uint64 // keys its random choices within the rival
	At   time.Duration
	What string // one of Acts
}

// Acts returns the kinds of Act. Package sim/internal/clients/workload defines the request of each.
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
