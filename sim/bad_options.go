package sim

import (
	"fmt"
	"strings"
)

// BadOptions is the Invariant of a violation that says why Run did not run anything. No broker did anything wrong then.
const BadOptions = "BadOptions"

// refuse returns a violation for each option that leaves Run without a world to simulate. An empty profile is "swarm".
func refuse(o Options) (wrong []Violation) {
	var names []string
	known := o.Profile == ""
	for _, p := range Profiles() {
		names = append(names, p.Name)
		known = known || p.Name == o.Profile
	}
	if !known {
		wrong = append(wrong, Violation{Invariant: BadOptions, Detail: fmt.Sprintf(
			"there is no profile %q; the profiles are %s", o.Profile, strings.Join(names, ", "))})
	}
	if len(scenariosOf(o.Scenario)) == 0 {
		wrong = append(wrong, Violation{Invariant: BadOptions, Detail: fmt.Sprintf("there is no scenario %q; sim.Scenarios lists them", o.Scenario)})
	}
	if o.Virtual <= 0 {
		wrong = append(wrong, Violation{Invariant: BadOptions, Detail: fmt.Sprintf(
			"there is nothing to simulate: Options.Virtual is %v; set how long the run lasts in virtual time, such as time.Minute", o.Virtual)})
	}
	return wrong
}
