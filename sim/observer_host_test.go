package sim

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/core/simhook"
	"barnabas/sim/plan"
)

// optionalHooks are the hooks that a cluster of the standard protocol runs without.
var optionalHooks = map[string]string{
	"Authorizer":        "it would replace the ACL authorizer, and no production broker sets it",
	"LogLevels":         "core creates the same levels",
	"Faults":            "the nemesis sets it for the brokers that have request faults",
	"LeaderVariant":     "a plan with a variant sets it",
	"ControllerVariant": "a plan with a variant sets it",
	"AssignorVariant":   "a plan with a variant sets it",
}

func TestEveryHookOfTheBrokerIsConnected(t *testing.T) {
	s := newSimulation(producerPlan(3, time.Second), Options{})
	s.machines.Build(s.brokerConfigs())
	defer s.machines.Release()
	b := s.machines.Brokers[0]
	b.RunningConfig = b.Config
	e, o := b.Start()
	observer{s}.BrokerOpening(b, &e, &o)
	for _, field := range reflect.VisibleFields(reflect.TypeFor[core.Options]()) {
		isData := slices.Contains([]reflect.Kind{reflect.String, reflect.Int, reflect.Bool}, field.Type.Kind())
		isSet := !reflect.ValueOf(o).FieldByIndex(field.Index).IsZero()
		if want := optionalHooks[field.Name] == ""; !isData && isSet != want {
			t.Errorf("core.Options.%s is connected: got %t, want %t", field.Name, isSet, want)
		}
	}
}

func TestHostThatMissesAChangeIsReported(t *testing.T) {
	dynamic := func(name string) (string, bool) { return "7", name == "max.connections" }
	for name, outdate := range map[string]func(*hostState){
		"config": func(h *hostState) { h.config = h.config.With(dynamic, dynamic) },
		"quota":  func(h *hostState) { h.connectionRates = map[string]int{"": 7} },
	} {
		s := newSimulation(producerPlan(1, time.Second), Options{})
		s.build()
		s.runUntil(instant(time.Second))
		outdate(s.hosts[s.machines.Brokers[0]])
		if r := s.runPhases(); len(r.Violations) != 1 || r.Violations[0].Invariant != "StateFits" {
			t.Errorf("%s: got %v, want one violation of StateFits", name, r.Violations)
		}
	}
}

func TestBuggifyPointFiresInTheSeedsThatEnableIt(t *testing.T) {
	seen := map[bool]bool{}
	for seed := range uint64(10) {
		generated := Generate(Options{Seed: seed, Virtual: time.Second, Brokers: 1})
		parsed, err := plan.Parse(generated.String())
		if err != nil {
			t.Fatal(err)
		}
		s := newSimulation(parsed, Options{})
		s.build()
		b, hasFired := s.machines.Brokers[0], false
		for range 200 {
			hasFired = hasFired || (&process{s, b, s.buggifyCounts[b]}).Chance(simhook.BuggifyPatchEarly)
		}
		if want := slices.Contains(generated.Chances, "patch-early"); hasFired != want {
			t.Errorf("seed %d: has fired: got %t, want %t", seed, hasFired, want)
		}
		seen[hasFired] = true
		s.machines.Release()
	}
	if len(seen) != 2 {
		t.Errorf("has fired: got only %v", seen)
	}
}
