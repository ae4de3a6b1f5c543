package sim

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/check"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// Porcupine must get the batches of each workload, accept them, and reject them once two have
// traded their offsets. The result must count all that was checked.
func TestPorcupineChecksEveryWorkload(t *testing.T) {
	for _, c := range sample.Every(t, 4, []struct {
		name    string
		options Options
		topic   string // a prefix of its name
		counted func(linearizability.Checked) int
	}{
		{
			"transactions",
			Options{Seed: 1, Profile: "transactions", Brokers: 3},
			planinfo.PaymentsTopic,
			func(c linearizability.Checked) int { return c.Transactions },
		},
		{
			"share group",
			Options{Seed: 7, Profile: "share-groups", Brokers: 3},
			planinfo.ShareTopic,
			func(c linearizability.Checked) int { return c.ShareDeliveries },
		},
		{"compacted topic", Options{Seed: 1, Profile: "compaction"}, check.CompactedTopic, nil},
		{"topic model", Options{Seed: 1, Profile: "topic-configs"}, "alone", nil},
		{"scenario", Options{Scenario: "records-compaction"}, "", nil},
	}) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s := runToEnd(c.options)
			r := &s.result
			if len(r.Violations) > 0 {
				t.Fatal(r.Violations[0])
			}
			h, topic := s.batches.History(false), c.topic
			own, witnessed := checkWithPorcupine(t, h), checkWithPorcupine(t, s.witness.History())
			if want := own.Checked.PorcupineBatches + witnessed.Checked.PorcupineBatches; r.Checked.PorcupineBatches != want || r.Checked.Batches != want {
				t.Errorf("checked %v, want %d batches, all with Porcupine", r.Checked, want)
			}
			if c.counted != nil && c.counted(r.Checked) == 0 {
				t.Errorf("checked %v, although the workload ran", r.Checked)
			}
			if !swapOffsets(h, topic) {
				t.Fatalf("no two acknowledged batches of topic %q among the partitions %v", topic, h.Partitions)
			}
			if report := checkWithPorcupine(t, h); report.Counts[linearizability.NotLinearizable] == 0 {
				t.Error("Porcupine accepts a wrong history")
			}
			var file bytes.Buffer
			if _, err := h.WriteTo(&file); err != nil {
				t.Fatal(err)
			}
			if _, err := linearizability.Read(&file); err != nil {
				t.Errorf("the history file is invalid: %v", err)
			}
		})
	}
}

// runToEnd runs the seed for a few seconds, or the scenario, and returns the finished simulation.
func runToEnd(o Options) *simulation {
	if o.Scenario != "" {
		chosen, draws := o.Extensions.scenariosMatching(o.Scenario)[0], scenario.NewDraws(rng.ForSeed(1))
		setup, p, _ := setUpScenario(chosen, plan.Scenario{Seed: 1}, draws)
		s := newSimulation(p, o)
		s.playScenario(chosen, setup, draws)
		return s
	}
	o.Virtual = 4 * time.Second
	s := newSimulation(Generate(o), o)
	s.build()
	s.runPhases()
	return s
}

func checkWithPorcupine(t *testing.T, h *linearizability.History) *linearizability.Report {
	t.Helper()
	report, err := linearizability.LinearizeWindows(h, linearizability.Windows{})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// swapOffsets swaps the offsets of two acknowledged sends to a partition whose name has the prefix,
// the second of which was called after the first had returned.
func swapOffsets(h *linearizability.History, prefix string) bool {
	isAcked := func(o *linearizability.Operation) bool {
		return o.Kind == linearizability.Send && o.Outcome == linearizability.OK && strings.HasPrefix(h.Partitions[o.Partition].Name, prefix)
	}
	for i := range h.Operations {
		first := &h.Operations[i]
		at := slices.IndexFunc(h.Operations, func(o linearizability.Operation) bool {
			return isAcked(first) && isAcked(&o) && o.Partition == first.Partition && o.Call > first.Return
		})
		if at >= 0 {
			first.Offset, h.Operations[at].Offset = h.Operations[at].Offset, first.Offset
			return true
		}
	}
	return false
}
