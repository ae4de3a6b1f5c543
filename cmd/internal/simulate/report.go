package simulate

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim"
)

// newReporter returns a JSON or table reporter. With missed, the table ends with the coverage
// probes that no seed hit.
func newReporter(w io.Writer, asJSON, missed bool) reporter {
	if !asJSON {
		return &tableReporter{w: w, showMissed: missed, faults: map[string]bool{}}
	}
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return jsonReporter{encoder}
}

// jsonReporter prints one object per line. Scripts depend on the keys and units.
type jsonReporter struct{ encoder *json.Encoder }

type jsonSeed struct {
	Seed       uint64            `json:"seed"`
	Digest     string            `json:"digest"`
	VirtualMs  milliseconds      `json:"virtual_ms"`
	WallMs     milliseconds      `json:"wall_ms"`
	Events     uint64            `json:"events"`
	Operations uint64            `json:"operations"`
	Acked      uint64            `json:"acked"`
	Faults     map[string]uint64 `json:"faults"`
	Violations []jsonViolation   `json:"violations"`
	Verdict    sim.Verdict       `json:"verdict"`
}

type jsonViolation struct {
	Invariant string       `json:"invariant"`
	Detail    string       `json:"detail"`
	AtMs      milliseconds `json:"at_ms"`
	Class     sim.Class    `json:"class"`
	Signature string       `json:"signature"`
	Check     string       `json:"check"`
	Subject   jsonSubject  `json:"subject,omitzero"`
}

type jsonSubject struct {
	Topic     string `json:"topic,omitempty"`
	Partition string `json:"partition,omitempty"`
	Offset    *int64 `json:"offset,omitempty"`
	Group     string `json:"group,omitempty"`
	Node      int32  `json:"node,omitempty"`
}

func newJSONSubject(s sim.Subject) jsonSubject {
	converted := jsonSubject{Topic: s.Topic, Partition: s.Partition, Group: s.Group, Node: s.Node}
	if s.HasOffset {
		converted.Offset = &s.Offset
	}
	return converted
}

type jsonSummary struct {
	Seeds           uint64                  `json:"seeds"`
	Violations      uint64                  `json:"violations"`
	VirtualMs       milliseconds            `json:"virtual_ms"`
	WallMs          milliseconds            `json:"wall_ms"`
	Events          uint64                  `json:"events"`
	Unknown         uint64                  `json:"unknown"`
	SometimesMissed []string                `json:"sometimes_missed"`
	Pairs           []jsonPair              `json:"pairs,omitempty"` // with --pairs
	Vacuous         uint64                  `json:"vacuous"`
	Incomplete      uint64                  `json:"incomplete,omitempty"`
	Classes         map[sim.Class]uint64    `json:"classes"`            // violations by class
	Failures        map[sim.Class]uint64    `json:"failures,omitempty"` // seeds by the class of their first violation
	Checked         linearizability.Checked `json:"checked,omitzero"`
	checkTotals
}

func (j jsonReporter) seed(r *sim.Result) error {
	line := jsonSeed{
		Seed: r.Seed, Digest: fmt.Sprintf("%016x", r.Digest), VirtualMs: milliseconds(r.Virtual), WallMs: wallMs(r.Wall),
		Events: r.Events, Operations: r.Operations, Acked: r.Acked, Verdict: r.Verdict(),
		Faults: make(map[string]uint64, len(r.Faults)), Violations: make([]jsonViolation, 0, len(r.Violations)),
	}
	for _, f := range r.Faults {
		line.Faults[f.Kind] += f.Count
	}
	for _, v := range r.Violations {
		line.Violations = append(line.Violations, jsonViolation{
			v.Invariant, v.Detail, instantMs(v.At), v.Class, v.Signature, v.Check, newJSONSubject(v.Subject),
		})
	}
	return j.encoder.Encode(line)
}

// legend prints nothing, because JSON consumers use the fault codes.
func (j jsonReporter) legend() error { return nil }

func (j jsonReporter) summary(t *totals) error {
	s := jsonSummary{
		Seeds: t.seeds, Violations: t.violations, VirtualMs: milliseconds(t.virtual), WallMs: wallMs(t.wall), Events: t.events,
		Unknown: t.unknown, SometimesMissed: t.missedProbes(), Vacuous: t.vacuous, Incomplete: t.incomplete,
		Classes: t.classes, Failures: t.failures,
		Checked: t.checked, checkTotals: t.checks,
	}
	if t.pairs != nil {
		s.Pairs = t.pairs.json()
	}
	return j.encoder.Encode(map[string]jsonSummary{"summary": s})
}

// milliseconds is a duration that is formatted in milliseconds, with nanosecond precision.
type milliseconds time.Duration

func instantMs(i task.Instant) milliseconds { return milliseconds(i) }

// wallMs never returns zero, even with a coarse clock, so that scripts can divide by it.
func wallMs(d time.Duration) milliseconds { return milliseconds(max(d, 1)) }

// String formats the value as an exact decimal, which a float would not be.
func (m milliseconds) String() string {
	sign, n := "", uint64(m)
	if m < 0 {
		sign, n = "-", -n
	}
	whole := sign + strconv.FormatUint(n/1e6, 10)
	if n%1e6 == 0 {
		return whole
	}
	return whole + "." + strings.TrimRight(fmt.Sprintf("%06d", n%1e6), "0")
}

// MarshalJSON encodes the value as a JSON number.
func (m milliseconds) MarshalJSON() ([]byte, error) { return []byte(m.String()), nil }

// tableReporter prints a table for the terminal.
type tableReporter struct {
	w             io.Writer
	headerWritten bool
	showMissed    bool
	faults        map[string]bool // fault kinds printed so far, for the legend
}

func (t *tableReporter) seed(r *sim.Result) error {
	var b strings.Builder
	if !t.headerWritten {
		t.headerWritten = true
		fmt.Fprintf(&b, "%-8s %-16s %9s %9s %10s %10s %8s  %-8s %s\n",
			"SEED", "DIGEST", "VIRTUAL", "WALL", "EVENTS", "OPERATIONS", "ACKED", "VERDICT", "FAULTS")
	}
	status := string(r.Verdict())
	if len(r.Violations) > 0 || r.Unknown > 0 {
		status = strings.ToUpper(status)
	}
	var faults []string
	for _, f := range r.Faults {
		t.faults[f.Kind] = true
		faults = append(faults, fmt.Sprintf("%s×%d", f.Kind, f.Count))
	}
	line := fmt.Sprintf("%-8d %016x %9s %9s %10d %10d %8d  %-8s %s",
		r.Seed, r.Digest, formatDuration(r.Virtual), formatDuration(r.Wall), r.Events, r.Operations, r.Acked, status, strings.Join(faults, " "))
	b.WriteString(strings.TrimRight(line, " ") + "\n")
	for _, v := range r.Violations {
		fmt.Fprintf(&b, "  %s at %v ms: %s\n", sim.PreferredName(v.Invariant), instantMs(v.At), v.Detail)
	}
	if len(r.Violations) > 0 {
		v := r.Violations[0]
		fmt.Fprintf(&b, "  class %s, check %s, signature: %s\n", v.Class, v.Check, v.Signature)
	}
	if r.Unknown > 0 {
		fmt.Fprintf(&b, "  %d checks were inconclusive\n", r.Unknown)
	}
	_, err := io.WriteString(t.w, b.String())
	return err
}

func (t *tableReporter) legend() error {
	if len(t.faults) == 0 {
		return nil
	}
	_, err := io.WriteString(t.w, "\nfaults:\n"+faultLegend(func(kind string) bool { return t.faults[kind] }))
	return err
}

// faultLegend returns a line of explanation for each wanted fault kind.
func faultLegend(wanted func(kind string) bool) string {
	kinds := slices.DeleteFunc(sim.FaultKinds(), func(k sim.FaultKind) bool { return !wanted(k.Kind) })
	width := 0
	for _, k := range kinds {
		width = max(width, len(k.Kind))
	}
	var b strings.Builder
	for _, k := range kinds {
		fmt.Fprintf(&b, "  %-*s  %s\n", width, k.Kind, k.Doc)
	}
	return b.String()
}

func (t *tableReporter) summary(sum *totals) error {
	var b strings.Builder
	wall := max(sum.wall, 1)
	fmt.Fprintf(&b, "\nseeds %d  violations %d  undecided %d  virtual %s  wall %s (%.0f× real time)  events %d  acked %d",
		sum.seeds, sum.violations, sum.unknown, formatDuration(sum.virtual), formatDuration(wall), sum.virtual.Seconds()/wall.Seconds(),
		sum.events, sum.acked)
	for _, class := range sim.Classes() {
		if sum.classes[class] > 0 {
			fmt.Fprintf(&b, "  %s %d", class, sum.classes[class])
		}
	}
	if sum.vacuous > 0 {
		fmt.Fprintf(&b, "  vacuous %d", sum.vacuous)
	}
	if sum.incomplete > 0 {
		fmt.Fprintf(&b, "  incomplete %d", sum.incomplete)
	}
	b.WriteString("\n")
	if len(sum.failures) > 0 && sum.seeds > 1 {
		var rates []string
		for _, class := range sim.Classes() {
			n := sum.failures[class]
			rates = append(rates, fmt.Sprintf("%s %d (%.3g%%)", class, n, 100*float64(n)/float64(sum.seeds)))
		}
		b.WriteString("failed seeds: " + strings.Join(rates, ", ") + "\n")
	}
	if missed := sum.missedProbes(); t.showMissed && len(missed) > 0 {
		fmt.Fprintf(&b, "coverage probes never hit: %s\n", strings.Join(missed, ", "))
	}
	if sum.showChecks {
		b.WriteString("\n" + sum.checks.table())
	}
	if sum.pairs != nil {
		b.WriteString("\n" + sum.pairs.table())
	}
	_, err := io.WriteString(t.w, b.String())
	return err
}

// formatDuration rounds a duration for display.
func formatDuration(d time.Duration) string {
	switch {
	case d >= time.Minute:
		return d.Round(time.Second).String()
	case d >= time.Second:
		return d.Round(10 * time.Millisecond).String()
	default:
		return d.Round(10 * time.Microsecond).String()
	}
}
