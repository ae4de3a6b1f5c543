package assert

import "fmt"

// Audit is one look at what a broker derives from its state: counters, indexes, caches, timers and holds. Whoever keeps such things computes them
// anew from what they are derived from, and says what does not fit. Nothing is changed by it. A real broker is never audited; the simulator does
// it now and then.
type Audit struct {
	// Quiet says that no client is there any more. Then nobody waits for anything, and nothing is held for anybody.
	Quiet bool
	// Found has a sentence for each thing that does not fit.
	Found []string

	component string
}

// For has what is found from now on be said of a part of the broker.
func (a *Audit) For(part string) *Audit {
	a.component = part
	return a
}

// Failf notes that something does not fit.
func (a *Audit) Failf(format string, args ...any) {
	a.Found = append(a.Found, a.component+": "+fmt.Sprintf(format, args...))
}
