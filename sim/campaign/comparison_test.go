package campaign

import (
	"io"
	"strings"
	"testing"
	"time"

	"barnabas/sim"
)

// fakeMeasurements makes the variant "fast" halve the latency. It has none for seed 3.
func fakeMeasurements(o sim.Options) *sim.Measurements {
	latency := time.Duration(o.Seed) * 2 * time.Millisecond
	switch {
	case !o.Measure, o.Variant == "fast" && o.Seed == 3:
		return nil
	case o.Variant == "fast":
		latency /= 2
	}
	return &sim.Measurements{Batches: 1, CommitP50: latency, CommitP99: time.Second, Observed: 10, Unavailable: 1, BytesSent: 2000}
}

func TestCompareVariants(t *testing.T) {
	campaign := func(variant, behavior string, seeds uint64) string {
		c := newConfig(t, behavior, seeds)
		c.Spec.Variant, c.Spec.Program = variant, "mine"
		mustRun(t, c)
		return c.Dir
	}
	standard, fast := campaign("standard", "clean", 8), campaign("fast", "bug", 8)
	c, err := Compare([]string{standard, fast, standard}, nil)
	if err != nil || c.Outcome != OutcomeNewFinding {
		t.Fatalf("got %+v, error %v", c, err)
	}
	written := func(write func(io.Writer) error) string {
		var b strings.Builder
		if err := write(&b); err != nil {
			t.Error(err)
		}
		return strings.Join(strings.Fields(b.String()), " ")
	}
	text, html := written(c.WriteText), written(c.WriteHTML)
	wantText(t, text, "standard 0 0 of 8 90.0% 10 ms 1 s 2 kB none", "fast 1 1 of 8 90.0% 5 ms 1 s 2 kB LostWrite (1)",
		"fast commit p50 7 7 0 -50.0%", "fast bytes sent 7 0 0 0.0%", "mine run --seed 7 --minutes", "--variant fast")
	if points := strings.Count(html, "<circle"); points != 4*7 || strings.Contains(html, "<script") || strings.Contains(html, "NaN") {
		t.Errorf("%d points in: %s", points, html)
	}
	if strings.Contains(text, testFile) {
		t.Errorf("a plan with extensions has no regression test: %s", text)
	}
	wantText(t, written(c.WriteJSON), `"name":"commit_p50_ns","seeds":7,"value":5000000,"lower":7,"higher":0,"median_change":-0.5`)
	wantText(t, written(c.WriteJUnit), `<testsuite name="mine campaign --variant standard"`, `<testsuite name="mine campaign --variant fast"`)

	_, err = Compare([]string{standard, campaign("fast", "clean", 1)}, nil)
	wantText(t, err, "has --seeds 1, but")
	_, err = Compare([]string{campaign("", "clean", 8), fast}, nil)
	wantText(t, err, "run the baseline with --variant standard")
}
