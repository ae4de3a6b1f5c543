package simulate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/mutant"
	"barnabas/sim"
)

const mutantsHelp = `A mutant is a bug that a real broker had, or nearly had, kept in the code behind a switch. Only a
binary built with -tags mutants contains them. Run barnabas sim run --mutant NAME to see one being
detected.
`

type jsonMutant struct {
	Name      string `json:"name"`
	Origin    string `json:"origin"`
	Claim     string `json:"claim"`
	Oracle    string `json:"oracle"`
	Available bool   `json:"available"`
	Package   string `json:"package"`
	Test      string `json:"test,omitempty"`
}

func prepareMutants(p *runner, flags *pflag.FlagSet) func() int {
	output := flags.String("output", "table", "output `format`: table or json")
	return func() int {
		if err := cli.OneOf("output", *output, "table", "json"); err != nil {
			return p.FailUsage("barnabas sim mutants", err)
		}
		return p.Print(p.formatMutants(*output == "json"))
	}
}

func (p *runner) formatMutants(asJSON bool) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	for _, m := range mutant.All() {
		if asJSON {
			_ = encoder.Encode(jsonMutant{m.Name, m.Origin, m.Claim, m.Invariant, p.HasMutants, m.Package, m.Test})
			continue
		}
		fmt.Fprintf(&b, "%s\n  breaks %s, found by %s\n  %s\n", m.Name, m.Claim, cmp.Or(m.Test, sim.PreferredName(m.Invariant)), m.Origin)
	}
	if !asJSON && !p.HasMutants {
		b.WriteString("\nThis binary has no mutants; build it with: go build -tags mutants ./cmd/barnabas\n")
	}
	return b.String()
}
