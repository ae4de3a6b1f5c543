package event

import (
	"fmt"
	"slices"
	"strings"
)

// Level is the severity of an event, or the lowest severity that is logged. The names are Kafka's.
type Level int8

// No event has the level Trace or Fatal. They are thresholds that Kafka's tools may set.
const (
	Trace Level = iota - 2
	Debug       // detail for a diagnosis; not logged by default
	Info        // a normal state change
	Warn        // degraded or suspicious, but no data is lost or offline
	Error       // data is lost, corrupt or offline, or an operator must act
	Fatal
)

var levelNames = [...]string{"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"} //core:variable never written

func (l Level) String() string { return levelNames[l-Trace] }

// ParseLevel returns the level with the given name, which is in upper case.
func ParseLevel(name string) (Level, error) {
	i := slices.Index(levelNames[:], name)
	if i < 0 {
		return 0, fmt.Errorf("unknown log level %.100q; the levels are %s", name, strings.Join(levelNames[:], ", "))
	}
	return Trace + Level(i), nil
}
