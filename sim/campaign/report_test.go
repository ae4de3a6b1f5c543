package campaign

import (
	"encoding/xml"
	"io"
	"strings"
	"testing"
	"time"

	"barnabas/sim/page"
)

func render(t *testing.T, write func(io.Writer) error) string {
	t.Helper()
	var out strings.Builder
	if err := write(&out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestReportFormats(t *testing.T) {
	c := newConfig(t, "bug", 10)
	r := mustRun(t, c)
	text, html := render(t, r.WriteText), render(t, r.WriteHTML)
	wantText(t, text, "new finding: LostWrite: An acknowledged record is never lost.", lostSignature,
		"safety 1 (10.0%), progress 0 (0%), suspicion 0 (0%), harness 0 (0%)", "1 of 10 (10.0%)", `\x1b[2J`, "sim run --seed 7 --minutes", "commit 0123456")
	wantText(t, html, "&lt;script&gt;", "<iframe", "kill (15)", "Coverage probes: 5", "commit 0123456", r.Pairs.Missed[0])
	if strings.Contains(text, "\x1b") || strings.Contains(html, "<script") {
		t.Error("a violation's detail is not escaped")
	}
	for wantFailures, r := range []*Report{mustLoad(t, Known{lostSignature: true}, c.Dir), r} {
		var parsed struct {
			Suite page.JUnitSuite `xml:"testsuite"`
		}
		err := xml.Unmarshal([]byte(render(t, r.WriteJUnit)), &parsed)
		if s := parsed.Suite; err != nil || len(s.Cases) != 2 || s.Failures != wantFailures || (s.Cases[1].Skipped == nil) != (wantFailures == 1) {
			t.Errorf("JUnit: %+v, %v", s, err)
		}
	}
}

func TestCopiesOfASeedMustHaveOneDigest(t *testing.T) {
	a, b := newConfig(t, "", 2), newConfig(t, "nondeterminism", 2)
	mustRun(t, a)
	mustRun(t, b)
	wantText(t, results(mustLoad(t, nil, a.Dir, b.Dir)), OutcomeHarnessFailure, "seed 1 has the digests")
}

func TestPlotSteps(t *testing.T) {
	p := newPlot("", []time.Duration{time.Second, time.Second, 2 * time.Second}, 4, 4*time.Second)
	if want := "M0 130H70.0V65.0H140.0V32.5H280"; p.Path != want || p.Last != "2s" {
		t.Errorf("got %+v, want the path %s", p, want)
	}
}

func TestShellQuoteStaysOnOneLine(t *testing.T) {
	for word, want := range map[string]string{"a=b": "a=b", "a b": "'a b'", "a\n'\\\x1b": `$'a\n\'\\\x1b'`} {
		if got := shellQuote(word); got != want {
			t.Errorf("%q: got %s, want %s", word, got, want)
		}
	}
}

func TestSeedCommandNamesABuildThatCanRunIt(t *testing.T) {
	for want, s := range map[string]Spec{
		"barnabas sim run ":           {},
		"./barnabas-mutants sim run ": {Mutant: "ack-before-sync"},
		"majority run ":               {Mutant: "ack-before-sync", Program: "majority"},
	} {
		if got := s.seedCommand(1); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want the prefix %q", got, want)
		}
	}
}
