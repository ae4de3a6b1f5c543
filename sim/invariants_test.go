package sim

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"barnabas/core/mutant"
	"barnabas/linearizability"
)

// Every reported invariant is in the table of package violation, with the package that reports it.
func TestEveryInvariantHasItsPackage(t *testing.T) {
	report := regexp.MustCompile(`(?:violate|Violate|wrong|say|Report|reportViolation|report(?:Internal|Quorum)Violation|newViolation|reportf|report(?:Internal|Quorum)f)\((?:\w+, )?"(\w+)"`)
	named := map[string]bool{ // reported through a variable or a struct literal
		"LostWrite": true, "InconsistentOffset": true, "DigestMismatch": true, "TaskIdle": true, "TwoActive": true,
	}
	for _, dir := range []string{
		".", "internal/checks/check", "internal/faults/nemesis", "internal/faults/disaster", "internal/checks/restart",
		"internal/checks/ledger", "internal/clients/client", "internal/clients/workload", "scenario",
	} {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatal(files, err)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range report.FindAllStringSubmatch(string(text), -1) {
				named[m[1]] = true
				want := filepath.ToSlash(filepath.Join("sim", dir))
				if dir == "internal/clients/workload" { // workloads report through the client
					want = "sim/internal/clients/client"
				}
				if in := CheckerPackage(m[1]); in != want && in != "core" {
					t.Errorf("%s reports %s, which is listed under %q", file, m[1], in)
				}
			}
		}
	}
	constant := regexp.MustCompile(`= "(Unjustified\w+)"`)
	for _, m := range constant.FindAllStringSubmatch(readFiles(t, "internal/checks/precondition/checker.go"), -1) {
		named[m[1]] = CheckerPackage(m[1]) == preconditionPackage
	}
	for _, a := range linearizability.Anomalies() {
		if named[a.String()] = true; CheckerPackage(a.String()) != "linearizability" {
			t.Errorf("anomaly %v is listed under %q", a, CheckerPackage(a.String()))
		}
	}
	for _, v := range Invariants() {
		if !named[v.Name] {
			t.Errorf("%s is listed, but never reported", v.Name)
		}
	}
}

func TestOutside(t *testing.T) {
	for _, c := range []struct {
		invariant, dir string
		want           bool
	}{
		{"AckedOnDisk", "core/storage", true},
		{"Panic", "core/storage/internal/journal", false},
		{"BrokerStarts", "core/storage", false},
		{"LogStructure", "sim", false},
		{"AckedOnDisk", "sim", false},
		{"NoSuchThing", "core/storage", false},
	} {
		if got := IsCheckedOutside(c.invariant, c.dir); got != c.want {
			t.Errorf("%s of %s: %v", c.invariant, c.dir, got)
		}
	}
}

// The invariant that is expected to detect a mutant exists, and is checked outside the mutated
// package.
func TestMutantsAreExpectedByInvariantsOutsideThem(t *testing.T) {
	for _, m := range mutant.All() {
		if !IsCheckedOutside(m.Invariant, m.Package) {
			t.Errorf("%s of %s: oracle %q in %q", m.Name, m.Package, m.Invariant, CheckerPackage(m.Invariant))
		}
	}
}

func TestInvariantsHaveUniqueNamesAClassAndAGuarantee(t *testing.T) {
	taken := make(map[string]bool)
	for _, v := range Invariants() {
		if class := ClassOf(v.Name); class != Safety && class != Progress && class != Suspicion || v.Guarantee == "" {
			t.Errorf("%s has class %q and guarantee %q", v.Name, class, v.Guarantee)
		}
		if taken[v.Name] || taken[v.PreferredName] {
			t.Errorf("%s (%s) shares a name with another invariant", v.PreferredName, v.Name)
		}
		taken[v.Name], taken[v.PreferredName] = true, true
		for _, name := range []string{v.Name, v.PreferredName} {
			if o := (Options{OnlyInvariant: name}); o.onlyInvariant() != v.Name || len(validateRunOptions(o)) > 0 {
				t.Errorf("OnlyInvariant %s: got %s, want %s", name, o.onlyInvariant(), v.Name)
			}
		}
	}
	for name, want := range map[string]Class{
		"LostWrite": Safety, "G1a": Safety, "Liveness": Progress, "LostWithoutReason": Suspicion, BadOptions: Harness, "NoSuchThing": "",
	} {
		if got := ClassOf(name); got != want {
			t.Errorf("class of %s: got %q, want %q", name, got, want)
		}
	}
}

// Package sim injects faults, so the only checks in it are those that must drive the run.
func TestOnlyPhasesReportViolations(t *testing.T) {
	exempt := map[string]string{
		"checkEventBudget": "ends the run", "Violate": "reports for a scenario", "reportInternalViolation": "reports for a check",
	}
	function := regexp.MustCompile(`(?ms)^func (?:\([^)]*\) )?(\w+)(?:[^\n]*\}$|.*?^\}$)`)
	report := regexp.MustCompile(`\.report(?:Internal)?Violation\("?(\w+)`)
	files, _ := filepath.Glob("*.go")
	for _, file := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		for _, f := range function.FindAllStringSubmatch(readFiles(t, file), -1) {
			for _, m := range report.FindAllStringSubmatch(f[0], -1) {
				if CheckerPackage(m[1]) != "core" && exempt[f[1]] == "" && !strings.Contains(f[0], ".runUntil(") {
					t.Errorf("%s: %s reports %s, but does not drive the run; move the check to internal/checks/check", file, f[1], m[1])
				}
			}
		}
	}
}
