package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// BadOptions is the Invariant of a violation that explains why Run did not run anything. It does
// not indicate a broker bug.
const BadOptions = "BadOptions"

// maxNodes bounds the brokers and the clients of a run.
const maxNodes = 1000

// badOptions collects a violation for each invalid option.
type badOptions []Violation

func (b *badOptions) addf(format string, arguments ...any) {
	*b = append(*b, newViolation(BadOptions, fmt.Sprintf(format, arguments...), 0, nil))
}

// requireOneOf adds a violation unless the option is empty or has one of the valid values.
func (b *badOptions) requireOneOf(option, value string, valid []string) {
	if value != "" && !slices.Contains(valid, value) {
		b.addf("Options.%s is %q; valid values: %s", option, value, strings.Join(valid, ", "))
	}
}

// validateOptions returns a violation for each invalid option. An empty profile means "swarm".
func validateOptions(o Options) []Violation {
	bad := validateRunOptions(o)
	profiles := Profiles()
	if o.Profile != "" && !slices.ContainsFunc(profiles, func(p Profile) bool { return o.Profile == p.Name }) {
		names := namesOf(profiles, func(p Profile) string { return p.Name })
		bad.addf("unknown profile %q; valid profiles: %s (Options.Profile)", o.Profile, strings.Join(names, ", "))
	}
	if len(o.Extensions.scenariosMatching(o.Scenario)) == 0 {
		bad.addf("unknown scenario %q; sim.Scenarios lists the valid ones (Options.Scenario)", o.Scenario)
	}
	if o.Virtual <= 0 {
		bad.addf("Options.Virtual is %v; set it to the virtual duration of the run, such as time.Minute", o.Virtual)
	}
	if o.Brokers < 0 || o.Brokers > maxNodes {
		bad.addf("Options.Brokers is %d; want 0 to %d", o.Brokers, maxNodes)
	}
	if o.Clients < 0 || o.Clients > maxNodes {
		bad.addf("Options.Clients is %d; want 0 to %d", o.Clients, maxNodes)
	}
	if _, err := o.Extensions.FindVariant(o.Variant); err != nil {
		bad.addf("Options.Variant is %q: %v", o.Variant, err)
	}
	if len(bad) == 0 {
		if err := CheckOverrides(o); err != nil {
			bad.addf("%v (Options.Set)", err)
		}
	}
	return bad
}

// validateRunOptions is validateOptions for the options that do not affect the plan.
func validateRunOptions(o Options) (bad badOptions) {
	e := &o.Extensions
	if err := e.Validate(); err != nil {
		for line := range strings.Lines(err.Error()) {
			bad.addf("Options.%s", strings.TrimSpace(line))
		}
	}
	if only := o.onlyInvariant(); only != "" && CheckerPackage(only) == "" && !e.defines(only) {
		bad.addf("unknown invariant %q (Options.OnlyInvariant)", only)
	}
	bad.requireOneOf("Plant", o.Nondeterminism, NondeterminismSources())
	bad.requireOneOf("Weakness", o.Weakness, namesOf(Weaknesses(), func(w Weakness) string { return w.Name }))
	return bad
}

// validatePlanOptions returns a violation for each option that is invalid, or does not suit the
// plan.
func validatePlanOptions(p *plan.Plan, o Options) []Violation {
	bad := validateRunOptions(o)
	if err := o.Extensions.checkNames(p); err != nil {
		bad.addf("%v (Options.Extensions)", err)
	}
	if err := checkLoad(p); err != nil {
		bad.addf("%v (Plan.Load)", err)
	}
	if o.Variant != "" && o.Variant != p.Variant {
		bad.addf("Options.Variant is %q, but the plan has %q; set Plan.Variant to run a plan with another variant", o.Variant, p.Variant)
	}
	if v, _ := o.Extensions.FindVariant(p.Variant); v.givesUp(o.onlyInvariant()) {
		bad.addf("Options.OnlyInvariant is %s, which variant %s gives up", o.OnlyInvariant, v.Name)
	}
	return bad
}

// Check returns an error if the plan cannot be run: its configs are invalid, it refers to
// partitions, probes, scenarios or extensions that do not exist, or a correct broker must reject its
// topics or its clients' requests.
func Check(p *plan.Plan) error { return new(Extensions).Check(p) }

// Check is the function Check for a program with these extensions.
func (e *Extensions) Check(p *plan.Plan) error {
	if err := checkLoad(p); err != nil {
		return err
	}
	if nemesis.Has[*nemesis.AddressChange](p) && p.Value("inter.broker.listener.name") != "" {
		return errors.New("a plan with the fault readdress cannot set inter.broker.listener.name")
	}
	for _, s := range p.Settings {
		if node, _ := planinfo.SplitNodeConfig(s.Name); node > p.Brokers() {
			return fmt.Errorf("%s is set, but the plan has no node %d", s.Name, node)
		}
	}
	for _, f := range p.Faults {
		throttle, ok := nemesis.Decode(f).(*nemesis.ThrottledDisk)
		if ok && throttle.SparesReads && (f.Limits.IOPS != 0 || f.Limits.BytesPerSecond != 0) {
			return fmt.Errorf("fault %d: writes-only takes a latency, and no other limit", f.ID)
		}
	}
	configs, err := nemesis.LayoutOf(p).Configs(nil)
	if err = cmp.Or(err, e.checkNames(p)); err != nil {
		return err
	}
	for _, name := range p.Reach {
		if probes := Probes(); !slices.Contains(probes, name) {
			return fmt.Errorf("unknown coverage probe %q; did you mean %s?", name, config.Nearest(name, probes))
		}
	}
	all := planinfo.PartitionsPerTopic(p)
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
	return checkWorkload(p, configs[0])
}

// checkScenarioNames returns an error if the plan names an unknown scenario.
func (e *Extensions) checkScenarioNames(p *plan.Plan) error {
	names := scenarioNames(e.AllScenarios())
	for _, one := range p.Scenarios {
		if !slices.Contains(names, one.Name) {
			return fmt.Errorf("unknown scenario %q; did you mean %s?", one.Name, config.Nearest(one.Name, names))
		}
	}
	return nil
}
