package load

import (
	"errors"
	"fmt"

	"barnabas/sim/internal/machine"
	"barnabas/sim/internal/nemesis"
	"barnabas/sim/plan"
)

// Check returns an error if the plan has a load, and anything that cannot run beside it.
func Check(p *plan.Plan) error {
	if p.Load == nil {
		return nil
	}
	// The parser has the bounds of each field, which a plan that was built in Go has not passed yet.
	if _, err := plan.Parse(p.String()); err != nil {
		return err
	}
	configs, err := machine.Layout{Plan: p}.Configs(nil)
	if err != nil {
		return err
	}
	brokers, factor := p.Brokers(), int(configs[0].Int(machine.ReplicationFactorConfig))
	if p.Apart {
		brokers -= p.Voters
	}
	switch {
	case len(p.Clients)+len(p.Workloads)+len(p.Scenarios)+len(p.Rounds)+len(p.Disasters)+len(p.Chances) > 0:
		return errors.New("a plan with a load cannot have client, workload, scenario, round, disaster or chance lines")
	case max(p.Load.From, p.Load.BacklogAt) >= p.Virtual:
		return fmt.Errorf("the load and its backlog reader must begin before the plan ends at %v", p.Virtual)
	case factor > brokers:
		return fmt.Errorf("%s=%d exceeds the number of brokers, %d", machine.ReplicationFactorConfig, factor, brokers)
	case configs[0].HasTieredStorage():
		return errors.New("a load cannot use tiered storage, because the speed of an object store is not modeled")
	}
	for _, f := range p.Faults {
		if f.When != "" || !isSupported(nemesis.Decode(f)) {
			return fmt.Errorf("fault %d: a load allows only the faults [crash power stop pause split limp throttle-disk], "+
				"without when or controller", f.ID)
		}
	}
	return nil
}
