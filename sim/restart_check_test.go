package sim

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/storage"
	"barnabas/fuzz/sample"
	"barnabas/sim/internal/checks/restart"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// runWithRestartChecks runs the start of a plan, and checks each quiet broker once a second.
func runWithRestartChecks(t *testing.T, p *plan.Plan, until time.Duration) *simulation {
	s := newSimulation(p, Options{})
	s.build()
	t.Cleanup(s.machines.Release)
	for s.elapsed() < until && !s.shouldStop() {
		s.runUntil(s.Now().Add(time.Second))
		for _, b := range s.machines.Brokers {
			s.restarts.Check(b)
		}
	}
	for _, v := range s.result.Violations {
		t.Errorf("%s: %s", v.Invariant, v.Detail)
	}
	return s
}

// A row of the table of volatile fields is stale if its field is gone, or lies within another volatile one.
func TestRestartCheckReachesEveryRow(t *testing.T) {
	sample.Skip(t)
	var checkers []*restart.Checker
	var all Result
	for _, name := range []string{"classic-group", "consumer-group", "share-group", "streams-group", "interrupted-transaction"} {
		s := runWithRestartChecks(t, parseCase(t, name, ""), 5*time.Second)
		checkers = append(checkers, s.restarts)
		all.merge(&s.result)
	}
	for _, name := range restart.UnusedRows(checkers) {
		t.Errorf("no comparison reached %s: remove it from internal/checks/restart/volatile.go, or add a plan here", name)
	}
	for _, probe := range strings.Fields("crash power-loss crash-and-stop metadata groups transactions share-state") {
		if !all.Hit("restart-compared-" + probe) {
			t.Errorf("probe restart-compared-%s was not hit", probe)
		}
	}
}

func TestRestartCheckLeavesTheRunUnchanged(t *testing.T) {
	sample.Skip(t)
	p := parseCase(t, "interrupted-transaction", "fault 99 at 4500ms stop broker 1 down 10ms\n")
	with := RunPlan(p, Options{})
	if !with.Hit("restart-compared-stop") {
		t.Error("the clean stop was not checked")
	}
	if without := RunPlan(p, Options{OnlyInvariant: "LostWrite"}); with.Digest != without.Digest {
		t.Errorf("digest with the check: got %x, want %x", with.Digest, without.Digest)
	}
}

func TestRestartCheckReportsWrongState(t *testing.T) {
	p := producerPlan(1, time.Second)
	p.Lean = false
	s := runWithRestartChecks(t, p, 2*time.Second)
	b := s.machines.Broker(1)
	lastLogNumber := reflect.ValueOf(b.Process.Directory()).Elem().FieldByName("lastLogNumber")
	*(*storage.LogNumber)(lastLogNumber.Addr().UnsafePointer()) = 77
	b.Process.Image().Brokers.At(1).Migrating = true
	s.restarts.Check(b)
	for _, want := range []string{
		"directory.lastLogNumber is 77, but recovers as ", "image.Brokers[1].Migrating is true, but recovers as false",
	} {
		if !slices.ContainsFunc(s.result.Violations, func(v Violation) bool { return strings.Contains(v.Detail, want) }) {
			t.Errorf("violations: got %v, want %q", s.result.Violations, want)
		}
	}
}

// A JoinGroup converts an empty consumer group, even if it adds no member. No record has the generation then.
func TestRestartCheckAcceptsConvertedGroupWithoutMembers(t *testing.T) {
	sample.Skip(t)
	checkGroupsAfter(t, func(r *scenario.Run) {
		ask := func(request protocol.Message, version int16, want protocol.Error) {
			r.Expect(scenario.CallCoordinator[protocol.Message](r, scenario.GroupCoordinator, "billing", request, version), want)
		}
		ask(protocoltest.OffsetCommit("billing", "orders", protocol.OffsetCommitRequestPartition{}), 8, protocol.ErrNone)
		ask(protocoltest.JoinConsumerGroup("billing", "a", time.Minute, "orders"), 1, protocol.ErrNone)
		ask(protocoltest.ConsumerGroupHeartbeat("billing", "a", -1), 1, protocol.ErrNone)
		ask(&protocol.JoinGroupRequest{GroupId: "billing", SessionTimeoutMs: 10_000}, 7, protocol.ErrInconsistentGroupProtocol)
	})
}

// A static member returns with another subscription, which starts no rebalance.
func TestRestartCheckAcceptsResubscribedStaticMember(t *testing.T) {
	sample.Skip(t)
	checkGroupsAfter(t, func(r *scenario.Run) {
		for _, topic := range []string{"orders", "payments"} {
			subscription := protocol.NewWriter(nil)
			subscription.Int16(0)
			(&protocol.ConsumerProtocolSubscription{Topics: []string{topic}}).Encode(subscription, 0)
			joined := scenario.CallCoordinator[*protocol.JoinGroupResponse](r, scenario.GroupCoordinator, "billing", &protocol.JoinGroupRequest{
				GroupId: "billing", GroupInstanceId: protocol.String("east"), ProtocolType: "consumer",
				SessionTimeoutMs: 600_000, RebalanceTimeoutMs: 10_000,
				Protocols: []protocol.JoinGroupRequestProtocol{{Name: "range", Metadata: subscription.Buffer()}},
			}, 7)
			sync := &protocol.SyncGroupRequest{GroupId: "billing", GenerationId: 1, MemberId: joined.MemberId}
			r.Expect(scenario.CallCoordinator[protocol.Message](r, scenario.GroupCoordinator, "billing", sync, 3), protocol.ErrNone)
		}
	})
}

// checkGroupsAfter requires that the restart check compares the groups of a script, and accepts them.
func checkGroupsAfter(t *testing.T, script func(*scenario.Run)) {
	t.Helper()
	play := func(r *scenario.Run) {
		r.MakeTopic("orders", 1)
		script(r)
		for range 10_000 { // the checks are some thousand steps apart
			r.Expect(scenario.Call[protocol.Message](r.To(1), &protocol.ListGroupsRequest{}, 4), protocol.ErrNone)
		}
	}
	setup := func(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 1} }
	extensions := Extensions{Scenarios: []scenario.Scenario{{Name: "scripted-group", Setup: setup, Play: play}}}
	result := Run(Options{Seed: 1, Virtual: time.Second, Scenario: "scripted-group", Extensions: extensions})
	isCompared := result.Hit("restart-compared-groups")
	if len(result.Violations) > 0 || !isCompared {
		t.Errorf("got violations %v and compared groups %t, want none and true", result.Violations, isCompared)
	}
}
