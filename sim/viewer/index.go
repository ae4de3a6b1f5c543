package viewer

import (
	"slices"
	"strings"
	"time"

	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/page"
)

// filter selects the events that the page lists and steps through.
type filter struct {
	Show       string `json:"show"`        // a topic or a partition
	Search     string `json:"search"`      // if set, replaces the other fields
	ShowsNoise bool   `json:"shows_noise"` // include routine requests and other partitions
}

// eventIndex has what all frames with one filter share.
type eventIndex struct {
	filter
	events []*inspect.Event
	// stops are the instants that the page can jump to, ascending. "step" has those of events, and
	// "beat" also the departures of messages, so that playback is slow enough to show them.
	stops   map[string][]time.Duration
	marks   []mark
	clients []client
}

// mark is an event on the time slider.
type mark struct {
	At   time.Duration `json:"at"`
	Kind inspect.Kind  `json:"kind"`
	Text string        `json:"text"`
}

// client is a client of the shown partitions.
type client struct {
	Name       string `json:"name"`
	IsProducer bool   `json:"is_producer"`
	IsConsumer bool   `json:"is_consumer"`
}

// maxMarks limits the marks of each kind.
const maxMarks = 100

func isShown(partition, show string) bool {
	return partition == show || page.TopicOf(partition) == show
}

func concerns(e *inspect.Event, show string) bool {
	return len(e.Partitions) == 0 || slices.ContainsFunc(e.Partitions, func(name string) bool { return isShown(name, show) })
}

func (r *run) selects(f *filter, e *inspect.Event) bool {
	if f.Search != "" {
		text := r.controllers.rename(e.Text) + "\n" + e.Detail
		return strings.Contains(strings.ToLower(text), strings.ToLower(f.Search))
	}
	isOfChecker := e.Message != nil && (e.Message.From == inspect.Checker || e.Message.To == inspect.Checker)
	isForExperts := r.IsLesson && (e.Kind == inspect.KindLog || e.Kind == inspect.KindTrace || isOfChecker)
	isShownMetadata := e.Kind == inspect.KindMetadata && f.Show == view.MetadataLogName
	return f.ShowsNoise || isShownMetadata || concerns(e, f.Show) && !e.IsRoutine && !isForExperts
}

func (r *run) newIndex(f filter) *eventIndex {
	x := &eventIndex{filter: f, stops: make(map[string][]time.Duration), marks: []mark{}, clients: []client{}}
	addStop := func(kind string, at time.Duration) { x.stops[kind] = append(x.stops[kind], at) }
	nextMark := make(map[inspect.Kind]time.Duration)
	for i := range r.timeline.Events {
		e := &r.timeline.Events[i]
		if e.At > r.End {
			break
		}
		if r.selects(&f, e) {
			x.events = append(x.events, e)
			addStop("step", e.At)
			addStop("beat", e.At)
			if e.Message != nil {
				addStop("beat", max(e.Message.SentAt, r.From))
			}
		}
		switch {
		case !concerns(e, f.Show):
		case e.Kind == inspect.KindElection || e.Kind == inspect.KindFault || e.Kind == inspect.KindViolation:
			addStop(string(e.Kind), e.At)
			if e.At >= nextMark[e.Kind] {
				x.marks, nextMark[e.Kind] = append(x.marks, mark{e.At, e.Kind, r.controllers.rename(e.Text)}), e.At+(r.End-r.From)/maxMarks
			}
		case e.Message != nil && e.Batch != 0 && !strings.HasPrefix(e.Message.To, "broker "):
			x.addClient(e.Message.To, strings.HasPrefix(e.Message.Label, "ack "))
		}
	}
	r.addConsumers(x)
	slices.Sort(x.stops["beat"])
	return x
}

// addConsumers adds the consumers that never get a record. The page draws only the first few clients,
// so those of the violation's group move to the front.
func (r *run) addConsumers(x *eventIndex) {
	rank := make(map[string]int)
	for _, l := range r.timeline.Logs {
		if !isShown(l.Name, x.Show) {
			continue
		}
		for _, name := range l.ClientsOf(r.Start.Group) {
			x.addClient(name, false)
			rank[name] = -1
		}
	}
	if r.Start.Group != "" {
		slices.SortStableFunc(x.clients, func(a, b client) int { return rank[a.Name] - rank[b.Name] })
	}
}

// addClient notes a producer or a consumer.
func (x *eventIndex) addClient(name string, isProducer bool) {
	i, isKnown := slices.BinarySearchFunc(x.clients, name, func(c client, name string) int { return strings.Compare(c.Name, name) })
	if !isKnown {
		x.clients = slices.Insert(x.clients, i, client{Name: name})
	}
	if isProducer {
		x.clients[i].IsProducer = true
	} else {
		x.clients[i].IsConsumer = true
	}
}
