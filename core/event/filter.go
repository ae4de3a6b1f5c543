package event

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

const (
	// Root is the logger whose level applies to the components that have none of their own.
	Root = "root"
	// process is the component that has no logger. Its events are always logged, because scripts
	// wait for them.
	process = "process"
)

// Loggers returns the names of the loggers, sorted: Root and the components.
func Loggers() []string {
	names := []string{Root}
	for _, e := range table {
		if name := e.Component(); name != process && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// CheckLogger returns an error if there is no logger of that name.
func CheckLogger(name string) error {
	if all := Loggers(); !slices.Contains(all, name) {
		return fmt.Errorf("logger %.100q does not exist; the loggers are %s", name, strings.Join(all, ", "))
	}
	return nil
}

// Filter is a Logger that drops the events below the level of their component. It belongs to the
// event loop of one broker.
type Filter struct {
	to     Sink
	levels map[string]Level // by logger
	lowest Level            // the lowest level of any logger, or Info
}

// NewFilter returns a filter with the given levels by logger. The default of Root is Info.
func NewFilter(to Sink, levels map[string]Level) *Filter {
	f := &Filter{to: to, levels: map[string]Level{Root: Info}}
	for _, logger := range slices.Sorted(maps.Keys(levels)) {
		f.Set(logger, levels[logger])
	}
	return f
}

// Level returns the effective level of a logger.
func (f *Filter) Level(logger string) Level {
	if level, ok := f.levels[logger]; ok {
		return level
	}
	return f.levels[Root]
}

// Set sets the level of a logger.
func (f *Filter) Set(logger string, level Level) {
	f.levels[logger] = level
	f.updateLowest()
}

// Unset makes a component follow Root again.
func (f *Filter) Unset(component string) {
	delete(f.levels, component)
	f.updateLowest()
}

func (f *Filter) updateLowest() { f.lowest = min(Info, slices.Sorted(maps.Values(f.levels))[0]) }

// Enabled implements Logger. While no logger is at Debug, a Debug event costs one comparison.
func (f *Filter) Enabled(e *Event) bool {
	return e.Level >= f.lowest && (e.Level >= f.Level(e.Component()) || e.Component() == process)
}

// Log implements Logger.
func (f *Filter) Log(entry Entry) { entry.deliver(f.to) }

// Say implements Sink.
func (f *Filter) Say(line string) { BrokerMessage.Logf(f, "%s", line) }
