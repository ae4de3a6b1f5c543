package sim

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// Extensions are a program's own additions to the simulator (docs/RESEARCH.md). Plans refer to them
// by name.
//
// Their functions must be deterministic: no wall clock, goroutines, map iteration or randomness of
// their own. Several runs may call them concurrently, so they must not change shared variables.
// Variant.Init gives a variant its own.
type Extensions struct {
	// Scenarios replace the built-in ones in generated plans. Options.Scenario selects from both.
	Scenarios  []scenario.Scenario
	Workloads  []Workload  // run in every generated plan that has clients
	Invariants []Invariant // checked in every run, including scenarios
	Variants   []Variant   // Options.Variant selects one
}

// BadExtension is the Invariant of a violation that names an extension which panicked or returned
// an invalid value. It ends the run, and its class is Harness.
const BadExtension = "BadExtension"

// extensionName matches the names that are valid in plans, paths and command lines.
var extensionName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._-]*$`)

// Validate returns an error that names each invalid extension.
func (e *Extensions) Validate() error {
	var errs []error
	check := func(field string, names []string, i int, isBuiltIn bool, problem string) {
		switch name := names[i]; {
		case !extensionName.MatchString(name):
			problem = "Name must start with a letter, and contain only letters, digits, '.', '_' and '-'"
		case isBuiltIn:
			problem = "the name is built in"
		case slices.Index(names, name) < i:
			problem = "the name is used twice"
		case problem == "":
			return
		}
		errs = append(errs, fmt.Errorf("%s[%d] (%q): %s", "Extensions."+field, i, names[i], problem))
	}
	problemIf := func(applies bool, problem string) string {
		if applies {
			return problem
		}
		return ""
	}
	isInvariant := func(name string) bool { return ClassOf(name) != "" || name == BadExtension }
	for i, s := range e.Scenarios {
		isBuiltIn := slices.Contains(scenarioNames(Scenarios()), s.Name)
		check("Scenarios", scenarioNames(e.Scenarios), i, isBuiltIn, problemIf(s.Setup == nil || s.Play == nil, "Setup and Play must be set"))
	}
	for i, w := range e.Workloads {
		check("Workloads", e.workloadNames(), i, isInvariant(w.Name), problemIf(w.Run == nil, "Run must be set"))
	}
	for i, v := range e.Invariants {
		check("Invariants", e.invariantNames(), i, isInvariant(v.Name), problemIf(v.Step == nil && v.History == nil, "Step or History must be set"))
	}
	for i, v := range e.Variants {
		err := e.checkVariant(&v)
		check("Variants", e.variantNames()[1:], i, v.Name == StandardVariant, problemIf(err != nil, fmt.Sprint(err)))
	}
	return errors.Join(errs...)
}

func namesOf[T any](all []T, name func(T) string) (names []string) {
	for _, one := range all {
		names = append(names, name(one))
	}
	return names
}

func (e *Extensions) workloadNames() []string {
	return namesOf(e.Workloads, func(w Workload) string { return w.Name })
}

func (e *Extensions) invariantNames() []string {
	return namesOf(e.Invariants, func(v Invariant) string { return v.Name })
}

// defines reports whether an invariant or a workload has the name.
func (e *Extensions) defines(name string) bool {
	return slices.Contains(append(e.invariantNames(), e.workloadNames()...), name)
}

func (e *Extensions) variantNames() []string {
	return namesOf(e.AllVariants(), func(v Variant) string { return v.Name })
}

// checkNames returns an error if the plan names an extension that the program does not have.
func (e *Extensions) checkNames(p *plan.Plan) error {
	var errs []error
	require := func(kind string, defined []string, name string) {
		if slices.Contains(defined, name) {
			return
		}
		err := fmt.Errorf("the plan needs the %s %q, which this program does not define", kind, name)
		if len(defined) > 0 {
			err = fmt.Errorf("%w; it has: %s", err, strings.Join(defined, ", "))
		}
		errs = append(errs, err)
	}
	if name, _, _ := strings.Cut(p.Variant, ":"); p.Variant != "" && !slices.Contains(e.variantNames(), name) {
		require("variant", e.variantNames(), name)
	} else if _, err := e.FindVariant(p.Variant); err != nil {
		errs = append(errs, err)
	}
	for _, w := range p.Workloads {
		require("workload", e.workloadNames(), w.Name)
	}
	for _, name := range p.Invariants {
		require("invariant", e.invariantNames(), name)
	}
	return errors.Join(append(errs, e.checkScenarioNames(p))...)
}

// guarantee returns the Doc of the invariant or workload with this name, or "".
func (e *Extensions) guarantee(name string) string {
	if at := slices.Index(e.invariantNames(), name); at >= 0 {
		return e.Invariants[at].Doc
	}
	if at := slices.Index(e.workloadNames(), name); at >= 0 {
		return e.Workloads[at].Doc
	}
	return ""
}

// extensionFunc identifies a function of an extension in messages.
type extensionFunc struct{ kind, name, field string }

// badExtension returns the violation for a function that misbehaved. problem continues a sentence
// whose subject is the function.
func (f extensionFunc) badExtension(problem string) Violation {
	subject := fmt.Sprintf("%s %s: %s", f.kind, f.name, f.field)
	return Violation{
		Invariant: BadExtension, Class: Harness, Detail: subject + " " + problem, Check: f.field,
		Signature: signature(BadExtension+": "+f.kind+" "+f.name, f.field+" "+problem, nil),
	}
}

// reportBadExtension ends the run, whichever invariants it ignores.
func (s *simulation) reportBadExtension(f extensionFunc, format string, arguments ...any) {
	if s.aborted {
		return
	}
	v := f.badExtension(fmt.Sprintf(format, arguments...))
	v.At = s.kernel.Now()
	s.result.Violations, s.aborted = append(s.result.Violations, v), true
	s.recordViolation(v.Invariant, v.Detail)
	s.trace(func() string { return "VIOLATED " + v.Invariant + ": " + v.Detail })
	s.kernel.Halt()
}
