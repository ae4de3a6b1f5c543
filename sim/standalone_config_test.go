package sim

import (
	"slices"
	"testing"

	"barnabas/core/config"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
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
	s, err := machine.StandaloneConfig(p)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(s.Listeners(), func(l config.Listener) bool {
		return l.Name == planinfo.SASLListener && l.Protocol == config.SASLPlaintext
	}) {
		t.Errorf("the listeners are %v", s.Listeners())
	}
}

func TestABrokerThatBeginsAloneHasItsOwnConfigs(t *testing.T) {
	const name = "open.files.max"
	p := &plan.Plan{Settings: []plan.Setting{{Name: name, Value: "100"}, {Name: planinfo.NodeConfig(1, name), Value: "200"}}}
	s, err := machine.StandaloneConfig(p)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Int(name); got != 200 {
		t.Errorf("%s: got %d, want 200", name, got)
	}
}
