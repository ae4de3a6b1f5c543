package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/sim/plan"
)

// BadOptions is the Invariant of a violation that explains why Run did not run anything. It does
// not indicate a broker bug.
const BadOptions = "BadOptions"

// validateOptions returns a violation for each invalid option. An empty profile means "swarm".
func validateOptions(o Options) (violations []Violation) {
	var names []string
	known := o.Profile == ""
	for _, p := range Profiles() {
		names = append(names, p.PreferredName)
		known = known || o.Profile == p.Name || o.Profile == p.PreferredName
	}
	if !known {
		violations = append(violations, newViolation(BadOptions, fmt.Sprintf(
			"unknown profile %q; valid profiles: %s", o.Profile, strings.Join(names, ", ")), 0, nil))
	}
	if len(scenariosMatching(o.Scenario)) == 0 {
		violations = append(violations, newViolation(BadOptions, fmt.Sprintf("unknown scenario %q; sim.Scenarios lists the valid ones", o.Scenario), 0, nil))
	}
	if o.OnlyInvariant != "" && OracleIn(o.OnlyInvariant) == "" {
		violations = append(violations, newViolation(BadOptions, fmt.Sprintf("unknown invariant %q", o.OnlyInvariant), 0, nil))
	}
	if o.Virtual <= 0 {
		violations = append(violations, newViolation(BadOptions, fmt.Sprintf(
			"Options.Virtual is %v; set it to the virtual duration of the run, such as time.Minute", o.Virtual), 0, nil))
	}
	if len(violations) == 0 {
		if err := CheckOverrides(o); err != nil {
			violations = append(violations, newViolation(BadOptions, err.Error(), 0, nil))
		}
	}
	return violations
}

// Check returns an error if the plan cannot be run: its configs are invalid, or it refers to
// partitions or scenarios that do not exist.
func Check(p *plan.Plan) error {
	if p.Has(plan.Readdress, 0) && p.Value("inter.broker.listener.name") != "" {
		return errors.New("a plan with the fault readdress cannot set inter.broker.listener.name")
	}
	configs, err := parseBrokerConfigs(p, nil)
	if err = cmp.Or(err, validateScenarios(p)); err != nil {
		return err
	}
	all := partitionsPerTopic(p)
	for i := range p.Clients {
		for _, producer := range p.Clients[i].Producers {
			if producer.Partition >= all {
				return fmt.Errorf("a producer uses partition %d of %s, which has only %d partitions", producer.Partition, producer.Topic, all)
			}
		}
		for _, consumer := range p.Clients[i].Consumers {
			if consumer.Partition >= all {
				return fmt.Errorf("a consumer uses partition %d of %s, which has only %d partitions", consumer.Partition, consumer.Topic, all)
			}
		}
		for _, member := range p.Clients[i].Members {
			minSession := configs[0].Duration("group.min.session.timeout.ms")
			// streams members use the broker's session timeout
			if member.Session < minSession && member.Protocol != plan.StreamsProtocol {
				return fmt.Errorf("a member of group %s has session timeout %v, below group.min.session.timeout.ms (%v)", member.Group, member.Session, minSession)
			}
		}
	}
	return nil
}

// validateScenarios returns an error if the plan names an unknown scenario.
func validateScenarios(p *plan.Plan) error {
	var names []string
	for _, s := range Scenarios() {
		names = append(names, s.Name)
	}
	for _, one := range p.Scenarios {
		if !slices.Contains(names, one.Name) {
			return fmt.Errorf("unknown scenario %q; did you mean %s?", one.Name, config.Nearest(one.Name, names))
		}
	}
	return nil
}
