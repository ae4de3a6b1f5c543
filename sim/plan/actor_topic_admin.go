package plan

import "time"

// TopicAdmin is an admin client that creates, alters and deletes a topic concurrently with others
// of its kind. No other client uses the topic. Its plan line is "rival".
type TopicAdmin struct {
	ID       uint64 // keys its random choices within the client
	Topic    string
	Requests []TopicRequest
}

// TopicRequest is one request of a TopicAdmin.
type TopicRequest struct {
	ID   uint64 // keys its random choices within the admin
	At   time.Duration
	Kind string // one of TopicRequests
}

// TopicRequests returns the kinds of TopicRequest. Package sim/internal/clients/workload defines
// the request of each.
func TopicRequests() []string {
	return []string{"make", "delete", "delete-by-id", "grow", "alter", "count", "describe"}
}

func (w *writer) rival(r *TopicAdmin) {
	w.line(" rival", r.ID, "topic", r.Topic)
	for _, a := range r.Requests {
		w.line("  act", a.ID, a.At, a.Kind)
	}
}

func (l *lineScanner) rival() (r TopicAdmin) {
	r.ID = l.unsigned(1 << 32)
	l.expect("topic")
	r.Topic = l.name()
	return r
}

func (l *lineScanner) act() TopicRequest {
	return TopicRequest{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("act", TopicRequests())}
}
