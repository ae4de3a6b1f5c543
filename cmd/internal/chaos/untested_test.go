package chaos

import (
	"os"
	"slices"
	"strings"
	"testing"

	"barnabas/sim/delivery"
)

func TestTheManualListsEveryFailureMode(t *testing.T) {
	page, err := os.ReadFile("../../../docs/CHAOS.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range (&experiment{}).failureModes() {
		if !strings.Contains(string(page), "\n| "+m.name+" |") {
			t.Errorf("docs/CHAOS.md has no row for %q", m.name)
		}
	}
}

// Each service meets all faults that a pass requires of it.
func TestAPassRequiresWhatTheServiceCanHaveAndNamesTheRest(t *testing.T) {
	const always = "a rejected send, redelivered inputs (not in --faults); a lost response (no such fault has struck)"
	for name, row := range map[string]struct {
		change         func(*experiment)
		staged, missed string
	}{
		"plain": {func(*experiment) {}, "a delayed send, a zombie after Fetch", ""},
		"nothing revoked": {
			func(e *experiment) { e.hasRevoked = false },
			"a delayed send, a zombie after Fetch", "a rebalance (no live member has lost a partition); ",
		},
		"transactions": {
			func(e *experiment) { e.pace.requests = []string{"Produce", "TxnOffsetCommit", "EndTxn"} },
			"a zombie before TxnOffsetCommit, a zombie after TxnOffsetCommit", "",
		},
		"one instance": {
			func(e *experiment) {
				e.instances, e.pace.sharesGroup, e.pace.sharesInput, e.hasRevoked = 1, false, false, false
			},
			"a delayed send", "a zombie, a rebalance (needs --instances 2); ",
		},
		"share group": {
			func(e *experiment) { e.pace.sharesInput, e.hasRevoked = false, false },
			"a delayed send", "a zombie, a rebalance (the instances share no consumer group); ",
		},
		"one broker": {
			func(e *experiment) { e.brokers = 1 }, "a zombie after Fetch", "a delayed send (needs 2 brokers and 2 partitions); ",
		},
		"same partitions": {
			func(e *experiment) { e.pace.spread = notSpread },
			"a zombie after Fetch", "a delayed send (the outputs of each input partition go to one partition); ",
		},
	} {
		e := &experiment{instances: 2, brokers: 3, partitions: 4, faults: defaultFaults, timeout: defaultTimeout, hasWorked: true}
		e.expected = []delivery.Expectation{delivery.ExactlyOnce, delivery.Ordered}
		e.pace = pace{requests: []string{"Produce", "OffsetCommit"}, fetchRequest: "Fetch", sharesGroup: true, sharesInput: true}
		e.hasRevoked = true
		row.change(e)
		if got := describeTargets(e.stagedTargets()); got != row.staged {
			t.Errorf("%s: targets: got %q, want %q", name, got, row.staged)
		}
		for _, target := range e.targets() {
			e.allStruck = append(e.allStruck, target.faults...)
		}
		if got := describeUntested(e.listUntested()); got != row.missed+always {
			t.Errorf("%s: not tested: got %q, want %q", name, got, row.missed+always)
		}
		e.allStruck = slices.DeleteFunc(e.allStruck, isStaged)
		if got := describeTargets(e.missedTargets()); got != row.staged {
			t.Errorf("%s: missed targets: got %q, want %q", name, got, row.staged)
		}
	}
}

func TestAZombieDoesNotStandInForTheKillOfAnInstance(t *testing.T) {
	zombie := fault{Instance: instanceName(1), Action: zombieAction, After: "Fetch"}
	if (target{name: "instances", isKind: true}).isCovered([]fault{zombie}) {
		t.Error("a zombie covers the kind instances, so a service that never commits would pass without a kill")
	}
}
