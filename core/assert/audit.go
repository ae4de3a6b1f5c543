package assert

import "fmt"

// Audit collects the results of a self-check of a broker's derived state: counters, indexes,
// caches, timers and references. Each component recomputes such state from its source and reports
// mismatches, without changing anything. An audit visits all state, so only tests run it.
type Audit struct {
	// Quiet means that all clients are gone, so no request may be waiting and nothing may be held
	// for one.
	Quiet bool
	// Found holds one message per mismatch.
	Found []string

	component string
}

// For attributes subsequent mismatches to a component of the broker.
func (a *Audit) For(part string) *Audit {
	a.component = part
	return a
}

// Failf records a mismatch.
func (a *Audit) Failf(format string, args ...any) {
	a.Found = append(a.Found, a.component+": "+fmt.Sprintf(format, args...))
}
