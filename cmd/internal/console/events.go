package console

import (
	"math"
	"net/http"
	"slices"
	"sync"
	"time"
)

// event is a change between two samples, at the time of the later one, or an injected fault.
type event struct {
	ID    int    `json:"id"`
	At    int64  `json:"at"`
	Kind  string `json:"kind"`
	Level string `json:"level"`
	Text  string `json:"text"`
}

const (
	kindFault    = "fault"
	kindBroker   = "broker"
	kindElection = "election"
	kindISR      = "isr"
	kindGroup    = "group"
	kindTopic    = "topic"
	kindStorage  = "storage"

	levelOK      = "ok"
	levelInfo    = "info"
	levelWarning = "warning"
	levelError   = "error"
)

const (
	// maxEventsPerKind bounds each kind separately, so that rebalances do not displace a failover.
	maxEventsPerKind = 200
	maxEventBytes    = 500
)

// timeline keeps the latest events.
type timeline struct {
	mu     sync.Mutex
	events []event // newest first
	lastID int
}

func (l *timeline) add(at time.Time, kind, level, text string) {
	if len(text) > maxEventBytes {
		text = string(trimPartialRune([]byte(text[:maxEventBytes]))) + "…"
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastID++
	e := event{l.lastID, at.UnixMilli(), kind, level, text}
	i := 0 // a fault is reported when it has been applied, with the time at which it began
	for i < len(l.events) && l.events[i].At > e.At {
		i++
	}
	count := 0
	l.events = slices.DeleteFunc(slices.Insert(l.events, i, e), func(other event) bool {
		if other.Kind == kind {
			count++
		}
		return other.Kind == kind && count > maxEventsPerKind
	})
}

// latest returns at most n events, newest first.
func (l *timeline) latest(n int) []event {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.events[:min(n, len(l.events))])
}

func (c *console) eventsView(*http.Request) (view, error) {
	t := c.sampleEvents()
	v := view{data: map[string]any{"events": c.events.latest(math.MaxInt)}, refresh: t.refresh}
	if t.err != nil {
		v.warnings.add(t.err.Error())
	}
	return v, nil
}
