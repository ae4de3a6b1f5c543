package viewer

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/fuzz/sample"
	_ "barnabas/fuzz/seeded"
	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

const (
	oneBroker = "barnabas plan 1\nseed 1\nvirtual 3s\ntopic orders\ndisk ordered\n"
	moreNodes = "disk ordered\ndisk ordered\ndisk ordered\nvoters 1 apart\nset default.replication.factor 3\n"
	producer  = "client 1 fetch-version 13\n producer 0 topic orders idempotent acks -1 version 9\n  repeat 20 every 100ms send 1 500ms 2x10\n"
)

func requireError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want %q", err, want)
	}
}

func mustOpen(t *testing.T, v *Viewer, text string, faults ...addedFault) *run {
	t.Helper()
	r, err := v.open(source{Plan: text, Faults: faults})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func fault(kind string, node, peer int32) addedFault {
	return addedFault{Kind: kind, Node: node, Peer: peer, At: 1550 * time.Millisecond, For: time.Second}
}

func TestABranchHasItsFaultAndReplays(t *testing.T) {
	var v Viewer
	for want, f := range sample.EveryKey(t, 6, map[string]addedFault{
		"broker 2 is down":                              fault("crash", 2, 0),
		"broker 3 has lost power":                       fault("power", 3, 0),
		"broker 4 has a slow disk":                      fault("slow", 4, 0),
		"broker 2 and broker 3 cannot reach each other": fault("cut", 3, 2),
		"broker 3 and broker 4 cannot reach each other": fault("cut", 3, 4),
		"broker 2 and clients cannot reach each other":  fault("cut", 2, allClients),
	}) {
		r := mustOpen(t, &v, oneBroker+moreNodes+producer, f)
		active := r.timeline.At(r.Faults[0].At).Faults
		if len(active) != 1 || active[0].Text != want || r.Faults[0].Reason != "" || len(r.Notes) > 0 {
			t.Errorf("%+v: got %+v, %+v and the notes %q, want only: %s", f, active, r.Faults, r.Notes, want)
		}
		if left := r.timeline.At(r.Faults[0].At + f.For).Faults; len(left) > 0 {
			t.Errorf("%+v: got %+v after its end", f, left)
		}
		downloaded, err := plan.Parse(r.Plan)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%016x", sim.RunPlan(downloaded, sim.Options{}).Digest); got != r.Digest {
			t.Errorf("%+v: digest of the downloaded plan: got %s, want %s", f, got, r.Digest)
		}
	}
}

func TestUnappliedFaultReportsWhy(t *testing.T) {
	var v Viewer
	later := func(f addedFault, by time.Duration) addedFault {
		f.At += by
		return f
	}
	r := mustOpen(t, &v, oneBroker+moreNodes+"set durability replicated\nset min.insync.replicas 2\n"+producer,
		fault("power", 2, 0), later(fault("power", 3, 0), 2*maxFaultDelay), later(fault("crash", 2, 0), 4*maxFaultDelay))
	for i, want := range []string{"", "the fault budget vetoes", "broker 2 is already down"} {
		if got := r.Faults[i].Reason; !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("fault %d: got %q, want %q", i, got, want)
		}
	}
	for want, faults := range map[string][]addedFault{
		"faults end at 3s":      {later(fault("crash", 1, 0), time.Minute)},
		"node 2 does not exist": {fault("crash", 2, 0)},
		"no such link":          {fault("cut", 1, 1)},
		"want crash, power":     {fault("melt", 1, 0)},
		"its duration is 0s":    {{Kind: "crash", Node: 1}},
		"a branch may have 16":  make([]addedFault, maxAddedFaults+1),
	} {
		_, err := v.open(source{Plan: oneBroker + producer, Faults: faults})
		requireError(t, err, want)
	}
	_, err := v.open(source{Plan: oneBroker + "scenario records-flush 1\n", Faults: []addedFault{fault("crash", 1, 0)}})
	requireError(t, err, "a scenario injects its own faults")
}

func TestThePagesPlansHaveLimits(t *testing.T) {
	numbered := func(format string, n int) (lines string) {
		for i := range n {
			lines += fmt.Sprintf(format, i+1)
		}
		return lines
	}
	for want, text := range map[string]string{
		"bytes: got":            oneBroker + strings.Repeat("#", maxPlanBytes),
		"virtual seconds":       strings.Replace(oneBroker, "3s", "61s", 1),
		"nodes":                 oneBroker + strings.Repeat("disk ordered\n", maxNodes),
		"clients":               oneBroker + numbered("client %d fetch-version 13\n", maxClients+1),
		"topics":                oneBroker + numbered("topic t%d\n", maxTopics),
		"faults":                oneBroker + "repeat 101 every 1ms fault 1 at 1s lead\n",
		"scenarios":             oneBroker + "repeat 2 scenario records-flush 1\n",
		"disasters: got":        oneBroker + "repeat 5 disaster 1\n",
		"rounds: got":           oneBroker + numbered("round %d broker 0 paused\n", maxRounds+1),
		"operations":            oneBroker + strings.Replace(producer, "repeat 20", "repeat 5001", 1),
		"bytes of records":      oneBroker + strings.Replace(producer, "2x10", "2x500000", 1),
		"num.partitions: got":   oneBroker + "set num.partitions 51\n",
		"segment.bytes: got":    oneBroker + "set journal.segment.bytes 1073741824\n",
		"may have 50 captions":  oneBroker + strings.Repeat("# When: x\n", maxCaptions+1),
		"patterns of 200 bytes": oneBroker + "# When: " + strings.Repeat("x", maxPatternBytes+1),
		"line 6: error parsing": oneBroker + "# When: (\n",
		"does not exist":        oneBroker + "mutant no-such-bug\n",
	} {
		_, err := new(Viewer).open(source{Plan: text})
		requireError(t, err, want)
	}
}

func TestACaptionMayBeIndentedWithATab(t *testing.T) {
	l, err := parseLesson("# When: x\n#\tone\n# \ttwo\n# a comment\n")
	if err != nil || l.cues[0].text != "one two" {
		t.Errorf("got %+v and error %v, want the caption \"one two\"", l, err)
	}
}

func TestAVariantIsComparedFromItsFirstDifference(t *testing.T) {
	v := Viewer{Options: sim.Options{Extensions: sim.Extensions{Variants: []sim.Variant{{
		Name: "last", Elect: func(e sim.Election) int32 {
			if e.Standard == 3 {
				return 4
			}
			return e.Standard
		},
	}}}}}
	r := mustOpen(t, &v, oneBroker+moreNodes+"variant last\nfault 1 at 1s stop broker 2 down 1s\n"+producer)
	d := r.Comparison.Difference
	if d == nil || d.At < time.Second {
		t.Fatalf("got the difference %+v, want one after the fault", d)
	}
	before, after := momentAt(r, caption{At: d.At - 1}), momentAt(r, caption{At: d.At + 100*time.Millisecond})
	if before.Baseline != nil || after.Leader != 4 || after.baseline().Leader != 3 {
		t.Errorf("got the leaders %d and %d, want 4 and 3; the baseline before: %v", after.Leader, after.baseline().Leader, before.Baseline)
	}
}

func TestAFailingScenarioOpensAtItsViolation(t *testing.T) {
	v := Viewer{Options: sim.Options{Extensions: sim.Extensions{Invariants: []sim.Invariant{{
		Name: "NoDeletion", Step: func(_, after sim.PartitionState) error {
			if after.Topic == "bereft" && after.Replicas[0].LogStart > 0 {
				return fmt.Errorf("the log start offset has advanced")
			}
			return nil
		},
	}}}}}
	r := mustOpen(t, &v, oneBroker+producer+"scenario tiered-lost-store 1\n")
	if r.Scenario != "tiered-lost-store" || r.Start.Show != "bereft-0" || r.Start.At != r.Violation.At || r.Start.Record != nil {
		t.Fatalf("got %+v of the scenario %q for %+v", r.Start, r.Scenario, r.Violation)
	}
	m := momentAt(r, caption{At: r.Start.At, Record: r.recordAt("bereft-0", 0)})
	if m.stages("evicted") == 0 || m.events("TopicRecord") == 0 || m.events("the object store loses") == 0 {
		t.Errorf("got the life %+v, want an eviction, and events of the metadata log and the object store", m.Life)
	}
}

func TestEveryQueryHasAFrameAndStepsAreReversible(t *testing.T) {
	sample.Checks(t, 15)
	var v Viewer
	r := mustOpen(t, &v, oneBroker+"fault 1 at 1s power broker 1 down 1s\n"+producer)
	rapid.Check(t, func(t *rapid.T) {
		q := rapid.Make[struct {
			Columns int64
			Around  *int64
			Record  *selection
		}]().Draw(t, "query")
		query := frameQuery{
			filter:  filter{Show: rapid.SampledFrom(append([]string{"", "x"}, r.Choices...)).Draw(t, "show")},
			At:      time.Duration(rapid.IntRange(-100, 9000).Draw(t, "ms")) * time.Millisecond,
			Columns: q.Columns, Around: q.Around, Record: q.Record,
		}
		message, _ := json.Marshal(request{&r.source, &query})
		if response := string(v.Respond(message)); !strings.HasPrefix(response, `{"data":`) {
			t.Fatal(response)
		}
		at, hasNext := r.frame(&query).Next["step"]
		if !hasNext {
			return
		}
		query.At = at
		f := r.frame(&query)
		query.At = f.Previous["step"]
		if got := r.frame(&query).Next["step"]; got != at || count(f.Events, func(e *inspect.Event) bool { return e.At == at }) == 0 {
			t.Fatalf("a step back and forth from %v leads to %v, or to no event", at, got)
		}
	})
}
