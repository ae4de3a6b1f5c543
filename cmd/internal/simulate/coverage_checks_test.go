package simulate

import (
	"strings"
	"testing"

	"barnabas/sim"
)

func TestChecksAreSummed(t *testing.T) {
	for words, wants := range map[string][]string{
		"--checks": {
			"UnjustifiedISROrLeaderChange/isr  suspicion  2      50%     20         25%       down×4 paused×2\n", "vetoed faults: P2×2\n",
		},
		"--output json": {
			`"checks":[{"check":"LostWithoutReason/isr","class":"suspicion","applicable":2,"active":1,"evaluated":20,"enforced":5,` +
				`"excused":{"down":4,"paused":2}}],"vetoes":{"P2":2}}}`,
		},
	} {
		p := newTestProgram()
		p.RunSeed = func(o sim.Options) sim.Result {
			return sim.Result{Seed: o.Seed, Vetoes: []sim.FaultCount{{Kind: "P2", Count: 1}}, Checks: []sim.CheckCount{{
				Check: "LostWithoutReason/isr", Applicable: true, Evaluated: 10, Enforced: 5 * (o.Seed - 1), Excused: 3,
				ByCause: []sim.CauseCount{{Cause: "down", Count: 2}, {Cause: "paused", Count: 1}},
			}}}
		}
		code := p.Run(strings.Fields("sim run --seeds 2 " + words))
		for _, want := range wants {
			if code != 0 || !strings.Contains(p.Out.String(), want) {
				t.Errorf("%s: exit %d, output lacks %q:\n%s", words, code, want, p.Out.String())
			}
		}
	}
}
