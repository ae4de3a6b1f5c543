package stress

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/stress/workload"
	"barnabas/linearizability"
)

// report prints the result, writes the page and the JUnit XML, and returns the exit code.
func (v *invocation) report(r *result) int {
	var out strings.Builder
	if v.asJSON || v.cluster.JSON() {
		cli.WriteJSON(&out, r)
	} else {
		fmt.Fprintf(&out, "%s\n%s", r.Headline(), r.Details())
	}
	code := v.p.Print(out.String())
	if code != cli.ExitOK { // Ctrl-C also ends the reader of a pipe
		v.logf("%s", r.Headline())
	}
	v.logf("to check the history again: %s", v.checkCommand())
	if err := errors.Join(v.writePage(r), v.writeJUnit(r)); err != nil {
		code = v.p.Fail(commandPath, err)
	}
	return max(code, exitCodes[r.Verdict])
}

func (v *invocation) checkCommand() string {
	return fmt.Sprintf("%s check --porcupine all %s", v.p.Invocation, cli.ShellQuoteIfNeeded(v.historyFile))
}

// Headline states the verdict, and what the cluster went through.
func (r *result) Headline() string {
	statements := map[string]string{
		holds: "the guarantees hold", violated: "the guarantees are violated", stalled: "the cluster has stalled",
		inconclusive: "the run is inconclusive",
	}
	faults := 0
	for _, n := range r.Faults {
		faults += n
	}
	return fmt.Sprintf("%s: %s, %s and %s in %.0fs", statements[r.Verdict], cli.Pluralize(faults, "fault"),
		cli.Pluralize(r.LeaderChanges, "leader change"), cli.Pluralize(r.ISRShrinks, "ISR shrink"), r.Seconds)
}

// Details returns indented lines with the first violation of each kind, the stalls, the notes and
// the counts.
func (r *result) Details() string {
	var b strings.Builder
	add := func(format string, arguments ...any) {
		lines := strings.Split(fmt.Sprintf(format, arguments...), "\n")
		for i := range lines {
			lines[i] = cli.EscapeControls(lines[i])
		}
		fmt.Fprintf(&b, "  %s\n", strings.Join(lines, "\n    "))
	}
	if r.Cause != "" {
		add("likely cause: %s", r.Cause)
	}
	shown := map[string]bool{}
	for _, v := range r.Violations {
		// Porcupine only confirms what the other checkers have found, with a longer proof.
		isConfirmation := v.Kind == linearizability.NotLinearizable.String() && len(shown) > 0
		if !shown[v.Kind] && !isConfirmation {
			shown[v.Kind] = true
			add("%s", strings.Join(append([]string{v.Message}, v.Operations...), "\n"))
		}
	}
	if len(r.Anomalies) > 0 {
		add("anomalies: %s", formatCounts(r.Anomalies))
	}
	for _, s := range r.Stalls {
		add("%s has stalled: %s", s.Workload, s.Message)
	}
	for _, note := range r.Notes {
		add("note: %s", note)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Omitted)) {
		add("left out %s: %s", name, r.Omitted[name])
	}
	for _, name := range slices.Sorted(maps.Keys(r.OmittedChecks)) {
		add("left out %s: %s", name, r.OmittedChecks[name])
	}
	for _, line := range r.describeUnreached() {
		add("not reached: %s", line)
	}
	for _, warning := range r.Warnings {
		add("warning: %s", warning)
	}
	if len(r.Faults) > 0 {
		add("faults: %s", formatCounts(r.Faults))
	}
	add("records: %d acknowledged, %d compacted, %s", r.Acknowledged, r.Compacted, cli.Pluralize(r.ProducerErrors, "producer error"))
	add("transactions: %d committed, %d aborted, %d fenced", r.Commits, r.Aborts, r.Takeovers)
	add("groups: %d assignments, %d offset commits, %d share deliveries", r.Assignments, r.OffsetCommits, r.ShareDeliveries)
	add("also checked: %d lost responses, %d end offsets, %d exactly-once inputs, %d start offsets, %s of fencing",
		r.LostResponses, r.EndOffsets, r.ProcessedInputs, r.StartOffsets, cli.Pluralize(len(r.FencingChecks), "kind"))
	if len(r.Outages) > 0 {
		var longest float64
		for _, o := range r.Outages {
			longest = max(longest, o.To-o.From)
		}
		add("unavailable for writes: %s, for up to %.1fs", cli.Pluralize(len(r.Outages), "time"), longest)
	}
	for _, name := range r.otherWorkloads() {
		var longest float64
		for _, s := range r.WorkloadOutages[name] {
			longest = max(longest, s.To-s.From)
		}
		if longest > 0 {
			add("unavailable for %s: %s, for up to %.1fs", name, cli.Pluralize(len(r.WorkloadOutages[name]), "time"), longest)
		}
	}
	return b.String()
}

// describeUnreached returns one line for each reason. Omitted workloads have lines of their own.
func (r *result) describeUnreached() (lines []string) {
	byReason := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(r.Unreached)) {
		if reason := r.Unreached[name]; r.Omitted[name] == "" {
			byReason[reason] = append(byReason[reason], name)
		}
	}
	for reason, names := range byReason {
		lines = append(lines, fmt.Sprintf("%s (%s)", strings.Join(names, ", "), reason))
	}
	slices.Sort(lines)
	return lines
}

// otherWorkloads omits the producers, whose outages are shown by partition.
func (r *result) otherWorkloads() []string {
	return slices.DeleteFunc(slices.Clone(r.Workloads), func(name string) bool { return name == workload.Producers })
}

func formatCounts(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprint(name, " ", counts[name]))
	}
	return strings.Join(parts, ", ")
}
