package sim

import (
	"slices"
	"testing"

	"barnabas/core/config"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/view"
	"barnabas/sim/plan"
)

// Users connect while the cluster is still a single broker, and the SASL listener may later be the
// inter-broker listener. The first broker therefore has that listener from the start.
func TestABrokerThatBeginsAloneHasAListenerForUsers(t *testing.T) {
	p := &plan.Plan{Settings: []plan.Setting{
		{Name: planinfo.AdminPasswordConfig, Value: "a password"},
		{Name: "sasl.enabled.mechanisms", Value: "SCRAM-SHA-512"},
		{Name: "inter.broker.listener.name", Value: planinfo.SASLListener},
		{Name: config.InterBrokerMechanism, Value: "SCRAM-SHA-512"},
	}}
	s, err := standaloneConfig(p)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(s.Listeners(), func(l config.Listener) bool {
		return l.Name == planinfo.SASLListener && l.Protocol == config.SASLPlaintext
	}) {
		t.Errorf("the listeners are %v", s.Listeners())
	}
}

// A client that describes broker configs must expect only those that a standalone broker started
// with.
func TestNobodyExpectsSettingsThatABrokerBeginsWithout(t *testing.T) {
	p := &plan.Plan{Settings: []plan.Setting{{Name: defaultReplicationFactorConfig, Value: "3"}, {Name: "num.partitions", Value: "2"}}}
	s := &simulation{State: &view.State{Plan: p}}
	if got := s.staticConfig(defaultReplicationFactorConfig); got != "3" {
		t.Errorf("cluster from the start: got %q, want 3", got)
	}
	p.Faults = []plan.Fault{{Kind: plan.Grow, Broker: 1}}
	if got, other := s.staticConfig(defaultReplicationFactorConfig), s.staticConfig("num.partitions"); got != "" || other != "2" {
		t.Errorf("growing cluster: got %q and %q, want none and 2", got, other)
	}
}
