package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/sample"
	"barnabas/linearizability"
)

func assertStall(t *testing.T, recording Recording, workload, want string) {
	t.Helper()
	if !slices.ContainsFunc(recording.Stalls, func(s Stall) bool { return s.Workload == workload && strings.Contains(s.Message, want) }) {
		t.Errorf("%s has no stall with %q; stalls: %q, doubts: %q", workload, want, recording.Stalls, recording.Doubts)
	}
}

func TestGroupsThatCannotCommitAreStalled(t *testing.T) {
	sample.Skip(t)
	r, broker := startRecorder(t, Producers, ClassicGroups, ConsumerGroups)
	broker.Fail("OffsetCommit error=COORDINATOR_LOAD_IN_PROGRESS")
	r.Timeout = 10 * time.Second
	recording := r.Finish(t.Context())
	for _, workload := range []string{ClassicGroups, ConsumerGroups} {
		assertStall(t, recording, workload, "the group has received producers-0 up to offset")
		if len(recording.Outages[workload]) == 0 {
			t.Errorf("%s has no outage", workload)
		}
	}
}

// A preferred leader may return while the partitions are read for the last time.
func TestMetadataIsRefreshedAfterTheLoad(t *testing.T) {
	r, _ := startRecorder(t, Producers)
	r.cancelLoad()
	must(t, r.AwaitRecovery(t.Context()))
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	r.Finish(canceled)
}

func TestOneStuckTransactionalIDIsAStall(t *testing.T) {
	r, broker := startRecorder(t, Producers, Transactions)
	broker.Fail("EndTxn transaction=test-transactions-2 error=COORDINATOR_LOAD_IN_PROGRESS")
	r.Timeout = 3 * time.Second
	assertStall(t, r.Finish(t.Context()), Transactions, "test-transactions-2 has committed no new transaction")
}

func TestStuckShareGroupIsAStall(t *testing.T) {
	sample.Skip(t)
	r, broker := startRecorder(t, Producers, ShareGroups)
	broker.Fail("ShareFetch error=NOT_LEADER_OR_FOLLOWER")
	r.Timeout = 10 * time.Second
	r.update(func(h *linearizability.History, _ int64) { h.Shares.LockDuration = time.Millisecond })
	assertStall(t, r.Finish(t.Context()), ShareGroups, "of producers-0, which ends at")
}

func TestCommittedOffsetsAreReadAfterTheLastFault(t *testing.T) {
	r, broker := startRecorder(t, Producers, ClassicGroups)
	broker.Fail("OffsetFetch error=COORDINATOR_LOAD_IN_PROGRESS times=3")
	faultsEnded := r.now()
	recording := r.Finish(t.Context())
	isRead := slices.ContainsFunc(recording.History.Operations, func(o linearizability.Operation) bool {
		return o.Kind == linearizability.Get && o.Register.Key == "classic-groups/producers-0" && o.Call > faultsEnded
	})
	if !isRead || len(recording.Stalls) > 0 {
		t.Errorf("offset read again: got %t, want true; stalls: %q", isRead, recording.Stalls)
	}
}

func TestStuckPartitionsHideNoLoss(t *testing.T) {
	sample.Skip(t)
	r, broker := startRecorder(t, Producers, Transactions)
	broker.Fail("Produce topic=test-producers error=NOT_ENOUGH_REPLICAS")
	hanging, err := r.cluster.NewClient(append(clientOptions(), kgo.TransactionalID("hanging"), kgo.TransactionTimeout(10*time.Minute))...)
	must(t, err)
	defer hanging.Close()
	must(t, hanging.BeginTransaction())
	must(t, hanging.ProduceSync(t.Context(), r.transacted[0].newRecord(endID)).FirstErr())
	var lost string
	r.update(func(h *linearizability.History, now int64) {
		lost = fmt.Sprintf("of transaction %d of", len(h.Transactions.Transactions))
		h.Transactions.Transactions = append(h.Transactions.Transactions, linearizability.Transaction{
			Commits: true, Outcome: linearizability.OK, Writes: []linearizability.TransactionalWrite{{Partition: "transactions-0"}},
		})
	})
	r.Timeout = 5 * time.Second
	recording := r.Finish(t.Context())
	assertStall(t, recording, Producers, "producers-0 has acknowledged no new write")
	assertStall(t, recording, Transactions, "a transaction is hanging: the last stable offset is")

	found := findings(t, recording.History)
	if !strings.Contains(found, "lost-write: transactions-0") {
		t.Errorf("findings lack the lost transaction:\n%s", found)
	}
	// The transactions that have committed behind the hanging one were not read, and are not lost.
	for line := range strings.Lines(found) {
		if !strings.HasPrefix(line, " ") && !strings.Contains(line, lost) {
			t.Errorf("unexpected finding: %s", line)
		}
	}
}

func TestOnlyAGoalThatStopsAdvancingIsAStall(t *testing.T) {
	const timeout, backlog = time.Minute, 100
	for name, c := range map[string]struct {
		reaches              int64
		lastSuccess          int64
		wantStall, wantDoubt bool
	}{
		"slow":         {backlog, 1, false, false},
		"stuck":        {backlog - 1, 1, true, false},
		"never worked": {0, 0, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := &Recorder{Options: Options{Timeout: timeout}, Began: time.Now()}
			r.finishing, r.beginFinishing = context.WithCancel(t.Context())
			a := r.addActivity(ClassicGroups, time.Second)
			a.lastSuccess = c.lastSuccess
			r.addGoal(a, func() (int64, string) {
				position := min(c.reaches, r.now()/int64(timeout-time.Second))
				if position < backlog {
					return position, "behind"
				}
				return position, ""
			})
			r.awaitGoals(t.Context())
			if got := r.recording; (len(got.Stalls) > 0) != c.wantStall || (len(got.Doubts) > 0) != c.wantDoubt {
				t.Errorf("%s: got the stalls %q and the doubts %q", name, got.Stalls, got.Doubts)
			}
		})
	}
}

func TestOutageAllowsForTheClientsInterval(t *testing.T) {
	r := &Recorder{recording: Recording{Outages: map[string][]Outage{}}}
	a := r.addActivity(Transactions, 10*time.Second)
	for _, at := range []time.Duration{100, 115, 149, 190} {
		r.noteSuccess(a, int64(at*time.Second))
	}
	if got, want := r.recording.Outages[Transactions], []Outage{{149 * time.Second, 190 * time.Second}}; !slices.Equal(got, want) {
		t.Errorf("outages: got %v, want %v", got, want)
	}
}
