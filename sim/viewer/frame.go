package viewer

import (
	"math"
	"slices"
	"sort"
	"time"

	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/report/inspect"
)

// frameQuery asks for one instant of a run.
type frameQuery struct {
	filter
	At      time.Duration `json:"at"`
	Columns int64         `json:"columns"` // the offsets that fit in a row
	Around  *int64        `json:"around"`  // the offset in the middle of the rows; nil shows their ends
	Record  *selection    `json:"record"`
}

// selection is one record.
type selection struct {
	Batch      int   `json:"batch"`
	Offset     int64 `json:"offset"`
	InBaseline bool  `json:"in_baseline"`
}

// frame is everything that the page shows of one instant.
type frame struct {
	cluster
	Baseline *cluster                 `json:"baseline"` // nil until the runs differ
	Clients  []client                 `json:"clients"`
	Crashed  []string                 `json:"crashed"`  // the clients that are down
	Messages []inspect.Event          `json:"messages"` // in flight, or just arrived
	Events   []*inspect.Event         `json:"events"`   // the latest, or a search's nearest; oldest first
	Skipped  int                      `json:"skipped"`  // the selected events before Events
	Matches  int                      `json:"matches"`  // the events of the whole run that the filter selects
	Marks    []mark                   `json:"marks"`
	Previous map[string]time.Duration `json:"previous"` // by the kind of stop
	Next     map[string]time.Duration `json:"next"`
	Objects  []string                 `json:"objects"` // in the object store
	Life     *life                    `json:"life"`
}

// cluster is a state whose partitions are replaced by the logs that the page shows.
type cluster struct {
	inspect.State
	Logs        []shownLog `json:"logs"`
	Omitted     int        `json:"omitted"`      // further partitions of the shown topic
	ShowsQuorum bool       `json:"shows_quorum"` // the metadata log is chosen, which has no Logs
}

type shownLog struct {
	inspect.Partition
	First   int64            `json:"first"` // the offset of the first column
	Rows    [][]inspect.Cell `json:"rows"`  // as in Replicas
	Readers []inspect.Reader `json:"readers"`
}

type life struct {
	Partition string          `json:"partition"`
	Offset    int64           `json:"offset"`
	Epoch     int32           `json:"epoch"`
	Stages    []inspect.Stage `json:"stages"`
}

// Limits of a frame.
const (
	maxColumns     = 200
	maxShownLogs   = 4
	maxShownEvents = 40
	maxMessages    = 40
	maxLookahead   = 5000 // events that are searched for messages in flight
)

func (r *run) frame(q *frameQuery) *frame {
	q.At, q.Columns = min(max(q.At, r.From), r.End), min(max(q.Columns, 1), maxColumns)
	if r.index == nil || r.index.filter != q.filter {
		r.index = r.newIndex(q.filter)
	}
	x := r.index
	past := sort.Search(len(x.events), func(i int) bool { return x.events[i].At > q.At })
	first, end := max(0, past-maxShownEvents), past
	if q.Search != "" {
		end = min(len(x.events), max(past+maxShownEvents/2, maxShownEvents))
		first = max(0, end-maxShownEvents)
	}
	f := &frame{
		cluster: *clusterAt(r.timeline, q), Clients: x.clients, Marks: x.marks, Messages: messagesAt(r.timeline, q),
		Events: []*inspect.Event{}, Skipped: first, Matches: len(x.events),
		Previous: make(map[string]time.Duration), Next: make(map[string]time.Duration), Life: r.lifeOf(q.Record),
	}
	for _, e := range x.events[first:end] {
		shown := *e
		shown.Text = r.controllers.rename(e.Text)
		f.Events = append(f.Events, &shown)
	}
	f.Objects, f.Crashed = r.timeline.ObjectsAt(q.At), r.timeline.ClientsDownAt(q.At)
	for kind, stops := range x.stops {
		if i, _ := slices.BinarySearch(stops, q.At); i > 0 {
			f.Previous[kind] = stops[i-1]
		}
		if i, _ := slices.BinarySearch(stops, q.At+1); i < len(stops) {
			f.Next[kind] = stops[i]
		}
	}
	if c := r.Comparison; c != nil && c.Difference != nil && q.At >= c.Difference.At {
		f.Baseline = clusterAt(r.baseline, q)
	}
	return f
}

func clusterAt(t *inspect.Timeline, q *frameQuery) *cluster {
	at := min(q.At, t.End) // a baseline may end earlier
	c := &cluster{State: t.At(at), Logs: []shownLog{}, ShowsQuorum: q.Show == view.MetadataLogName}
	c.Partitions = nil
	c.Disagreements = slices.DeleteFunc(c.Disagreements, func(d inspect.Disagreement) bool {
		return d.Partition != "" && !isShown(d.Partition, q.Show)
	})
	logs := slices.DeleteFunc(t.LogsAt(at), func(l *inspect.Log) bool { return !isShown(l.Name, q.Show) })
	c.Omitted = max(0, len(logs)-maxShownLogs)
	for _, l := range logs[:len(logs)-c.Omitted] {
		shown := shownLog{Partition: l.At(at), Readers: l.ReadersAt(at)}
		start := int64(math.MaxInt64)
		for _, replica := range shown.Replicas {
			start, shown.First = min(start, replica.LogStart), max(shown.First, replica.LogEnd-q.Columns)
		}
		if q.Around != nil {
			shown.First = min(shown.First, max(*q.Around, q.Columns/2)-q.Columns/2)
		}
		shown.First = max(shown.First, start)
		for _, replica := range shown.Replicas {
			shown.Rows = append(shown.Rows, l.Cells(replica.Broker, at, shown.First, shown.First+q.Columns))
		}
		c.Logs = append(c.Logs, shown)
	}
	return c
}

// messagesAt marks the messages about other partitions as routine.
func messagesAt(t *inspect.Timeline, q *frameQuery) []inspect.Event {
	messages := []inspect.Event{}
	future := t.Events[sort.Search(len(t.Events), func(i int) bool { return t.Events[i].At >= q.At }):]
	for _, e := range future[:min(len(future), maxLookahead)] {
		if e.Message != nil && e.Message.SentAt <= q.At && len(messages) < maxMessages {
			e.IsRoutine, e.Detail = e.IsRoutine || !concerns(&e, q.Show), ""
			messages = append(messages, e)
		}
	}
	return messages
}

// lifeOf returns nil unless s is a record of the run.
func (r *run) lifeOf(s *selection) *life {
	t := r.timeline
	if s != nil && s.InBaseline {
		t = r.baseline
	}
	if s == nil || t == nil || s.Batch < 1 || s.Batch > len(t.Batches) {
		return nil
	}
	b := t.Batches[s.Batch-1]
	if s.Offset < b.Base || s.Offset >= b.End {
		return nil
	}
	stages := slices.DeleteFunc(b.Life(s.Offset), func(stage inspect.Stage) bool { return stage.At > r.End })
	return &life{b.Log.Name, s.Offset, b.Epoch, stages}
}
