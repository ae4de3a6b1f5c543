package simulate

import (
	"path/filepath"
	"strings"
	"testing"

	"barnabas/cmd/internal/cli"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// newResearchTestProgram returns a program whose runs fail only with its variant "fast".
func newResearchTestProgram() *testProgram {
	p := newTestProgram()
	p.program, p.extensions = "mine", sim.Extensions{Variants: []sim.Variant{{Name: "fast", Doc: "is fast"}}}
	p.Root, p.Invocation = researchCommand(&p.Simulator), "./mine"
	p.runPlan = func(loaded *plan.Plan, o sim.Options) (r sim.Result) {
		if loaded.Variant == "fast" && len(o.Extensions.Variants) == 1 {
			r.Violations = []sim.Violation{{Invariant: "LostWrite"}}
		}
		return r
	}
	p.RunSeed = func(o sim.Options) sim.Result { return p.runPlan(sim.Generate(o), o) }
	return p
}

func TestResearchProgram(t *testing.T) {
	saved := filepath.Join(t.TempDir(), "my.plan")
	invalid := newResearchTestProgram()
	invalid.extensions.Variants[0].Name = ""
	for _, c := range []struct {
		p    *testProgram // nil for a new research program
		args string
		code int
		want string
	}{
		{nil, "run --variant fast --minutes 0.01 --save FILE", cli.ExitViolation, "./mine run --seed 0 --minutes 0.01 --profile swarm --variant fast\n"},
		{nil, "replay FILE", cli.ExitViolation, "./mine replay "},
		{nil, "replay FILE --variant standard", cli.ExitOK, "mine replay: no violation"},
		{nil, "shrink FILE --budget 1ms", cli.ExitOK, "./mine replay "},
		{nil, "run --variant help", cli.ExitOK, "is fast"},
		{nil, "campaign FILE --variant fats", cli.ExitUsage, "mine campaign: unknown variant \"fats\"; did you mean fast? (--variant help lists them)\nsee: ./mine help campaign\n"},
		{nil, "run --variant fast:n=1", cli.ExitUsage, `variant fast: unknown parameter "n"`},
		{nil, "help report", cli.ExitOK, "usage: mine report DIR..."},
		{invalid, "run", cli.ExitFailure, `mine: Extensions.Variants[0] (""): Name must`},
		{newTestProgram(), "sim replay FILE", cli.ExitFailure, `the plan needs the variant "fast", which this program does not define`},
	} {
		p, args := c.p, strings.Fields(c.args)
		if p == nil {
			p = newResearchTestProgram()
		}
		for i := range args {
			args[i] = strings.Replace(args[i], "FILE", saved, 1)
		}
		if code := p.Run(args); code != c.code || !strings.Contains(p.Out.String()+p.Err.String(), c.want) {
			t.Errorf("%s: got exit code %d and\n%s%s\nwant %d and %q", c.args, code, &p.Out, &p.Err, c.code, c.want)
		}
	}
}
