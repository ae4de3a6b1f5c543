package campaign

import (
	"strconv"
	"strings"
	"text/template"

	"barnabas/sim/plan"
)

const regressionTemplate = `{{if .Mutant}}//go:build mutants

{{end}}package sim_test

import (
	"testing"

{{if .Mutant}}	"barnabas/core/mutant"
{{end}}	"barnabas/sim"
	"barnabas/sim/plan"
)

// Signature: {{.Signature}}
// Found by: {{.Command}}
// Build: {{.Build}}
func TestRegression_{{.Name}}(t *testing.T) {
	p, err := plan.Parse(plan_{{.Name}})
	if err == nil {
		err = sim.Check(p)
	}
	if err != nil {
		t.Fatal(err)
	}
{{- if .Mutant}}
	m, found := mutant.Find(p.Mutant)
	if !found || !mutant.Available {
		t.Fatalf("mutant %s is not in this build; use -tags mutants", p.Mutant)
	}
	mutant.Switch(m.ID)
	defer mutant.Switch(mutant.None)
{{- end}}
	for _, v := range sim.RunPlan(p, sim.Options{ {{- .Options -}} }).Violations {
		t.Errorf("%s: %s", v.Signature, v.Detail)
	}
}

const plan_{{.Name}} = {{.Plan}}
`

// regressionTest returns a self-contained Go test that fails for as long as the plan does.
func regressionTest(spec *Spec, e *Example, p *plan.Plan) (string, error) {
	options := "UntilViolation: true"
	if e.Violation.Invariant == digestMismatch {
		options = "Twice: true"
	}
	literal := "`" + p.String() + "`"
	if !strconv.CanBackquote(strings.ReplaceAll(p.String(), "\n", "")) {
		literal = strconv.Quote(p.String())
	}
	var source strings.Builder
	err := template.Must(template.New("test").Parse(regressionTemplate)).Execute(&source, map[string]string{
		"Name": e.Violation.name(), "Signature": printable(e.Violation.Signature), "Command": e.origin(spec),
		"Build": spec.Build.String(), "Mutant": spec.Mutant, "Options": options, "Plan": literal,
	})
	return source.String(), err
}
