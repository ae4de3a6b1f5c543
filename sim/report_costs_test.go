package sim

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// costDir holds plans, and a table of their costs in the previous release.
const costDir = "testdata/costs/"

// costTolerance is the factor by which a metric may change in either direction.
const costTolerance = 1.25

var costsWrite = flag.String("costs.write", "", "record the current costs as the baseline of this `release`")

// costMetrics names the compared metrics. They are per operation or per batch, so that doing more
// work does not raise them.
func costMetrics() []string {
	return []string{"events/operation", "written/batch", "disk-calls/batch", "sent/operation", "µs-to-know"}
}

func costMetricsOf(r *Result) []float64 {
	operations, batches := float64(r.Operations), float64(r.Acked)
	return []float64{
		float64(r.Events) / operations, float64(r.Cost.Written) / batches, float64(r.Cost.Calls) / batches, float64(r.Cost.Sent) / operations,
		float64(r.Cost.CommitPropagation.Microseconds()),
	}
}

// costPlans returns the sorted plan names, and the plans by name.
func costPlans(t *testing.T) (names []string, plans map[string]*plan.Plan) {
	files, err := os.ReadDir(costDir)
	if err != nil {
		t.Fatal(err)
	}
	plans = make(map[string]*plan.Plan)
	for _, file := range files {
		name, isPlan := strings.CutSuffix(file.Name(), ".plan")
		if !isPlan {
			continue
		}
		text, err := os.ReadFile(costDir + file.Name())
		if err != nil {
			t.Fatal(err)
		}
		p, err := plan.Parse(string(text))
		if err != nil {
			t.Fatalf("%s: %v", file.Name(), err)
		}
		names, plans[name] = append(names, name), p
	}
	return names, plans
}

// meanCosts returns a plan's cost metrics as the means of three seeds, because the latency of a single
// seed varies by more than costTolerance.
func meanCosts(p plan.Plan, check func(*Result)) []float64 {
	const seeds = 3
	means := make([]float64, len(costMetrics()))
	for range seeds {
		r := RunPlan(&p, Options{Costs: true})
		check(&r)
		for i, cost := range costMetricsOf(&r) {
			means[i] += cost / seeds
		}
		p.Seed++
	}
	return means
}

// measureCosts is meanCosts for a plan that must pass.
func measureCosts(t *testing.T, name string, p *plan.Plan) []float64 {
	return meanCosts(*p, func(r *Result) {
		for _, v := range r.Violations {
			t.Errorf("%s: %s: %s", name, v.Invariant, v.Detail)
		}
		if r.Acked == 0 || r.Operations == 0 {
			t.Fatalf("%s acknowledged no batches", name)
		}
	})
}

// readBaselineCosts reads the costs of the previous release.
func readBaselineCosts(t *testing.T) (release string, kept map[string][]float64) {
	text, err := os.ReadFile(costDir + "figures.txt")
	if err != nil {
		t.Fatal(err)
	}
	kept = make(map[string][]float64)
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] == "#" {
			continue
		}
		if len(words) != 1+len(costMetrics()) {
			t.Fatalf("figures.txt: %q", line)
		}
		if words[0] == "plan" {
			if !slices.Equal(words[1:], costMetrics()) {
				t.Fatalf("figures.txt has the columns %v; regenerate it with: just costs RELEASE", words[1:])
			}
			continue
		}
		for _, word := range words[1:] {
			f, err := strconv.ParseFloat(word, 64)
			if err != nil {
				t.Fatal(err)
			}
			kept[words[0]] = append(kept[words[0]], f)
		}
	}
	first, _, _ := strings.Cut(string(text), "\n")
	return strings.TrimPrefix(first, "# What each plan took in "), kept
}

// changedCosts describes the metrics that differ from the baseline by more than costTolerance.
func changedCosts(kept, now []float64) (changed []string) {
	for i, name := range costMetrics() {
		if now[i] > kept[i]*costTolerance || now[i]*costTolerance < kept[i] {
			changed = append(changed, fmt.Sprintf("%s changed from %.4g to %.4g", name, kept[i], now[i]))
		}
	}
	return changed
}

// A change can multiply the broker's costs without violating any invariant.
func TestCosts(t *testing.T) {
	names, plans := costPlans(t)
	if *costsWrite != "" {
		writeCosts(t, names, plans)
		return
	}
	release, kept := readBaselineCosts(t)
	for _, name := range sample.Every(t, len(names), names) {
		if kept[name] == nil {
			t.Errorf("figures.txt lacks %s", name)
			continue
		}
		for _, change := range changedCosts(kept[name], measureCosts(t, name, plans[name])) {
			t.Errorf("%s: since %s: %s. If this is intended, update the baseline with: just costs RELEASE", name, release, change)
		}
	}
	if len(kept) != len(names) {
		t.Errorf("figures.txt has %d plans, want %d", len(kept), len(names))
	}
}

func writeCosts(t *testing.T, names []string, plans map[string]*plan.Plan) {
	var b strings.Builder
	fmt.Fprintf(&b, "# What each plan took in %s\n# just costs RELEASE writes this file; TestCosts of package sim compares with it.\n", *costsWrite)
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "plan\t%s\n", strings.Join(costMetrics(), "\t"))
	for _, name := range names {
		fmt.Fprint(w, name)
		for _, f := range measureCosts(t, name, plans[name]) {
			fmt.Fprintf(w, "\t%s", strconv.FormatFloat(f, 'f', 2, 64))
		}
		fmt.Fprintln(w)
	}
	if err := w.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(costDir+"figures.txt", []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}
