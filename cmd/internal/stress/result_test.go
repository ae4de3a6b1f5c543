package stress

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/cmd/internal/stress/workload"
	"barnabas/linearizability"
)

func TestViolationIsReportedWithProofAndCause(t *testing.T) {
	t.Chdir(t.TempDir())
	const history = `barnabas-history 1
partition 0 producers-0
client 0 retrying
send 0 0 1 2 ok 0.0@0
send 0 0 3 2000000000 ok 0.1@0
`
	if err := os.WriteFile("history", []byte(history), 0o666); err != nil {
		t.Fatal(err)
	}
	h, r := clitest.New(), newResult("test")
	r.Seconds, r.setup.LeaderAcks, r.setup.Partitions, r.LeaderChanges = 3, true, 1, 1
	r.addDoubt("<b>\x1b")
	if err := r.check("history"); err != nil {
		t.Fatal(err)
	}
	v := &invocation{p: &h.Program, pageFile: "page", junitFile: "junit"}
	if code := v.report(r); code != cli.ExitViolation {
		t.Errorf("exit code: got %d, want %d", code, cli.ExitViolation)
	}
	for _, want := range []string{"are violated", "likely cause: acks=1", "line 4: send 0 0 1 2", `<b>\x1b`} {
		if !strings.Contains(h.Out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, h.Out.String())
		}
	}
	assertFileHas(t, "junit", `<failure message="acks=1`)
	assertFileHas(t, "page", "&lt;b&gt;")
	assertFileHas(t, "page", "producers-0 unavailable, from 0.0s to 2.0s")
}

func TestStallIsReportedWithItsOutage(t *testing.T) {
	t.Chdir(t.TempDir())
	h, r := clitest.New(), newResult("test")
	r.Workloads = []string{workload.Producers, workload.Transactions}
	r.addRecording(workload.Recording{
		Duration: time.Minute, Doubts: []string{"a doubt"},
		Stalls: []workload.Stall{{Workload: workload.Transactions, Message: "no commit"}},
		Outages: map[string][]workload.Outage{
			workload.Transactions: {{From: 30 * time.Second, To: time.Minute}, {From: 20 * time.Second, To: 40 * time.Second}},
		},
	})
	v := &invocation{p: &h.Program, pageFile: "page", junitFile: "junit"}
	if code := v.report(r); code != cli.ExitViolation {
		t.Errorf("exit code: got %d, want %d", code, cli.ExitViolation)
	}
	for _, want := range []string{
		"the cluster has stalled", "transactions has stalled: no commit", "unavailable for transactions: 1 time, for up to 40.0s",
	} {
		if !strings.Contains(h.Out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, h.Out.String())
		}
	}
	assertFileHas(t, "junit", `<failure message="transactions has stalled`)
	assertFileHas(t, "page", "transactions unavailable, from 20.0s to 60.0s")
}

func TestPassNamesWhatItHasNotReached(t *testing.T) {
	r := newResult("test")
	r.Omitted = map[string]string{workload.ShareGroups: "denied"}
	r.addRecording(workload.Recording{Unreached: map[string]string{"b": "why", "a": "why", workload.ShareGroups: "why"}})
	if want := "not reached: a, b (why)\n"; r.Verdict != holds || !strings.Contains(r.Details(), want) {
		t.Errorf("got %s, want a pass with %q:\n%s", r.Verdict, want, r.Details())
	}
}

func TestStallUnderAnUnhealedFaultIsInconclusive(t *testing.T) {
	r := newResult("test")
	r.isUnhealed = true
	r.addRecording(workload.Recording{Stalls: []workload.Stall{{Workload: workload.Producers, Message: "no write"}}})
	if r.Verdict != inconclusive {
		t.Errorf("verdict: got %s, want %s", r.Verdict, inconclusive)
	}
}

func TestVerdictOfAFindingWithoutCause(t *testing.T) {
	for anomaly, want := range map[linearizability.Anomaly]string{
		linearizability.LinearizabilityUnknown: inconclusive, linearizability.LostWrite: violated,
	} {
		r := newResult("test")
		r.LeaderChanges, r.setup.LeaderAcks = 1, true // which transactions do not use
		report := &linearizability.Report{Findings: []linearizability.Finding{{Anomaly: anomaly, Where: "transactions-0"}}}
		r.addFindings(&linearizability.History{}, report)
		if r.Verdict != want || r.Cause != "" {
			t.Errorf("%v: got %s with the cause %q, want %s", anomaly, r.Verdict, r.Cause, want)
		}
	}
}

func TestStalls(t *testing.T) {
	const end = 100
	for name, c := range map[string]struct{ sends, want []span }{
		"idle":             {[]span{{0, 0.1}, {9, 9.1}}, nil},
		"slow":             {[]span{{1, 5}, {2, 5.1}}, []span{{1, 5}}},
		"another succeeds": {[]span{{1, 9}, {1.2, 1.5}}, []span{{1.5, 9}}},
		"failed":           {[]span{{1, end}, {4, 4.5}, {50, 50.1}}, []span{{1, 4.5}}},
		"no recovery":      {[]span{{0, 0.1}, {7, end}, {8, end}}, []span{{7, end}}},
	} {
		if got := stalls(c.sends, end); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestHintNeedsAnObservedCause(t *testing.T) {
	for name, c := range map[string]struct {
		options  workload.Options
		where    string
		observed workload.Counts
	}{
		"acks=1":                  {workload.Options{LeaderAcks: true}, "producers-0", workload.Counts{LeaderChanges: 1}},
		"replication factor of 1": {workload.Options{ReplicationFactor: 1}, "producers-0", workload.Counts{FailedDials: 1}},
		"KIP-890":                 {workload.Options{LegacyTransactions: true}, "transactions-0", workload.Counts{RetriedEnds: 1}},
	} {
		r, loss := newResult("test"), &linearizability.Finding{Anomaly: linearizability.LostWrite, Where: c.where}
		r.setup.Options = c.options
		before := r.explain(loss)
		r.Counts = c.observed
		if after := r.explain(loss); before != "" || !strings.Contains(after, name) {
			t.Errorf("%s: got the hint %q without a failure, and %q with one", name, before, after)
		}
	}
}

func TestVerdictOfWhatTheRecorderFinds(t *testing.T) {
	for want, recording := range map[string]workload.Recording{
		violated:     {Violations: []workload.Violation{{Kind: "two-owners"}}, Stalls: []workload.Stall{{}}},
		inconclusive: {HasExpired: true, Stalls: []workload.Stall{{}}},
	} {
		r := newResult("test")
		r.addRecording(recording)
		if r.Verdict != want {
			t.Errorf("verdict: got %s, want %s", r.Verdict, want)
		}
	}
}

func TestPassWarnsOfUnnoticedFaultsAndReplacesAFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	for path, text := range map[string]string{"history": "barnabas-history 1\n", "junit": "<failure>"} {
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	h, r := clitest.New(), newResult("test")
	r.Timeline = []fault{{}}
	err := r.check("history")
	v := &invocation{p: &h.Program, flags: &pflag.FlagSet{}, pageFile: noFile, junitFile: "junit"}
	if code := v.report(r); err != nil || code != cli.ExitOK || !strings.Contains(h.Out.String(), "warning: no --fault has") {
		t.Errorf("got exit code %d and error %v, want a pass with a warning:\n%s", code, err, h.Out.String())
	}
	assertFileHas(t, "junit", `failures="0"`)
}
