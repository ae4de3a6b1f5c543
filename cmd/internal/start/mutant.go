package start

import (
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/event"
	"barnabas/core/mutant"
)

// mutantEnv is the environment variable that enables a mutant in a real broker, in a build with
// mutants. End-to-end tests use it to prove that they would detect the bug.
const mutantEnv = "MUSEUM_MUTANT"

// enableMutantFromEnv enables the mutant that mutantEnv names.
func (p *launcher) enableMutantFromEnv(log *logger) error {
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
			return cli.Usagef("%s: unknown mutant %q; barnabas sim mutants lists them", mutantEnv, name)
		}
		p.EnableMutant(entry.ID)
		event.ProcessMutantEnabled.Logf(log.summary, "mutant %s is enabled in this broker", entry.Name)
	}
	return nil
}
