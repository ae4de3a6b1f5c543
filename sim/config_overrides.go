package sim

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// reservedConfigs are the configs, or their prefixes, that Options.Set must not change.
var reservedConfigs = []struct{ prefixes, reason string }{
	{
		`node.id broker.id process.roles controller.quorum.voters controller.quorum.bootstrap.servers log.dir metadata.log.dir listener
		advertised.listeners inter.broker.listener.name security.inter.broker.protocol controller.listener.names disk.backend metrics.`,
		"the simulator provides the machines, disks and network",
	},
	{
		"ssl. sasl. admin.password authorizer. super.users allow.everyone.if.no.acl.found",
		"the simulator chooses the users and their credentials; use the profiles acls and sasl",
	},
	{
		"num.partitions group.share.record.lock.duration.ms group.share.session.timeout.ms",
		"the simulator's workloads depend on its value",
	},
	{"log.retention.minutes log.retention.hours", "the simulator sets log.retention.ms, which takes precedence; set that instead"},
	{"log.segment.bytes", "the simulator sets internal.log.segment.bytes, which takes precedence; set that instead"},
}

// CheckOverrides returns an error that names each invalid config of Options.Set. A valid value can
// still conflict with the other configs of a seed, so the error may depend on Options.Seed.
func CheckOverrides(o Options) error {
	if len(o.Set) == 0 {
		return nil
	}
	var errs []error
	for _, s := range o.Set {
		errs = append(errs, checkOverrideName(s))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	p := Generate(o)
	if len(p.Scenarios) > 0 {
		return errors.New("scenarios choose their own configs, which cannot be overridden")
	}
	if err := checkReplicationFactor(p); err != nil {
		return fmt.Errorf("seed %d: %w; also set that number (--brokers)", o.Seed, err)
	}
	if err := o.Extensions.Check(p); err != nil {
		return fmt.Errorf("seed %d: %w", o.Seed, err)
	}
	return nil
}

// checkReplicationFactor returns an error if the plan has too few brokers to create its topics.
func checkReplicationFactor(p *plan.Plan) error {
	brokers := p.Brokers()
	if p.Apart {
		brokers -= p.Voters
	}
	if factor, _ := strconv.Atoi(p.Value(machine.ReplicationFactorConfig)); factor > brokers {
		return fmt.Errorf("%s=%d exceeds the number of brokers, %d", machine.ReplicationFactorConfig, factor, brokers)
	}
	return nil
}

func checkOverrideName(s plan.Setting) error {
	for _, reserved := range reservedConfigs {
		if slices.ContainsFunc(strings.Fields(reserved.prefixes), func(prefix string) bool { return strings.HasPrefix(s.Name, prefix) }) {
			return fmt.Errorf("%q cannot be overridden: %s", s.Name, reserved.reason)
		}
	}
	if slices.ContainsFunc(config.Rows(), func(row config.Row) bool { return row.Name == s.Name }) {
		return nil
	}
	if _, _, err := config.Parse([]config.Pair{{Name: s.Name, Value: s.Value, Origin: config.Origin{Source: config.FromSimulation}}}); err != nil {
		return err
	}
	return fmt.Errorf("%q has no effect on a Barnabas broker", s.Name)
}

// normalizeOverrides spells values as the generators and checkers expect them.
func normalizeOverrides(overrides []plan.Setting) []plan.Setting {
	overrides = slices.Clone(overrides)
	for i := range overrides {
		value := strings.TrimSpace(overrides[i].Value)
		if lower := strings.ToLower(value); lower == "true" || lower == "false" {
			value = lower
		}
		overrides[i].Value = value
	}
	return overrides
}
