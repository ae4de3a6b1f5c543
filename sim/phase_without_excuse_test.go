package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/plan"
)

// shortPlanWith returns the first short single-broker plan without faults that has the clients.
func shortPlanWith(t *testing.T, wanted ...func(plan.Client) bool) *plan.Plan {
	for seed := uint64(1); seed <= 1000; seed++ {
		p := Generate(Options{Seed: seed, Virtual: 3 * time.Second, Profile: "no-faults", Brokers: 1})
		isMissing := func(isWanted func(plan.Client) bool) bool { return !slices.ContainsFunc(p.Clients, isWanted) }
		if !slices.ContainsFunc(wanted, isMissing) {
			return p
		}
	}
	t.Fatal("no plan has the wanted clients")
	return nil
}

func hasProducer(c plan.Client) bool { return len(c.Producers) > 0 }

func requireActive(t *testing.T, r *Result, checks ...string) {
	t.Helper()
	if len(r.Violations) > 0 {
		t.Fatal(r.Violations)
	}
	for _, name := range checks {
		if !slices.ContainsFunc(r.Checks, func(c CheckCount) bool { return c.Check == name && c.Enforced > 0 }) {
			t.Errorf("%s was never active", name)
		}
	}
}

func TestChecksAreActiveAfterConstantExcuses(t *testing.T) {
	p := shortPlanWith(t,
		func(c plan.Client) bool { return len(c.Members) > 0 && c.Members[0].Group == "group" },
		func(c plan.Client) bool { return len(c.Transactors) > 0 })
	p.Faults = []plan.Fault{{ID: 1, Kind: plan.NetworkPartition, Broker: 1, Subkind: plan.FromClients, For: time.Millisecond}}
	r := RunPlan(p, Options{})
	requireActive(t, &r, excuse.MemberRemoved.String(), excuse.TransactionBusy.String())
}

func TestStalledFinalReaderIsReported(t *testing.T) {
	p := shortPlanWith(t, hasProducer)
	s := newSimulation(p, Options{})
	s.build()
	defer s.kernel.End()
	s.runUntil(instant(p.Virtual))
	s.healExcept(nil)
	s.startFinalRead()
	s.machines.LastClientHost().Crash(false)
	s.runUntil(s.kernel.Now().Add(11 * time.Second))
	if v := s.result.Violations; len(v) == 0 || v[0].Invariant != "Standstill" || !strings.Contains(v[0].Detail, "consumer of") {
		t.Errorf("got violations %v, want a Standstill of a consumer", v)
	}
}

func TestPartitionIsNoExcuseAtOtherBrokers(t *testing.T) {
	p := Generate(Options{Seed: 1, Virtual: time.Second, Profile: "no-faults", Brokers: 3})
	s := newSimulation(p, Options{})
	s.build()
	defer s.kernel.End()
	s.runUntil(instant(time.Second))
	s.nemesis.Force(&nemesis.Partition{Header: nemesis.Header{Broker: 1}, Peers: plan.FromClients, For: time.Second})
	for id := int32(1); id <= 3; id++ {
		if got := s.checks.IsExcused(excuse.MemberRemoved, protocol.ErrUnknownMemberId, instant(time.Second), id); got != (id == 1) {
			t.Errorf("broker %d: got excused %t, want %t", id, got, id == 1)
		}
	}
}

func TestTopicOperationsHaveMetadataOffsets(t *testing.T) {
	hasChurn := func(c plan.Client) bool { return len(c.Churns) > 0 }
	p := shortPlanWith(t, hasChurn)
	p.Clients[slices.IndexFunc(p.Clients, hasChurn)].Churns[0].Deletes = []time.Duration{time.Second}
	r := RunPlan(p, Options{KeepHistory: true})
	requireActive(t, &r, "register-order", "register-state", "register-read", "register-stale")
	var topic []*linearizability.Register // create, read, delete, read, create, read
	for _, o := range r.History.Operations {
		if o.Register != nil && strings.HasPrefix(o.Register.Key, "topic/") {
			topic = append(topic, o.Register)
		}
	}
	if len(topic) != 6 {
		t.Fatalf("operations on the topic: got %d, want 6", len(topic))
	}
	// With the offset of the first read, the last one is stale, and the deletion out of order.
	topic[5].Metadata, topic[2].Metadata = topic[1].Metadata, topic[0].Metadata-1
	report, err := linearizability.CheckAll(r.History, linearizability.Windows{})
	if err != nil {
		t.Fatal(err)
	}
	for a := linearizability.RegisterOrder; a <= linearizability.RegisterStale; a++ {
		if report.Counts[a] == 0 {
			t.Errorf("wrong offsets did not cause a finding of %v", a)
		}
	}
}
