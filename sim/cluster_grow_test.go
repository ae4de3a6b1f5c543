package sim

import (
	"slices"
	"testing"

	"barnabas/core/config"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/plan"
)

// Users come to a cluster while it is a single broker, and its brokers may log in to each other at the listener for users. So the first broker has
// that listener from the beginning.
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

// A client that asks for the settings of brokers expects of a broker that begins alone only what it was started with.
func TestNobodyExpectsSettingsThatABrokerBeginsWithout(t *testing.T) {
	p := &plan.Plan{Settings: []plan.Setting{{Name: defaultReplicationFactorConfig, Value: "3"}, {Name: "num.partitions", Value: "2"}}}
	s := &simulation{plan: p}
	if got := s.staticConfig(defaultReplicationFactorConfig); got != "3" {
		t.Errorf("a cluster from the beginning: %q", got)
	}
	p.Faults = []plan.Fault{{Kind: plan.Grow, Broker: 1}}
	if got, other := s.staticConfig(defaultReplicationFactorConfig), s.staticConfig("num.partitions"); got != "" || other != "2" {
		t.Errorf("a cluster that grows: %q and %q", got, other)
	}
}
