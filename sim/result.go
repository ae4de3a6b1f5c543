package sim

import (
	"slices"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/kernel"
	"barnabas/sim/page"
	"barnabas/sim/plan"
)

// Options select a simulation run and what is recorded about it.
type Options struct {
	Seed    uint64
	Virtual time.Duration // how long faults and workloads run; settling takes extra time
	Brokers int           // 0 lets the seed choose
	Clients int           // 0 lets the seed choose
	// Profile is the name of one of Profiles. "" means "swarm".
	Profile string
	// Scenario is the name of one of Scenarios, or a prefix of names up to a hyphen. If it is set,
	// the run consists of one matching scenario.
	Scenario string
	// Redraws give a plan that resembles the seed's. Each is a further seed, which makes about a tenth
	// of the choices of faults and workloads again.
	Redraws []uint64
	// Set overrides broker configs in the generated plan; the last value of a name applies. Faults
	// and workloads are chosen to suit the result. Scenarios have their own configs, so the run
	// omits them. See CheckOverrides.
	Set       []plan.Setting
	Trace     func(line string) // if set, receives broker log lines and injected faults
	Log       func(line string) // if set, receives a line per node step, request and response, and the trace
	LogFilter LogFilter         // selects the lines that Log receives
	// Event, if set, is called before every delivery, in order. what describes the delivery.
	Event          func(e kernel.Event, what func() string)
	UntilViolation bool   // stop at the first violation
	Twice          bool   // run the seed twice; different digests are a violation
	Nondeterminism string // one of NondeterminismSources, to test the determinism check; or ""
	// BlackBox restricts checking to what clients observed (black-box mode, rule O5). The run is
	// the same, except that it continues after a violation.
	BlackBox bool
	// OnlyInvariant, if set, is either name of the only invariant that is reported. Violations of
	// others do not stop the run, so they cannot preempt it. Scenarios and panics still end at the
	// first one.
	OnlyInvariant string
	// StopAt, if set, abandons the run at about this virtual time. Later violations mean nothing.
	StopAt time.Duration
	// KeepHistory includes the client history in the result even if it has no anomalies.
	KeepHistory bool
	// Page includes a failure page for the first violation in the result. The run is the same, but
	// slower.
	Page     bool
	Weakness string // the name of one of Weaknesses, or ""
	Costs    bool   // measure Cost.CommitPropagation

	// Extensions are the program's own scenarios, workloads, invariants and protocol variants.
	// RunPlan needs those that the plan names.
	Extensions Extensions
	// Variant is what Extensions.FindVariant takes: a name with any parameters, or "" for none. The plan
	// records it. Built-in scenarios model the standard protocol, so a plan with a variant has them
	// only on request.
	Variant string
	// Measure fills Result.Measurements. A violation then stops the run no earlier than Virtual,
	// unless UntilViolation is set.
	Measure bool
	// KeepBatches fills Result.Batches. The run is the same.
	KeepBatches bool

	inspection   *inspection       // set by Record
	sentVersions map[[2]int16]bool // if set, collects the API key and version of each request
	// skipsReplicationModel omits the steps of replicas from the history, to save memory.
	skipsReplicationModel bool
}

// onlyInvariant returns OnlyInvariant as violations name it.
func (o *Options) onlyInvariant() string {
	if o.Extensions.defines(o.OnlyInvariant) {
		return o.OnlyInvariant
	}
	return ReleasedName(o.OnlyInvariant)
}

// Violation is a violated invariant or, with the invariant BadOptions, the reason why nothing ran.
type Violation struct {
	Invariant string // the released name; see PreferredName
	Detail    string
	At        task.Instant
	// Class is ClassOf(Invariant), except that a panic in the simulator or a client is Harness.
	Class Class
	// Signature is one line that is the same for each occurrence of a bug, in any seed.
	Signature string
	// Check is the function that reported the violation, or that panicked.
	Check string
	// Subject is zero if the check names none, like the models of scenarios.
	Subject Subject
}

// Subject is what a violation is about, with the fields Topic, Partition, Offset, HasOffset, Group and
// Node. "go doc barnabas/sim/internal/violation.Subject" describes them.
type Subject = violation.Subject

// CheckCount is how often a check ran, and how often a fault excused what it found.
type CheckCount struct {
	Check      string       // an invariant, and after a slash which part of it
	Evaluated  uint64       // cases that the check examined, such as responses
	Enforced   uint64       // those of them in which a finding would have been a violation
	Excused    uint64       // findings that a cause explained: the sum of ByCause
	ByCause    []CauseCount // by cause, ascending
	Applicable bool         // the run has the feature that the check is about
}

// Active reports whether the check could have failed in the run.
func (c *CheckCount) Active() bool { return c.Enforced > 0 }

// CauseCount is how often a cause excused a check.
type CauseCount struct {
	Cause string
	Count uint64
}

// FaultCount is how often a kind of fault took effect. FaultKinds describes the kinds.
type FaultCount struct {
	Kind  string
	Count uint64
}

// Result is the outcome of a run. All fields except Wall are a function of the options and the code
// version.
type Result struct {
	Seed       uint64
	Digest     uint64
	Virtual    time.Duration
	Wall       time.Duration
	Events     uint64       // deliveries to nodes
	Operations uint64       // client requests that completed or failed
	Acked      uint64       // batches acknowledged
	Faults     []FaultCount // by kind, ascending
	Violations []Violation
	Ignored    []string // the violated invariants that Options.OnlyInvariant suppressed
	Unknown    uint64   // checks that were inconclusive
	ProbesHit  []string // the coverage probes that were hit, sorted

	// Unreached lists the probes of Plan.Reach that a run without violations has missed. Each counts
	// as an inconclusive check.
	Unreached []string
	// Obsolete describes the faults of a saved plan that this release runs in another form. In a run
	// without violations, each counts as an inconclusive check.
	Obsolete []string
	// Unmatched describes the stretch faults whose pattern has matched no wait. In a run without
	// violations, each counts as an inconclusive check.
	Unmatched []string

	Checks        []CheckCount // the checks that a fault or a config can disable, by name; without scenarios
	Vetoes        []FaultCount // planned faults that were withheld or weakened; by kind, ascending
	OnlyScenarios bool         // the plan has no workload of its own, so Acked is 0
	EndedEarly    bool         // the logs were not compared with the acknowledged records

	// Overlaps lists the feature-fault pairs that overlapped, in the order of Features and
	// OverlapFaults.
	Overlaps []Overlap

	Cost Cost // CommitPropagation requires Options.Costs
	// Measurements requires Options.Measure. It is nil if the run has only scenarios, or ended
	// before its virtual time was over.
	Measurements *Measurements
	// Batches requires Options.KeepBatches. It has the batches that were due before the run ended.
	Batches []Batch
	Load    *LoadResult // nil unless the plan has a load

	// Checked counts what the checks of the history have covered.
	Checked linearizability.Checked
	// History is what clients observed, and Findings are its anomalies, each of which is also a
	// violation. Package linearizability can visualize them. Both are nil if there is no anomaly,
	// unless Options.KeepHistory is set.
	History  *linearizability.History
	Findings []linearizability.Finding

	// Page is the failure page of the first violation. It is nil without a violation or without
	// Options.Page.
	Page *page.Page
}

// merge adds the result of one of the run's scenarios.
func (r *Result) merge(of *Result) {
	r.Digest = (r.Digest<<1 | r.Digest>>63) ^ of.Digest
	r.Events, r.Operations = r.Events+of.Events, r.Operations+of.Operations
	r.Violations, r.Page = append(r.Violations, of.Violations...), of.Page
	r.Unknown += of.Unknown
	r.EndedEarly = r.EndedEarly || of.EndedEarly
	for _, invariant := range of.Ignored {
		r.addIgnored(invariant)
	}
	r.Checked.Add(of.Checked)
	if r.History == nil || len(of.Findings) > 0 {
		r.History, r.Findings = of.History, of.Findings
	}
	for _, probe := range of.ProbesHit {
		r.addHit(probe)
	}
	r.Faults, r.Vetoes = addFaultCounts(r.Faults, of.Faults...), addFaultCounts(r.Vetoes, of.Vetoes...)
}

func (r *Result) addIgnored(invariant string) {
	if !slices.Contains(r.Ignored, invariant) {
		r.Ignored = append(r.Ignored, invariant)
	}
}

// addFaultCounts adds counts to a list that is sorted by kind.
func addFaultCounts(sum []FaultCount, counts ...FaultCount) []FaultCount {
	for _, f := range counts {
		at, known := slices.BinarySearchFunc(sum, f.Kind, func(a FaultCount, kind string) int { return strings.Compare(a.Kind, kind) })
		if !known {
			sum = slices.Insert(sum, at, FaultCount{Kind: f.Kind})
		}
		sum[at].Count += f.Count
	}
	return sum
}
