// Package event declares every line of the broker's log: its level, its stable name and its
// attributes. docs/EVENTS.md is generated from the declarations.
//
// A call site supplies the text, and the arguments of the text become the attributes:
//
//	var ReplicaRepaired = declare(Info, "replica.repaired", "partition bytes", "A replica was repaired.")
//
//	event.ReplicaRepaired.Logf(e.Log, "%s is whole again, after fetching %d bytes", name, n)
//
// The package does not format or write lines; the host does.
package event

import (
	"fmt"
	"slices"
	"strings"
)

// Event is one kind of log line.
type Event struct {
	// Name is COMPONENT.WHAT. Operators alert on it, so it never changes.
	Name  string
	Level Level
	// Keys name the attributes: first the values given to With, then the arguments of the text. The
	// key "_" marks an argument that is only part of the text.
	Keys        []string
	Description string
}

var table []*Event //core:variable written only while the package is initialized

// declare adds an event to the table. Spaces separate the keys.
func declare(level Level, name, keys, description string) *Event {
	e := &Event{Name: name, Level: level, Keys: strings.Fields(keys), Description: description}
	table = append(table, e)
	return e
}

// All returns the events, sorted by name.
func All() []*Event {
	return slices.SortedFunc(slices.Values(table), func(a, b *Event) int { return strings.Compare(a.Name, b.Name) })
}

// Component returns the part of the broker that logs the event. Each component has its own level.
func (e *Event) Component() string {
	component, _, _ := strings.Cut(e.Name, ".")
	return component
}

// Logger receives the lines of a log. A nil Logger discards them.
type Logger interface {
	// Enabled reports whether the event is logged.
	Enabled(e *Event) bool
	// Log logs an entry of an enabled event.
	Log(entry Entry)
}

// Enabled reports whether the logger logs the event. A frequent call site checks it first, because
// passing arguments to Logf allocates.
func (e *Event) Enabled(to Logger) bool { return to != nil && to.Enabled(e) }

// Logf logs one line.
func (e *Event) Logf(to Logger, format string, args ...any) {
	Entry{Event: e}.Logf(to, format, args...)
}

// With returns an entry that has attributes which are not arguments of the text.
func (e *Event) With(values ...any) Entry { return Entry{Event: e, Values: values} }

// Entry is one occurrence of an event.
type Entry struct {
	Event  *Event
	Text   string
	Values []any // one for each of Event.Keys

	context []attribute
}

type attribute struct {
	key   string
	value any
}

// Logf logs the entry with the given text.
func (e Entry) Logf(to Logger, format string, args ...any) {
	if !e.Event.Enabled(to) {
		return
	}
	e.Text, e.Values = fmt.Sprintf(format, args...), slices.Concat(e.Values, args)
	to.Log(e)
}

// Forward passes a complete entry to a logger, if that logs its event.
func (e Entry) Forward(to Logger) {
	if e.Event.Enabled(to) {
		to.Log(e)
	}
}

// Add returns the entry with an attribute that the call site does not know, such as the node.
func (e Entry) Add(key string, value any) Entry {
	e.context = append(slices.Clip(e.context), attribute{key, value})
	return e
}

// Attributes calls f with each attribute, the declared ones first.
func (e Entry) Attributes(f func(key string, value any)) {
	for i, key := range e.Event.Keys {
		if key != "_" && i < len(e.Values) {
			f(key, e.Values[i])
		}
	}
	for _, a := range e.context {
		f(a.key, a.value)
	}
}
