package stress

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/stress/workload"
	"barnabas/linearizability"
)

// The verdicts are those of barnabas chaos.
const (
	holds        = "holds"
	violated     = "violated"
	stalled      = "stalled"
	inconclusive = "inconclusive"
)

var exitCodes = map[string]int{
	holds: cli.ExitOK, violated: cli.ExitViolation, stalled: cli.ExitViolation, inconclusive: cli.ExitFailure,
}

// result is the outcome of a run. Scripts depend on its keys; the first six are as in barnabas chaos.
type result struct {
	Verdict    string         `json:"verdict"`
	Violations []violation    `json:"violations"` // the first few of each kind
	Notes      []string       `json:"notes"`      // what could not be checked
	Cause      string         `json:"cause,omitempty"`
	Faults     map[string]int `json:"faults"`
	Seconds    float64        `json:"seconds"`

	Began     time.Time         `json:"began"`
	Prefix    string            `json:"prefix"`
	Workloads []string          `json:"workloads"`
	Omitted   map[string]string `json:"omitted_workloads"`
	workload.Counts
	Anomalies map[string]int          `json:"anomalies"`
	Checked   linearizability.Checked `json:"checked"`
	Timeline  []fault                 `json:"timeline"`
	Outages   []outage                `json:"outages"`
	Leftovers []string                `json:"leftovers"`

	Stalls          []workload.Stall  `json:"stalls"`
	WorkloadOutages map[string][]span `json:"workload_outages"`
	OmittedChecks   map[string]string `json:"omitted_checks"`
	Warnings        []string          `json:"warnings"` // they do not change the verdict

	FencingChecks map[string]int    `json:"fencing_checks"`
	Unreached     map[string]string `json:"not_reached"` // the reason, by check

	setup         setup
	latencies     []latencyBucket
	leaderChanges []time.Duration
	isUnhealed    bool // a --heal has failed
	hasExpired    bool // retention has deleted records
}

type violation struct {
	Kind       string   `json:"kind"`
	ID         string   `json:"id"` // a partition, a key, a transactional ID or the scope of a trial
	Message    string   `json:"message"`
	Operations []string `json:"operations"` // the lines of the history that prove it
}

func newResult(prefix string) *result {
	return &result{
		Verdict: holds, Prefix: prefix, Violations: []violation{}, Notes: []string{}, Faults: map[string]int{},
		Anomalies: map[string]int{}, Timeline: []fault{}, Outages: []outage{}, Leftovers: []string{},
		Stalls: []workload.Stall{}, WorkloadOutages: map[string][]span{}, OmittedChecks: map[string]string{}, Warnings: []string{},
		FencingChecks: map[string]int{}, Unreached: map[string]string{},
	}
}

// addDoubt rules out a pass.
func (r *result) addDoubt(format string, arguments ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, arguments...))
	if r.Verdict == holds {
		r.Verdict = inconclusive
	}
}

// addRecording adds what the clients have observed beside the history.
func (r *result) addRecording(recording workload.Recording) {
	r.Seconds, r.Counts, r.leaderChanges = recording.Duration.Seconds(), recording.Counts, recording.LeaderChanges
	maps.Copy(r.Faults, recording.RequestFaults)
	maps.Copy(r.FencingChecks, recording.Reached)
	maps.Copy(r.Unreached, recording.Unreached)
	for _, name := range r.Workloads {
		var spans []span
		for _, o := range recording.Outages[name] {
			spans = append(spans, span{o.From.Seconds(), o.To.Seconds()})
		}
		r.WorkloadOutages[name] = mergeSpans(spans)
	}
	for _, doubt := range recording.Doubts {
		r.addDoubt("%s", doubt)
	}
	r.hasExpired = recording.HasExpired
	if r.hasExpired {
		recording.Stalls = nil // a reader may be waiting for deleted records
		r.addDoubt("the history was not checked, because retention has deleted records (retention.ms=%s, retention.bytes=%s); "+
			"raise the retention with --config, or lower --duration",
			cmp.Or(r.setup.configs["retention.ms"], "unknown"), cmp.Or(r.setup.configs["retention.bytes"], "unknown"))
	}
	for _, s := range recording.Stalls {
		if r.isUnhealed {
			r.addDoubt("%s has stalled, but the fault may still be active: %s", s.Workload, s.Message)
		} else {
			r.Verdict, r.Stalls = stalled, append(r.Stalls, s)
		}
	}
	for _, v := range recording.Violations {
		message := fmt.Sprintf("%s: %s: %s", v.Kind, v.Where, v.Message)
		r.Verdict, r.Violations = violated, append(r.Violations, violation{v.Kind, v.Where, message, []string{}})
		r.Anomalies[v.Kind]++
	}
}

// warnOfUnnoticedFaults does not rule out a pass: clients need not notice a fault of a controller.
func (r *result) warnOfUnnoticedFaults() {
	effects := r.LeaderChanges + r.ISRShrinks + r.FailedDials
	for _, outages := range r.WorkloadOutages {
		effects += len(outages)
	}
	if len(r.Timeline) > 0 && effects == 0 {
		r.Warnings = append(r.Warnings,
			"no --fault has caused a leader change, an ISR shrink, an outage or a failed connection; check its command")
	}
}

// check reads the history back from its file, so that it checks what barnabas check would, and can
// name lines.
func (r *result) check(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	h, err := linearizability.Read(file)
	if err != nil {
		return err
	}
	r.latencies, r.Outages = latenciesOf(h, r.Seconds), cli.NonNil(outagesOf(h, r.Seconds))
	var spans []span // the history gives the producers' outages more precisely than the recording
	for _, o := range r.Outages {
		spans = append(spans, o.span)
	}
	r.WorkloadOutages[workload.Producers] = mergeSpans(spans)
	r.warnOfUnnoticedFaults()
	if r.hasExpired {
		return nil
	}
	report, err := linearizability.CheckAll(h, linearizability.Windows{})
	if err == nil {
		r.addFindings(h, report)
	}
	return err
}

func (r *result) addFindings(h *linearizability.History, report *linearizability.Report) {
	r.Checked = report.Checked
	var causes []string
	for i := range report.Findings {
		f := &report.Findings[i]
		if f.Anomaly == linearizability.LinearizabilityUnknown {
			r.addDoubt("%s: %s", f.Where, f.Detail)
			continue
		}
		lines := strings.Split(h.Describe(f), "\n    ")
		r.Verdict = violated
		r.Violations = append(r.Violations, violation{f.Anomaly.String(), f.Where, lines[0], lines[1:]})
		r.Anomalies[f.Anomaly.String()] = report.Count(f.Anomaly)
		if cause := r.explain(f); cause != "" && !slices.Contains(causes, cause) {
			causes = append(causes, cause)
		}
	}
	r.Cause = strings.Join(causes, ". ")
}
