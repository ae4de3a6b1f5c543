package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
)

// A broker that cannot read last-run compares its config with its registration (rule S60). If the
// config lacked a listener that the simulator opens, the broker would refuse to start.
func TestConfigOfASingleBrokerNamesItsSASLListener(t *testing.T) {
	p := Generate(Options{Seed: 1, Virtual: time.Second, Profile: "no-faults", Brokers: 1})
	p.Set(planinfo.AdminPasswordConfig, "a password")
	configs, err := machine.Layout{Plan: p}.Configs(nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := configs[0].AccessControls().Authenticated; !slices.Contains(got, planinfo.SASLListener) {
		t.Errorf("listeners that authenticate: got %v, want %s", got, planinfo.SASLListener)
	}
}
