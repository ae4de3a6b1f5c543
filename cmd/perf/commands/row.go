//go:build linux

package main

import "regexp"

// suite is a sequence of rows that share brokers and data. It starts afresh for each size.
type suite struct {
	name    string
	size    int // the smaller size, or 0 if the rows have no input that could grow
	unit    string
	brokers []string           // the flags of each "barnabas start"
	prepare func(*trial) error // runs before the first row; may be nil
	rows    []row
}

// row is a measurement. Its lines run in sh, in the trial's directory, with these variables:
//
//	N         the size
//	BROKER    the address of the first broker, which is the default of barnabas
//	PID       its process ID
//	REGISTRY  the URL of its schema registry, if it has one
//	TARGET    the address of the last broker
type row struct {
	name  string // "" for a step that only prepares later rows
	setup string // runs first, and is not measured
	line  string
	peer  string // the same work with kcat, or with "kafka CLASS", which runs one of Kafka's tools

	printsAll bool // the line and the peer must print at least N lines, which shows that they did the work
	isNeeded  bool // later rows depend on it, so it also runs if only those are selected
	isOffline bool // the brokers stop before it, for the rest of the suite

	// visit is set if the line starts a server. It gets the URL that the server prints.
	visit func(t *trial, url string) error
	// await, if set, waits for work that the line has left to the broker.
	await func(*trial) error
}

// selectRows returns the suites with the rows that match, and with the earlier ones that those
// depend on. The latter lose their names.
func selectRows(all []suite, pattern *regexp.Regexp) (selected []suite) {
	for _, s := range all {
		var rows []row
		end := 0
		for _, r := range s.rows {
			switch {
			case r.name != "" && pattern.MatchString(s.name+"/"+r.name):
				rows = append(rows, r)
				end = len(rows)
			case r.name == "" || r.isNeeded:
				r.name, r.peer = "", ""
				rows = append(rows, r)
			}
		}
		if s.rows = rows[:end]; end > 0 {
			selected = append(selected, s)
		}
	}
	return selected
}
