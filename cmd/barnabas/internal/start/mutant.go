package start

import (
	"strings"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/core/mutant"
)

// mutantEnv is the variable of the environment that gives a broker a bug of the museum, in a build with mutants. It
// is there for tests that show that they would notice.
const mutantEnv = "MUSEUM_MUTANT"

// enableMutantFromEnv gives the broker the bug that the environment asks for.
func (p *launcher) enableMutantFromEnv() error {
	if !p.HasMutants {
		return nil
	}
	for _, variable := range p.Environ {
		name, found := strings.CutPrefix(variable, mutantEnv+"=")
		if !found || name == "" {
			continue
		}
		entry, found := mutant.Find(name)
		if !found {
			return cli.Usagef("%s: there is no mutant %q; barnabas sim mutants lists them", mutantEnv, name)
		}
		p.EnableMutant(entry.ID)
		p.Logf("warning: this broker has the bug %s", entry.Name)
	}
	return nil
}
