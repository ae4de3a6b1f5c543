package sim

// Class says what a violation proves, and what its check may depend on.
type Class string

// The classes of violations.
const (
	// Safety is a guarantee that holds under every fault. Its checks take no excuses.
	Safety Class = "safety"
	// Progress is work that must finish in bounded time while enough brokers are healthy.
	Progress Class = "progress"
	// Suspicion is an error, delay or cost that is legal in general, but that no fault explains.
	Suspicion Class = "suspicion"
	// Harness is a failure of the simulator or of its clients. It says nothing about the broker.
	Harness Class = "harness"
)

// Classes returns all classes.
func Classes() []Class { return []Class{Safety, Progress, Suspicion, Harness} }

// Verdict is the overall outcome of a run.
type Verdict string

// The verdicts.
const (
	VerdictOK       Verdict = "ok"
	VerdictViolated Verdict = "violated"
	VerdictUnknown  Verdict = "unknown" // no violation, but a check was inconclusive
	VerdictVacuous  Verdict = "vacuous" // no violation, but no record was acknowledged either
	VerdictHarness  Verdict = "harness" // the simulator failed
	// VerdictIncomplete means no violation, but the run ended before its final read.
	VerdictIncomplete Verdict = "incomplete"
)

// Verdict returns the outcome of the run. The first violation decides, because later ones may be
// its consequences.
func (r *Result) Verdict() Verdict {
	switch {
	case len(r.Violations) > 0 && r.Violations[0].Class == Harness:
		return VerdictHarness
	case len(r.Violations) > 0:
		return VerdictViolated
	case r.Unknown > 0:
		return VerdictUnknown
	case r.Acked == 0 && !r.OnlyScenarios:
		return VerdictVacuous
	case r.EndedEarly:
		return VerdictIncomplete
	}
	return VerdictOK
}
