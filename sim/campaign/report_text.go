package campaign

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"strings"
	"time"
	"unicode"

	"barnabas/sim"
	"barnabas/sim/page"
)

// maxTextDetailBytes bounds a violation's detail in a terminal. The other formats have all of it.
const maxTextDetailBytes = 300

// WriteText writes the report for a terminal.
func (r *Report) WriteText(w io.Writer) error {
	var lines []string
	for i := range r.Groups {
		g := &r.Groups[i]
		lines = append(lines, fmt.Sprintf("%s finding: %s", g.Status(), g.Title), "  "+r.describeGroup(g))
		for n, f := range g.variants {
			firstLine, _, _ := strings.Cut(f.Detail, "\n")
			lines = append(lines, fmt.Sprintf("  variant %d (%s): %s", n+1, f.Status(), truncate(firstLine, maxTextDetailBytes)))
			for _, fact := range r.findingFacts(f) {
				lines = append(lines, fmt.Sprintf("    %-11s %s", fact.Name, fact.Value))
			}
		}
		lines = append(lines, "")
	}
	for _, fact := range r.facts() {
		lines = append(lines, fmt.Sprintf("%-11s %s", fact.Name, fact.Value))
	}
	for _, reason := range r.Incomplete {
		lines = append(lines, "incomplete  "+reason)
	}
	lines = append(lines, "outcome     "+r.Outcome)
	for i := range lines {
		lines[i] = printable(lines[i])
	}
	_, err := io.WriteString(w, strings.Join(lines, "\n")+"\n")
	return err
}

// WriteJSON writes the report as one line of JSON.
func (r *Report) WriteJSON(w io.Writer) error { return writeJSONLine(w, r) }

func writeJSONLine(w io.Writer, value any) error {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder.Encode(value)
}

// fact is a labeled line that all formats show.
type fact struct{ Name, Value string }

func (r *Report) facts() []fact {
	options := r.Spec.Flags()
	if r.Shard != nil {
		options += " --shard " + r.Shard.String()
	}
	unknown, known := countGroups(r.Groups)
	facts := []fact{
		{"build", r.Spec.Build.String()},
		{"options", options},
		{"seeds", fmt.Sprintf("%d: %d ok, %d vacuous, %d incomplete, %d violated, %d harness failures; %d rechecked in a second process",
			r.Seeds, r.Verdicts[sim.VerdictOK], r.Verdicts[sim.VerdictVacuous], r.Verdicts[sim.VerdictIncomplete],
			r.Verdicts[sim.VerdictViolated], r.Verdicts[sim.VerdictHarness], r.Rechecked)},
		{"failures", r.describeFailures()},
		{"time", fmt.Sprintf("%s CPU, %s virtual", formatDuration(r.CPU), formatDuration(r.Virtual))},
		{"coverage", fmt.Sprintf("%d of %d probes, %d of %d feature-fault pairs",
			len(r.Probes.ReachedAt), r.Probes.Total, len(r.Pairs.ReachedAt), r.Pairs.Total)},
	}
	if r.Reruns.Runs > 0 {
		facts = append(facts, fact{"reruns", fmt.Sprintf("%d, in another %s of CPU time", r.Reruns.Runs, formatDuration(r.Reruns.CPU))})
	}
	return append(facts, fact{"findings", fmt.Sprintf("%d new, %d known", unknown, known)})
}

// describeFailures returns the failure rate of each class.
func (r *Report) describeFailures() string {
	classes := sim.Classes()
	if r.Failures[Resource] > 0 {
		classes = append(classes, Resource)
	}
	var rates []string
	for _, class := range classes {
		rates = append(rates, fmt.Sprintf("%s %d (%s)", class, r.Failures[class], percent(r.Failures[class], r.Runs())))
	}
	return strings.Join(rates, ", ")
}

func (r *Report) describeGroup(g *Group) string {
	text := fmt.Sprintf("in %s (%s)", r.describeCount(g.Count), percent(g.Count, r.Runs()))
	if len(g.variants) > 1 {
		text += fmt.Sprintf(", with %d variants", len(g.variants))
	}
	return text
}

func (r *Report) findingFacts(f *Finding) []fact {
	facts := []fact{
		{"invariant", strings.TrimSuffix(sim.PreferredName(f.Invariant)+": "+page.Guarantee(f.Invariant), ": ")},
		{"signature", f.Signature},
		{r.runsNoun(), fmt.Sprintf("%d of %d (%s)", f.Count, r.Runs(), percent(f.Count, r.Runs()))},
	}
	viewer := func(replaced string) fact {
		return fact{"viewer", r.Spec.rerunCommand("view") + strings.TrimPrefix(f.Command, r.Spec.rerunCommand(replaced))}
	}
	switch {
	case f.Rerun == nil:
		facts = append(facts, fact{"first seed", f.Command}, viewer("run"))
	case f.Example != nil:
		facts = append(facts, fact{"rerun", f.Command}, viewer("replay"))
	default:
		facts = append(facts, fact{"rerun", "resume the campaign to get its plan"})
	}
	e := f.Example
	if e == nil {
		return facts
	}
	facts = append(facts, fact{"plan", filepath.Join(e.Dir, planFile)}, fact{"size", e.describeSize()})
	if e.HasPage {
		facts = append(facts, fact{"page", filepath.Join(e.Dir, pageFile)})
	}
	if r.Spec.hasRegressionTests() {
		facts = append(facts, fact{"test", filepath.Join(e.Dir, testFile)})
	}
	return facts
}

func (e *Example) describeSize() string {
	switch {
	case e.Replayed && !e.Reproduces:
		return fmt.Sprintf("%v; the plan did not reproduce the finding", e.Size)
	case e.ShrinkRuns == 0:
		return fmt.Sprintf("%v; not shrunk", e.Size)
	case !e.ShrinkDone:
		return fmt.Sprintf("%v; partly shrunk from %d operations in %d runs", e.Size, e.Original.Operations, e.ShrinkRuns)
	}
	return fmt.Sprintf("%v; shrunk from %d operations in %d runs", e.Size, e.Original.Operations, e.ShrinkRuns)
}

// percent keeps two significant digits of a small share, so that a rare finding is not 0%.
func percent(part, whole uint64) string {
	share := 100 * float64(part) / float64(max(whole, 1))
	if share < 1 {
		return fmt.Sprintf("%.2g%%", share)
	}
	return fmt.Sprintf("%.1f%%", share)
}

func formatDuration(d time.Duration) string {
	if d < 10*time.Second {
		return d.Round(10 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}

// printable escapes line ends and control codes, so that text cannot forge a line or control a
// terminal.
func printable(text string) string {
	var b strings.Builder
	for _, c := range text {
		if unicode.IsPrint(c) {
			b.WriteRune(c)
		} else {
			b.WriteString(strings.Trim(strconv.QuoteRune(c), "'"))
		}
	}
	return b.String()
}
