package workload

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/linearizability"
	"barnabas/net/brokertest"
)

// planted is an anomaly, and a part of the finding that it must cause.
type planted struct {
	workload string
	lie      lie
	want     string
	// isDone says when the load has done enough for the final checks to find the anomaly. If it is
	// nil, the load runs until the anomaly shows. Neither depends on the machine's speed.
	isDone func(*Recorder) bool
}

func hasCommits(r *Recorder) bool { return r.recording.Counts.Commits > 0 }
func hasInputs(r *Recorder) bool  { return r.recording.Counts.ProcessedInputs > recordsPerTransaction }

func hasZombieCommit(r *Recorder) bool {
	h := r.recording.History.Transactions
	return slices.ContainsFunc(h.Transactions, func(t linearizability.Transaction) bool {
		fences := func(p linearizability.TransactionalProducer) bool {
			return p.ID == h.Producers[t.Producer].ID && p.Ready < t.Ends
		}
		return t.Outcome == linearizability.OK && slices.ContainsFunc(h.Producers[t.Producer+1:], fences)
	})
}

type (
	batch  = kmsg.RecordBatch
	record = kmsg.Record
)

var (
	wrong = []byte("wrong")

	plantedViolations = map[string]planted{
		"lost-write":       {Producers, editFetches(Producers, byReaders, hideBatch), "lost-write: producers-0", nil},
		"duplicate":        {Producers, onSend(Producers, appendTwice), "duplicate: producers-0", nil},
		"no-deduplication": {Producers, editRecords(Producers, withoutProducerID), "duplicate: producers-0", nil},
		"zero-offset":      {Producers, editAcks(func(p *produced) { p.BaseOffset = 0 }), "inconsistent-offsets: producers-0", nil},
		"offset-reuse":     {Producers, editAcks(func(p *produced) { p.BaseOffset-- }), "inconsistent-offsets: producers-0", nil},
		"reordered-fetch":  {Producers, editFetches(Producers, byReaders, reverseBatches), "corrupt-batch: producers-0", nil},
		"corrupt-batch":    {Producers, editFetches(Producers, byReaders, flipBit), "corrupt-batch: producers-0", nil},
		"stale-end-offset": {Producers, on(staleEnd), "stale-end: producers-0", nil},

		"changed-value":     {Producers, editRecords(Producers, func(_ *batch, r *record) { r.Value = wrong }), `value: got "wrong"`, nil},
		"changed-key":       {Producers, editRecords(Producers, func(_ *batch, r *record) { r.Key = wrong }), `key: got "wrong"`, nil},
		"changed-headers":   {Producers, editRecords(Producers, func(_ *batch, r *record) { r.Headers = nil }), "headers: got []", nil},
		"changed-timestamp": {Producers, editRecords(Producers, func(b *batch, _ *record) { b.FirstTimestamp-- }), "timestamp: got", nil},
		"rejected-write-visible": {
			Producers, editAcks(func(p *produced) { p.ErrorCode = kerr.InvalidRecord.Code }), "G1a: producers-0", nil,
		},

		"two-owners":         {ClassicGroups, on(assignToAll), "two-owners: producers-0", nil},
		"group-skips":        {ClassicGroups, editFetches(Producers, byGroups, hideBatch), "poll-skip: producers-0", nil},
		"lost-offset-commit": {ConsumerGroups, ignoreCommits(0), "register-lost: consumer-groups/producers-0", nil},
		"classic-restart":    {ClassicGroups, on(forgetStartOffsets), "register-lost: classic-groups/producers-0", nil},
		"consumer-restart":   {ConsumerGroups, on(forgetStartOffsets), "register-lost: consumer-groups/producers-0", nil},

		"aborted-read":            {Transactions, endAllWith(true), "G1a: transactions-0", nil},
		"dirty-read":              {Transactions, on(readUncommitted), "G1a: transactions-0", nil},
		"lost-transaction":        {Transactions, endAllWith(false), "0 are present", hasCommits},
		"torn-transaction":        {Transactions, editRecords(Transactions, tearTransactions), "lost-write: transactions-0", hasCommits},
		"rejected-commit-visible": {Transactions, editCommitCode(0, kerr.InvalidTxnState.Code), "with outcome failed", nil},
		"zombie-commit":           {Transactions, editCommitCode(kerr.ProducerFenced.Code, 0), "zombie-commit: ", hasZombieCommit},

		"lost-tombstone":       {Compaction, editRecords(Compaction, misplaceTombstone), "register-lost: compaction-0/key-", nil},
		"lost-acknowledgement": {ShareGroups, releaseAll(), "DoneAgain: producers-0", nil},
		"aborted-input":        {ExactlyOnce, on(showAbortedInputs), "G1a: transactions-0", nil},
		"lost-transactional-offset": {
			ExactlyOnce, editTransactionalOffset(func(int64) int64 { return 0 }), "input-twice: transactions-0", hasInputs,
		},
	}

	// These lies begin once the workload has worked.
	plantedStalls = map[string]planted{
		"stuck-consumers":     {ClassicGroups, editFetches(Producers, byGroups, withhold), "the group has received", nil},
		"stuck-commits":       {ConsumerGroups, ignoreCommits(kerr.CoordinatorNotAvailable.Code), "the group has received", nil},
		"stuck-transactions":  {Transactions, on(rejectCommits), "has committed no new transaction", nil},
		"hanging-transaction": {Transactions, editFetches(Transactions, byReaders, withhold), "transactions-0", nil},
	}
)

// runProxied runs each case with a proxy and a Recorder of its own. It ignores -parallel, because
// the cases spend most of their time waiting.
func runProxied[Case any](t *testing.T, cases map[string]Case, run func(*testing.T, Case, *proxy, *Recorder)) {
	if testing.Short() {
		t.Skip("runs in real time")
	}
	t.Parallel()
	broker := brokertest.Start(t, "group.initial.rebalance.delay.ms=0")
	var runs sync.WaitGroup
	for name, c := range cases {
		runs.Go(func() {
			t.Run(name, func(t *testing.T) {
				p := startProxy(t, broker.Address())
				r, err := New(p, Options{Prefix: name, Rate: 100, Partitions: 1, Timeout: 3 * time.Minute})
				must(t, err)
				defer r.Close()
				run(t, c, p, r)
			})
		})
	}
	runs.Wait()
}

// awaitState waits for a condition, which it checks with the lock held.
func awaitState(t *testing.T, r *Recorder, what string, condition func() bool) {
	t.Helper()
	must(t, r.retry(t.Context(), func(context.Context) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if !condition() {
			return fmt.Errorf("waiting for %s; counts: %+v", what, r.recording.Counts)
		}
		return nil
	}))
}

// describeViolations checks the history as it is read back from its file.
func describeViolations(t *testing.T, recording Recording) string {
	var file, text strings.Builder
	_, err := recording.History.WriteTo(&file)
	must(t, err)
	h, err := linearizability.Read(strings.NewReader(file.String()))
	must(t, err)
	report, err := linearizability.Check(h)
	must(t, err)
	for i := range report.Findings {
		fmt.Fprintln(&text, h.Describe(&report.Findings[i]))
	}
	for _, v := range recording.Violations {
		fmt.Fprintf(&text, "%s: %s: %s\n", v.Kind, v.Where, v.Message)
	}
	return text.String()
}

// recordingSoFar requires the lock.
func recordingSoFar(r *Recorder) Recording {
	recording, h := r.recording, *r.recording.History
	h.Operations = slices.Concat(h.Operations, r.plain[0].confirmedEndQueries())
	if h.Shares != nil {
		h.Shares = new(*h.Shares)
		h.Shares.Events = resolveEpochs(slices.Clone(h.Shares.Events), r.sharedPartitions())
	}
	recording.History = &h
	return recording
}

func TestPlantedViolationsAreFound(t *testing.T) {
	untested := slices.Clone(Names)
	for _, c := range plantedViolations {
		untested = slices.DeleteFunc(untested, func(workload string) bool { return workload == c.workload })
	}
	if len(untested) > 0 {
		t.Errorf("no violation is planted in %v", untested)
	}
	runProxied(t, plantedViolations, func(t *testing.T, c planted, p *proxy, r *Recorder) {
		r.Workloads = []string{c.workload}
		if c.isDone != nil {
			r.Rate *= 3 // these wait for rare transactions
		}
		must(t, r.Prepare(t.Context()))
		p.setLie(c.lie)
		r.Start(t.Context())
		finalChecks, skipFinalChecks := context.WithCancel(t.Context())
		defer skipFinalChecks()
		if c.isDone != nil {
			awaitState(t, r, "the load", func() bool { return c.isDone(r) })
		} else {
			awaitState(t, r, c.want, func() bool { return strings.Contains(describeViolations(t, recordingSoFar(r)), c.want) })
			skipFinalChecks()
		}
		if found := describeViolations(t, r.Finish(finalChecks)); !strings.Contains(found, c.want) {
			t.Errorf("findings lack %q:\n%s", c.want, found)
		}
		must(t, p.requireStrike(t.Context()))
	})
}

func TestPlantedStallsAreFound(t *testing.T) {
	runProxied(t, plantedStalls, func(t *testing.T, c planted, p *proxy, r *Recorder) {
		r.Workloads = []string{c.workload}
		must(t, r.Prepare(t.Context()))
		r.Start(t.Context())
		awaitState(t, r, "progress", func() bool { return r.progressed[c.workload] })
		p.setLie(c.lie)
		must(t, r.retry(t.Context(), p.requireStrike))
		// The groups' goals need this write, which must not depend on the short timeout.
		r.update(func(_ *linearizability.History, now int64) { r.faultsEnded = now })
		awaitState(t, r, "a write", func() bool { return r.plain[0].finalEnd > 0 })
		r.update(func(*linearizability.History, int64) { r.Timeout = 3 * time.Second }) // the trials read it by now
		recording := r.Finish(t.Context())
		assertStall(t, recording, c.workload, c.want)
		if found := describeViolations(t, recording); found != "" {
			t.Errorf("a stall has caused findings:\n%s", found)
		}
	})
}
