package chaos

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

var inputPartition = topicPartition{topic: "in"}

// oneInput returns a snapshot of one input, with outputs of the form TOPIC=VALUE.
func oneInput(outputs string) *snapshot {
	found := newSnapshot()
	found.addInput("a", &kgo.Record{}, position{topicPartition: inputPartition})
	for word := range strings.FieldsSeq(outputs) {
		topic, value, _ := strings.Cut(word, "=")
		found.addOutput("a", &kgo.Record{Value: []byte(value)}, position{topicPartition: topicPartition{topic: topic}})
	}
	return found
}

func caughtUp() *progress { return &progress{committed: map[topicPartition]int64{inputPartition: 1}} }

func TestOutputsAreComparedToTheBaseline(t *testing.T) {
	for _, row := range []struct {
		baseline, outputs        string
		atLeastOnce, exactlyOnce delivery.Kind
	}{
		{"", "", "", ""},
		{"", "x=1", "", delivery.Unexpected},
		{"x=1", "", delivery.Lost, delivery.Lost},
		{"x=1", "dead=1", "", ""},
		{"x=1 x=2", "x=3 x=4", "", ""},
		{"x=1 x=2", "x=3", delivery.Lost, delivery.Lost},
		{"x=1 x=2", "x=1 x=1", delivery.Lost, delivery.Lost},
		{"x=1 x=2", "x=1 x=2 x=1", "", delivery.Duplicated},
		{"x=1 y=1", "y=2 y=3", delivery.Lost, delivery.Lost},
		{"x=1 x=2", "dead=1", "", ""},
	} {
		wants := map[delivery.Expectation]delivery.Kind{delivery.AtLeastOnce: row.atLeastOnce, delivery.ExactlyOnce: row.exactlyOnce}
		for expected, want := range wants {
			c := check{expected: []delivery.Expectation{expected}, baseline: oneInput(row.baseline), trustsBaseline: true}
			if got, _ := c.compare(oneInput(row.outputs).entries[0]); got != want {
				t.Errorf("%s, baseline %q, outputs %q: got %q, want %q", expected, row.baseline, row.outputs, got, want)
			}
		}
	}
}

func TestUncertaintyAffectsOnlyTheVerdictsThatItCouldChange(t *testing.T) {
	c := check{expected: []delivery.Expectation{delivery.ExactlyOnce}}
	for name, row := range map[string]struct {
		apply func(*snapshot, *progress)
		want  [3]verdict // by the number of outputs
	}{
		"none":             {func(*snapshot, *progress) {}, [3]verdict{violated, holds, violated}},
		"removed outputs":  {func(s *snapshot, _ *progress) { s.output.removal = "x" }, [3]verdict{inconclusive, inconclusive, violated}},
		"removed inputs":   {func(s *snapshot, _ *progress) { s.input.removal = "x" }, [3]verdict{violated, holds, inconclusive}},
		"open transaction": {func(s *snapshot, _ *progress) { s.output.openTransaction = "x" }, [3]verdict{inconclusive, inconclusive, violated}},
		"backlog":          {func(_ *snapshot, p *progress) { p.backlog = "x" }, [3]verdict{inconclusive, inconclusive, violated}},
		"unrelated lag":    {func(_ *snapshot, p *progress) { p.unknown = "x" }, [3]verdict{inconclusive, holds, violated}},
		"no offsets":       {func(_ *snapshot, p *progress) { clear(p.committed) }, [3]verdict{inconclusive, holds, violated}},
	} {
		for outputs, want := range row.want {
			found, p := oneInput(strings.Repeat("x=1 ", outputs)), caughtUp()
			row.apply(found, p)
			if got := c.evaluate(found, p).Verdict; got != want {
				t.Errorf("%s, %d outputs: got %s, want %s", name, outputs, got, want)
			}
		}
	}
}

func TestALossWaitsForRestartsAndForTheDelayOfTheBaseline(t *testing.T) {
	r := &seedRun{experiment: &experiment{baselineDelay: time.Minute, maxDelay: time.Second}}
	r.expected = []delivery.Expectation{delivery.AtLeastOnce}
	r.result = r.evaluate(oneInput(""), caughtUp())
	for _, row := range []struct {
		quiet             time.Duration
		isConnected, want bool
	}{{time.Hour, true, true}, {time.Hour, false, false}, {time.Minute, true, false}} {
		if got := r.hasFinished(caughtUp(), activity{missing: 1, isConnected: row.isConnected}, row.quiet); got != row.want {
			t.Errorf("%+v: got %t", row, got)
		}
	}
}

func TestAPassListsItsFaultsAndWindows(t *testing.T) {
	r := &seedRun{
		experiment: &experiment{allStruck: []fault{failedSend}},
		injected:   map[string]int{"Pause": 1, "Instance.Kill": 1, "Fetch lose=response times=1": 1, "Fetch lose=response times=5": 2},
		windows:    countWindows([]clustertest.Fault{{Action: "Kill", After: "Produce"}, {Action: "Pause", Broker: 1}}),
	}
	const want = "  brokers: Pause (1)\n  instances: Kill after Produce (1)\n  requests: Fetch (3)\n  not tried: aborts"
	if got := r.describeTried(); !strings.HasPrefix(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestAnUnconfirmedInputMayHaveOneOutputOrNone(t *testing.T) {
	c := check{expected: []delivery.Expectation{delivery.ExactlyOnce}}
	for outputs, want := range []delivery.Kind{"", "", delivery.Duplicated} {
		if got, _ := c.compare(&entry{unconfirmed: 1, outputs: make([]output, outputs)}); got != want {
			t.Errorf("%d outputs: got %q, want %q", outputs, got, want)
		}
	}
}

func TestWithoutOffsetsALossNeedsAnOutputOfTheLastInput(t *testing.T) {
	c := check{expected: []delivery.Expectation{delivery.AtLeastOnce}}
	for outputs, want := range map[string]verdict{"abc": holds, "bc": violated, "ab": inconclusive, "b": inconclusive} {
		found := newSnapshot()
		for n, id := range "abc" {
			found.addInput(string(id), &kgo.Record{}, position{inputPartition, int64(n)})
		}
		for _, id := range outputs {
			found.addOutput(string(id), &kgo.Record{}, position{})
		}
		if got := c.evaluate(found, &progress{}).Verdict; got != want {
			t.Errorf("outputs %q: got %s, want %s", outputs, got, want)
		}
	}
}

func TestATopicThatIsWrittenOnlyUnderFaultsRulesOutALoss(t *testing.T) {
	e := &experiment{topics: []string{"declared"}}
	(&seedRun{experiment: e, runPlan: runPlan{isBaseline: true}}).noteTopic(caughtUp(), kadm.ListedOffset{Topic: "changelog", Offset: 1})
	for topic, want := range map[string]bool{"declared": false, "changelog": false, "dead": true} {
		p := caughtUp()
		(&seedRun{experiment: e}).noteTopic(p, kadm.ListedOffset{Topic: topic, Offset: 1})
		if (p.unknown != "") != want {
			t.Errorf("topic %s: got the doubt %q", topic, p.unknown)
		}
	}
}

func TestDuplicatesInTheBaselineAreNoFanOut(t *testing.T) {
	c := check{baseline: oneInput("x=1 x=1 x=2 x=2")}
	dropCopies(c.baseline)
	for outputs, want := range map[string]delivery.Kind{"x=1 x=2": "", "x=1": delivery.Lost} {
		if got, _ := c.compare(oneInput(outputs).entries[0]); got != want {
			t.Errorf("outputs %q: got %q, want %q", outputs, got, want)
		}
	}
}

func TestAGroupOfTheBaselineIsAwaitedUnlessAnotherReadsItsTopic(t *testing.T) {
	w := groupWatcher{commits: map[subscription]bool{{"retrier", "retry"}: true, {"renamed", "retry"}: false}}
	for group, wantAbsent := range map[string]bool{"retrier": false, "renamed": false, "billing": true} {
		if got := w.findAbsentGroup([]kadm.ListedGroup{{Group: group}}); (got != "") != wantAbsent {
			t.Errorf("only group %s exists: got %q", group, got)
		}
	}
}
