package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/metadata"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// startWithProducers builds a run in which two idempotent producers write to the topic orders for two
// seconds. lines are added to its plan.
func startWithProducers(t *testing.T, brokers int, lines string) *simulation {
	t.Helper()
	const producer = " producer 0 topic orders idempotent acks -1 version 9\n  repeat 18 every 100ms send 1 200ms 1x1000\n"
	p, err := plan.Parse("barnabas plan 1\nseed 1\nvirtual 2s\n" + strings.Repeat("disk ordered\n", brokers) + "topic orders\n" +
		lines + "client 1 fetch-version 13\n" + producer + "client 2 fetch-version 13\n" + producer)
	if err != nil {
		t.Fatal(err)
	}
	s := newSimulation(p, Options{})
	s.build()
	return s
}

func requireViolation(t *testing.T, got []Violation, invariant string, wants ...string) {
	t.Helper()
	if len(got) == 0 || got[0].Invariant != invariant {
		t.Fatalf("violations: got %+v, want %s", got, invariant)
	}
	for _, want := range wants {
		if !strings.Contains(got[0].Detail, want) {
			t.Errorf("%s: got %q, want %q in it", invariant, got[0].Detail, want)
		}
	}
}

func TestTracesOfFailuresAreFoundAtRest(t *testing.T) {
	s := startWithProducers(t, 3, "set default.replication.factor 3\n")
	defer s.machines.Release()
	s.runFaultPhase()
	p, broker := s.Image.Topics.At("orders").Partitions.At(0), s.Image.Brokers.At(2)
	throttled := &metadata.Config{}
	throttled.Values.Set("follower.replication.throttled.replicas", "0:2")
	orders, deleted := metadata.ResourceOf(metadata.ResourceTopic, "orders"), metadata.ResourceOf(metadata.ResourceTopic, "gone")
	for want, change := range map[string]func(){
		"instead of its preferred replica":   func() { p.Leader = p.Replicas[1] },
		"has a full ISR, but the ELR [3]":    func() { p.ELR = []int32{3} },
		"still recovering":                   func() { p.Recovering = true },
		"broker 2 is running, but is fenced": func() { broker.Fenced = true },
		"configs of the deleted topic gone":  func() { s.Image.Configs.Set(deleted, throttled) },
		"broker 2 throttles orders-0 as follower: false": func() {
			s.Broker(2).Process.Image().Configs.Set(orders, throttled)
		},
	} {
		if found := s.checks.Rest.Find(); found != "" {
			t.Fatalf("a healthy cluster: %s", found)
		}
		partition := *p
		change()
		if found := s.checks.Rest.Find(); !strings.Contains(found, want) {
			t.Errorf("got %q, want %q", found, want)
		}
		*p, broker.Fenced = partition, false
		s.Image.Configs.Delete(deleted)
		s.Broker(2).Process.Image().Configs.Delete(orders)
	}
}

func TestBlockedStateIsFoundAtRest(t *testing.T) {
	s := startWithProducers(t, 1, "set producer.state.max.entries 2\n")
	defer s.machines.Release()
	s.runFaultPhase()
	s.machines.KillClients()
	s.checkRestingState()
	requireViolation(t, s.result.Violations, "UnsettledAtRest", "broker 1 is in the state producer-limit")
}

func TestUnusedFileIsFoundUnderDefaultConfigs(t *testing.T) {
	s := startWithProducers(t, 1, "")
	s.machines.After(time.Second, func() {
		if err := s.machines.Broker(1).Disk.Create("data/quarantine-partial-1", []byte("garbage")); err != nil {
			t.Error(err)
		}
	})
	requireViolation(t, s.runPhases().Violations, "GarbageRetained", "the unused file or directory quarantine-partial-1")
}

// The checker gets a lower limit than the broker.
func TestOversizedFilesAreFound(t *testing.T) {
	for name, want := range map[string]string{
		"internal.log.segment.bytes": "internal.segment.bytes is 12", "log.index.size.max.bytes": "segment.index.bytes is 12",
	} {
		s := startWithProducers(t, 1,
			"set internal.log.segment.bytes 16384\nset log.index.interval.bytes 0\nset journal.checkpoint.bytes 8192\n")
		s.runFaultPhase()
		if s.checks.Sizes.Check(); len(s.result.Violations) > 0 {
			t.Fatal(s.result.Violations)
		}
		s.Plan.Set(name, "12")
		s.Broker(1).RunningConfig = s.brokerConfigs()[0]
		s.checks.Sizes.Check()
		requireViolation(t, s.result.Violations, "SizeBoundExceeded", want)
		s.machines.Release()
	}
}

func TestMissedDeadlineNamesFaultsAndWaits(t *testing.T) {
	s := startWithProducers(t, 3, "set default.replication.factor 3\nset journal.checkpoint.bytes 4096\n"+
		"fault 1 at 1s hung-disk broker 1 for 1h\nfault 2 at 1500ms crash broker 2 down 1h\n")
	defer s.machines.Release()
	s.runUntil(instant(15 * time.Second))
	s.awaitSettled(s.Now(), s.pendingWork)
	got := s.result.Violations
	requireViolation(t, got, "Liveness", "; faults in effect: ", "broker 2 is down", "; broker 1 waits: ", "in the task ", "in the state ")
	if strings.Contains(got[0].Signature, "faults") {
		t.Errorf("the signature %q depends on the faults", got[0].Signature)
	}
}

func TestScenarioEndsWithTheRestartCheck(t *testing.T) {
	setup := func(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 1} }
	play := func(r *scenario.Run) { r.Process(1).Image().Brokers.At(1).Migrating = true }
	extensions := Extensions{Scenarios: []scenario.Scenario{{Name: "wrong-state", Setup: setup, Play: play}}}
	got := Run(Options{Seed: 1, Virtual: time.Second, Scenario: "wrong-state", Extensions: extensions}).Violations
	if !slices.ContainsFunc(got, func(v Violation) bool { return v.Invariant == "RestartChangesState" }) {
		t.Errorf("violations: got %v, want RestartChangesState", got)
	}
}
