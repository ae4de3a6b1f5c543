package nemesis

import (
	"testing"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// A client that describes broker configs must expect only those that a standalone broker started
// with.
func TestStaticConfigOmitsWhatAStandaloneBrokerLacks(t *testing.T) {
	p := &plan.Plan{Settings: []plan.Setting{{Name: machine.ReplicationFactorConfig, Value: "3"}, {Name: "num.partitions", Value: "2"}}}
	if got := StaticConfig(p, machine.ReplicationFactorConfig); got != "3" {
		t.Errorf("cluster from the start: got %q, want 3", got)
	}
	p.Faults = []plan.Fault{Encode(new(Growth))}
	if got, other := StaticConfig(p, machine.ReplicationFactorConfig), StaticConfig(p, "num.partitions"); got != "" || other != "2" {
		t.Errorf("growing cluster: got %q and %q, want none and 2", got, other)
	}
}
