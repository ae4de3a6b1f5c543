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

// Levels holds the level of each logger. It belongs to the event loop of one broker.
type Levels struct {
	byLogger map[string]Level
	lowest   Level // the lowest level of any logger, or Info
}

// NewLevels returns the given levels by logger. The default of Root is Info.
func NewLevels(initial map[string]Level) *Levels {
	l := &Levels{byLogger: map[string]Level{Root: Info}}
	for _, logger := range slices.Sorted(maps.Keys(initial)) {
		l.Set(logger, initial[logger])
	}
	return l
}

// Level returns the effective level of a logger.
func (l *Levels) Level(logger string) Level {
	if level, ok := l.byLogger[logger]; ok {
		return level
	}
	return l.byLogger[Root]
}

// Set sets the level of a logger.
func (l *Levels) Set(logger string, level Level) {
	l.byLogger[logger] = level
	l.updateLowest()
}

// Unset makes a component follow Root again.
func (l *Levels) Unset(component string) {
	delete(l.byLogger, component)
	l.updateLowest()
}

func (l *Levels) updateLowest() { l.lowest = min(Info, slices.Sorted(maps.Values(l.byLogger))[0]) }

// Filter is a Logger that drops the events below the level of their component. The levels alone
// decide: To receives the other events even if it has not enabled them.
type Filter struct {
	Levels *Levels
	To     Logger // may be nil
}

// Enabled implements Logger. While no logger is at Debug, a Debug event costs one comparison.
func (f *Filter) Enabled(e *Event) bool {
	return e.Level >= f.Levels.lowest && (e.Level >= f.Levels.Level(e.Component()) || e.Component() == process)
}

// Log implements Logger.
func (f *Filter) Log(entry Entry) {
	if f.To != nil {
		f.To.Log(entry)
	}
}
