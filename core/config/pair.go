package config

import "fmt"

// Source is the kind of a value's origin.
type Source uint8

// The sources.
const (
	FromTable Source = iota
	FromFile
	FromEnvironment
	FromFlag
	FromSimulation
	FromEarlierStart // see Settings.Keep
)

// Origin records where a value came from.
type Origin struct {
	Source Source
	Name   string // the name of the file, the environment variable or the flag
	Line   int    // in the file, starting at 1
	// Reference is the value as it was written, if a config provider or another file supplied the
	// actual value. Listings and messages show it instead of the value.
	Reference string
}

// String returns the origin as it appears in errors and listings.
func (o Origin) String() string {
	switch o.Source {
	case FromFile:
		return fmt.Sprintf("%s line %d", o.Name, o.Line)
	case FromEnvironment:
		return "environment variable " + o.Name
	case FromFlag:
		return "flag " + o.Name
	case FromSimulation:
		return "simulation"
	case FromEarlierStart:
		return "kept from an earlier start"
	default:
		return "default"
	}
}

// Pair is a config name and value before validation.
type Pair struct {
	Name, Value string
	Origin      Origin
}

// Warning is a nonfatal message for the operator.
type Warning string
