package nemesis

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/rng"
)

// Stretch holds one wait of a broker, and changes the state that the waiting code has read. It chooses
// the wait by its call site, so it reaches the guard after any wait without a list of them.
//
// It takes a site that has had few calls in the run, and becomes less selective while it finds none.
// stretch_waits.go says what a hold delays, and stretch_changes.go what happens meanwhile.
type Stretch struct {
	Header
	Change string `plan:"Subkind"` // one of plan.StretchChanges
	Files  string // a pattern for a source file on the stack of the wait
	For    time.Duration
	// MaxCalls is how many calls a site may have had when the fault begins.
	MaxCalls int `plan:"Number"`

	requests *HeldRequests // for plan.StretchRelease
}

const (
	// doublingInterval is how often Stretch.MaxCalls doubles.
	doublingInterval = 300 * time.Millisecond
	// heldSitePenalty is the logarithm of the factor by which each hold makes a site less rare.
	heldSitePenalty = 4
	// A fault takes one in this many suitable waits, or it would always take the first of a procedure.
	stretchOneIn = 3
)

// stretchState has the sites of a run with a Stretch, and the faults that have not found a wait yet.
type stretchState struct {
	sites   callSiteTable
	holds   map[*callSite]int
	waiting []*Stretch // oldest first
}

// Effect implements Fault. The budget is asked again for the hold and for the change.
func (f *Stretch) Effect() Effect { return Effect{Harm: budget.MayFence} }

func (f *Stretch) inject(n *Nemesis, _ *machine.Broker) {
	s := n.stretch
	if s == nil { // a scenario's plan does not have the fault
		return
	}
	s.waiting = append(s.waiting, f)
	n.After(preconditionTimeout, func() { s.remove(f) })
	f.prepareChange(n)
}

func (s *stretchState) remove(f *Stretch) {
	s.waiting = slices.DeleteFunc(s.waiting, func(other *Stretch) bool { return other == f })
}

// DescribeUnmatchedStretches returns a sentence for each Stretch whose pattern has matched no wait.
func (n *Nemesis) DescribeUnmatchedStretches() (sentences []string) {
	for _, encoded := range n.Plan.Faults {
		f, isStretch := Decode(encoded).(*Stretch)
		if !isStretch || f.Files == "*" || n.stretch.sites.HasFile(f.Files) {
			continue
		}
		sentences = append(sentences, fmt.Sprintf("fault %d has held nothing, because no wait of the run "+
			"had a source file %q on its stack", f.ID, f.Files))
	}
	return sentences
}

// wait is a wait that a broker is about to begin.
type wait struct {
	broker *machine.Broker
	site   *callSite
	// subject is the path, object name or request that it waits for, if that is known.
	subject []byte
	// endsAt is when it would end, if it is a sleep.
	endsAt  task.Instant
	isYield bool
}

// observesWaits reports whether the broker's waits may be held now. Before a broker is up, no request
// competes with its tasks.
func (n *Nemesis) observesWaits(b *machine.Broker) bool {
	return n.stretch != nil && b.Up && !b.IsZombie && !n.Healed
}

// stretchFor returns the oldest fault that accepts the wait, or nil.
func (n *Nemesis) stretchFor(w wait) *Stretch {
	for _, f := range n.stretch.waiting {
		if f.accepts(n, w) {
			return f
		}
	}
	return nil
}

func (f *Stretch) accepts(n *Nemesis, w wait) bool {
	if f.Broker != 0 && f.Broker != w.broker.ID || w.endsAt >= n.Now().Add(f.For) {
		return false
	}
	doublings := int((time.Duration(n.Now()) - f.At) / doublingInterval)
	shift := min(doublings-heldSitePenalty*n.stretch.holds[w.site], 32)
	isRare := int64(w.site.Calls) <= int64(f.MaxCalls)<<max(shift, 0)>>max(-shift, 0)
	return f.suitsChange(n, w, isRare) && w.site.HasFile(f.Files) &&
		n.Kernel.Random.OneIn(stretchOneIn, rng.StreamFaultDetails, f.ID, uint64(w.site.Number), uint64(w.site.Calls))
}

// hold begins the fault at the wait, and returns by how much the caller must delay it. That is 0 if the
// budget vetoes the fault for now.
func (f *Stretch) hold(n *Nemesis, w wait) time.Duration {
	duration := min(f.For, n.Plan.Virtual-time.Duration(n.Now())) // no hold outlasts the faults
	if duration <= 0 || n.Clone != nil || n.budget.Admit(f.Effect().Harm) != "" {
		return 0
	}
	b := w.broker
	n.stretch.remove(f)
	n.stretch.holds[w.site]++
	n.CountFault("Stretch")
	text := fmt.Sprintf("waits for %v at %v", duration, w.site)
	if w.isYield {
		text, duration = fmt.Sprintf("yields at %v", w.site), 0
	}
	n.TraceFault(b.Lane(), fmt.Sprintf("%s; change meanwhile: %s", text, f.Change))
	if n.watchesProbes() {
		n.OnEvent(b, SiteDelayed)
	}
	// The broker is within a step, in which it cannot be stopped.
	subject := slices.Clone(w.subject)
	b.IfStillRunning(0, func() {
		if !n.Healed {
			f.change(n, b, subject)
		}
	})
	return duration
}
