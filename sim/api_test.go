package sim_test

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim"
	"barnabas/sim/kernel"
)

// The released API of this package. User programs depend on these fields and their types, so this
// file stops compiling if one of them changes.
var (
	_ func(sim.Options) sim.Result = sim.Run
	_ func() []sim.Profile         = sim.Profiles

	_ = sim.Options{
		Seed: uint64(0), Virtual: time.Duration(0), Brokers: int(0), Clients: int(0), Profile: string(""),
		Trace: (func(string))(nil), Log: (func(string))(nil), Event: (func(kernel.Event, func() string))(nil),
		UntilViolation: false, Twice: false, Plant: string(""), LedgerOff: false, KeepHistory: false, Weakness: string(""),
	}
	_ = sim.Result{
		Seed: uint64(0), Digest: uint64(0), Virtual: time.Duration(0), Wall: time.Duration(0), Events: uint64(0), Operations: uint64(0),
		Acked: uint64(0), Faults: []sim.FaultCount(nil), Violations: []sim.Violation(nil), Unknown: uint64(0), Seen: [sim.MarksMax]bool{},
		History: (*linearizability.History)(nil), Findings: []linearizability.Finding(nil),
	}
	_ = sim.Violation{Invariant: string(""), Detail: string(""), At: task.Instant(0)}
	_ = sim.FaultCount{Kind: string(""), Count: uint64(0)}
	_ = sim.Profile{Name: string(""), Doc: string("")}
)

// User scripts refer to these profiles by name.
func TestReleasedProfilesAreThere(t *testing.T) {
	for _, name := range []string{"ailing", "calm", "cluster", "compaction", "full", "groups", "mendable", "reference", "reigns", "replicas", "settings", "single", "sound", "speed", "split", "strict", "swarm"} {
		if !slices.ContainsFunc(sim.Profiles(), func(p sim.Profile) bool { return p.Name == name }) {
			t.Errorf("profile %s is gone", name)
		}
	}
}
