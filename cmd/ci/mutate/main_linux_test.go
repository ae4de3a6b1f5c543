package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"barnabas/fuzz/sample"
)

// smallCheckout has a mutant for each outcome, and a test that always fails.
var smallCheckout = map[string]string{
	"go.mod": "module barnabas\n\ngo 1.27\n",
	"core/core.go": `package core
var Sink []byte
func Run() (simulated, tested, unchecked int) {
	simulated++
	tested++
	unchecked++
	for spins := true; spins; {
		spins = false
	}
	size := 1 << 30
	size = 1
	Sink = make([]byte, size)
	return
}
func Unused(unused int) { unused++ }
`,
	"core/core_test.go": `package core
import (
	"testing"
)
func TestRun(t *testing.T) { if _, tested, _ := Run(); tested != 1 { t.Fail() } }
func TestBroken(t *testing.T) { Run(); t.Fail() }
`,
	"sim/sim.go": `package sim
import ("time"; "barnabas/core")
type Options struct { Seed uint64; Virtual time.Duration; Scenario, Profile string; UntilViolation bool }
type Plan struct { Name string; Scenarios []string }
type Violation struct { Invariant, Detail string }
func Scenarios() []Plan { return nil }
func Profiles() []Plan { return []Plan{{Name: "swarm"}, {Name: "frozen"}} }
func Generate(Options) *Plan { return new(Plan) }
func RunPlan(_ *Plan, o Options) (r struct { Digest int; Violations []Violation }) {
	if o.Profile != "frozen" || o.Seed%2 == 1 { return r } // only the second seed of one profile reaches anything
	simulated, _, unchecked := core.Run()
	r.Digest = unchecked
	if simulated != 1 { r.Violations = []Violation{{"LostWrite", ""}} }
	return r
}
`,
}

func TestOutcomesInASmallCheckout(t *testing.T) {
	sample.Skip(t)
	checkout, out := t.TempDir(), t.TempDir()
	for name, text := range smallCheckout {
		if err := writeFile(filepath.Join(checkout, name), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(checkout)
	o, err := parseOptions([]string{"-out", out, "-seeds=2", "-memory=512", "core"})
	if err != nil {
		t.Fatal(err)
	}
	var scores strings.Builder
	if err := o.run(&scores, io.Discard); err == nil || !strings.Contains(err.Error(), "TestBroken$ fails without") {
		t.Fatalf("got error %v, want one about TestBroken", err)
	}
	want := "total 7 7 6 (86%) 3 (43%) 4 (57%)"
	if !strings.Contains(strings.Join(strings.Fields(scores.String()), " "), want) {
		t.Errorf("got\n%s\nwant %s", &scores, want)
	}
	for list, want := range map[string]string{
		"found":               `simulated.*LostWrite.*\n.*size = 1.*memory.*\n.*spins.*killed`,
		"found-only-by-tests": `tested.*TestRun`,
		"survivors":           `unchecked.*another digest.*\n.*Sink.*\n.*unused.*unreached`,
		"unreached":           `core/core.go:15 Unused.*reached by 0`,
	} {
		got, err := os.ReadFile(filepath.Join(out, list+".txt"))
		if err != nil || !regexp.MustCompile(`^.*`+want+`.*\n$`).Match(got) {
			t.Errorf("%s: got %q and error %v, want %s", list, got, err, want)
		}
	}
}
