package sim

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/linearizability"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// withScenario returns options that run play on brokers 2, 3 and 4, which replicate topic "t" and
// have committed one record.
func withScenario(e Extensions, play func(r *scenario.Run)) Options {
	e.Scenarios = []scenario.Scenario{{
		Name:  "own",
		Setup: func(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 4, Voters: 1, Apart: true} },
		Play: func(r *scenario.Run) {
			r.MakeTopicOn("t", [][]int32{{2, 3, 4}})
			r.Write("t", 0, r.Values("a", "b", "c"))
			r.Calm()
			play(r)
		},
	}}
	o := Options{Seed: 1, Virtual: time.Second, Scenario: "own", Extensions: e}
	if len(e.Variants) > 0 {
		o.Variant = e.Variants[0].Name
	}
	return o
}

func withVariant(v Variant, play func(r *scenario.Run)) Options {
	v.Name = "mine"
	return withScenario(Extensions{Variants: []Variant{v}}, play)
}

func killLeader(r *scenario.Run) {
	r.Kill(2)
	r.Settle()
}

func wantFirstViolation(t *testing.T, r Result, invariant string, class Class, detail string) {
	t.Helper()
	if len(r.Violations) == 0 {
		t.Fatalf("no violation, want %s: %s", invariant, detail)
	}
	if v := r.Violations[0]; v.Invariant != invariant || v.Class != class || !strings.Contains(v.Detail, detail) {
		t.Errorf("got %s (%s): %s\nwant %s (%s): %s", v.Invariant, v.Class, v.Detail, invariant, class, detail)
	}
}

func TestPassiveExtensionsKeepTheDigest(t *testing.T) {
	sample.Skip(t)
	o := Options{Seed: 2, Virtual: 5 * time.Second, Profile: "replicas", Clients: 2}
	want := mustBeClean(t, o)
	calls := map[string]int{}
	o.Variant, o.Measure, o.Extensions = "same", true, Extensions{
		Variants: []Variant{{
			Name:   "same",
			Elect:  func(e Election) int32 { calls["Elect"]++; return e.Standard },
			InSync: func(f Follower) bool { calls["InSync"]++; clear(f.ISR); return f.Standard },
			Place:  func(p Placement) [][]int32 { calls["Place"]++; clear(p.Brokers); return p.Standard },
			Commit: func(c Commit) int64 { calls["Commit"]++; clear(c.ISR); return c.Standard },
		}},
		Invariants: []Invariant{{
			Name:    "True",
			Step:    func(_, _ PartitionState) error { calls["Step"]++; return nil },
			History: func(*linearizability.History) error { calls["History"]++; return nil },
		}},
	}
	got := mustBeClean(t, o)
	if got.Digest != want.Digest || len(calls) != 6 {
		t.Errorf("digest: got %016x, want %016x; calls: %v", got.Digest, want.Digest, calls)
	}
	if m := got.Measurements; m == nil || m.BytesSent == 0 || m.BytesSent >= got.Cost.Sent || want.Measurements != nil {
		t.Errorf("measurements: got %+v with Measure, %+v without", m, want.Measurements)
	}
}

func TestVariantElects(t *testing.T) {
	last := Variant{Elect: func(e Election) int32 { return e.Candidates[len(e.Candidates)-1].Broker }}
	wantDecisions(t, withVariant(last, func(r *scenario.Run) {
		killLeader(r)
		scenario.Same(r, "leader", r.Leader("t", 0), 4)
		scenario.Same(r, "ISR", r.Partition("t", 0).ISR, []int32{3, 4})
	}), "elects broker 4 for t-0 instead of broker 3; ISR [3 4]")
	// Broker 4 is kept out of the ISR, so its election is unclean.
	last.GivesUp = StandardProtocolInvariants()
	last.ISRCheckInterval, last.InSync = 50*time.Millisecond, func(f Follower) bool { return f.Broker != 4 || f.LeaderEnd < 4 }
	mustBeClean(t, withVariant(last, func(r *scenario.Run) {
		r.Write("t", 0, r.Values("d"))
		r.Sleep(200 * time.Millisecond)
		scenario.Same(r, "ISR", r.Partition("t", 0).ISR, []int32{2, 3})
		r.Sleep(time.Second)
		scenario.Same(r, "ISR after more fetches", r.Partition("t", 0).ISR, []int32{2, 3})
		killLeader(r)
		scenario.Same(r, "leader", r.Leader("t", 0), 4)
	}))
}

func TestBadExtensionsAreNamed(t *testing.T) {
	badSetup := func(setup func(*scenario.Draws) scenario.Setup) Options {
		o := withScenario(Extensions{}, killLeader)
		o.Extensions.Scenarios[0].Setup = setup
		return o
	}
	for want, o := range map[string]Options{
		"variant mine: Elect returned broker 1, which is not a candidate": withVariant(Variant{Elect: func(Election) int32 { return 1 }}, killLeader),
		"variant mine: Elect returned broker 2, which is not a candidate": withVariant(Variant{Elect: func(e Election) int32 { return e.Previous }}, killLeader),
		"variant mine: Commit returned offset 99, which is past":          withVariant(Variant{Commit: func(Commit) int64 { return 99 }}, killLeader),
		"variant mine: Commit returned offset 2, which is not one of":     withVariant(Variant{Commit: func(c Commit) int64 { return c.Standard - 1 }}, killLeader),
		"variant mine: InSync panicked: planted":                          withVariant(Variant{InSync: func(Follower) bool { panic("planted") }}, func(r *scenario.Run) { r.Sleep(2 * time.Second) }),
		"invariant Own: Step panicked: planted": withScenario(Extensions{
			Invariants: []Invariant{{Name: "Own", Step: func(_, _ PartitionState) error { panic("planted") }}},
		}, killLeader),
		"scenario own: Setup panicked: planted":           badSetup(func(*scenario.Draws) scenario.Setup { panic("planted") }),
		"scenario own: Setup returned an invalid cluster": badSetup(func(*scenario.Draws) scenario.Setup { return scenario.Setup{} }),
		"scenario own: Setup returned invalid configs":    badSetup(func(*scenario.Draws) scenario.Setup { return scenario.Setup{Brokers: 1}.With("durability", "no") }),
		`workload Own: Run panicked: the workload has not created partition 0 of topic "topic-0"`: withWorkload(func(c *Client) error {
			_, err := c.Produce("topic-0", 0, "x")
			return err
		}),
		`workload Own: Run panicked: CreateTopic: "topic-0" is a topic of`: withWorkload(func(c *Client) error {
			c.CreateTopic("topic-0", 1)
			return nil
		}),
	} {
		o.OnlyInvariant = "LostWrite"
		wantFirstViolation(t, Run(o), BadExtension, Harness, want)
	}
}

func TestOwnInvariant(t *testing.T) {
	o := withScenario(Extensions{Invariants: []Invariant{{Name: "SameLeader", Doc: "Leaders stay.", Step: func(before, after PartitionState) error {
		if before.Leader != after.Leader {
			return fmt.Errorf("from %d to %d; committed %d, open %t", before.Leader, after.Leader, after.Committed, after.Replicas[0].Open)
		}
		return nil
	}}}}, killLeader)
	o.Page = true
	r := Run(o)
	wantFirstViolation(t, r, "SameLeader", Safety, "from 2 to 3; committed 3, open false")
	if r.Page.Promised != "Leaders stay." {
		t.Errorf("guarantee on the page: got %q", r.Page.Promised)
	}
	o.Extensions.Invariants = []Invariant{{Name: "Past", History: func(*linearizability.History) error { return errors.New("planted") }}}
	wantFirstViolation(t, Run(o), "Past", Safety, "planted")
}

func withWorkload(run func(c *Client) error) Options {
	return Options{Seed: 1, Virtual: time.Second, Profile: "speed", Extensions: Extensions{Workloads: []Workload{{Name: "Own", Run: run}}}}
}

func TestOwnWorkload(t *testing.T) {
	o := withWorkload(func(c *Client) error {
		c.CreateTopic("own", 1)
		for c.Running() {
			if _, err := c.Produce("own", 0, "a", "b"); err != nil {
				return err
			}
			c.Sleep(600 * time.Millisecond)
		}
		c.AwaitRecovery()
		records, end, err := c.Fetch("own", 0, 3)
		return fmt.Errorf("read %d up to %d, first %s, error %v", len(records), end, records[0].Value, err)
	})
	o.Twice = true
	if r := Run(o); len(r.Violations) > 1 {
		t.Errorf("violations: %v", r.Violations)
	} else {
		wantFirstViolation(t, r, "Own", Safety, "read 1 up to 4, first b, error <nil>")
	}
	hanging := withWorkload(func(c *Client) error { c.Sleep(time.Hour); return nil })
	wantFirstViolation(t, Run(hanging), "Liveness", Progress, "workload Own has not returned")
}

func TestMeasuredRunOutlastsAViolation(t *testing.T) {
	o := withWorkload(func(*Client) error { return errors.New("planted") })
	stopped := Run(o)
	o.Measure = true
	if r := Run(o); stopped.Virtual >= o.Virtual || r.Virtual != o.Virtual || r.Measurements == nil || r.Measurements.Batches == 0 {
		t.Errorf("stopped at %v without Measure, and at %v with %+v", stopped.Virtual, r.Virtual, r.Measurements)
	}
}

func TestPlansNameTheirExtensions(t *testing.T) {
	o := withWorkload(func(*Client) error { return nil })
	o.Profile, o.Virtual, o.Variant = "swarm", 10*time.Second, "mine"
	o.Extensions.Variants = []Variant{{Name: "mine"}}
	o.Extensions.Invariants = []Invariant{{Name: "True", Step: func(_, _ PartitionState) error { return nil }}}
	p, err := plan.Parse(Generate(o).String())
	if err != nil || o.Extensions.Check(p) != nil || len(p.Scenarios) > 0 {
		t.Fatalf("error %v, plan:\n%v", err, p)
	}
	for _, want := range []string{`variant "mine"`, `workload "Own"`, `invariant "True"`} {
		if err := Check(p); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Check: got %v, want %s", err, want)
		}
		wantFirstViolation(t, RunPlan(p, Options{}), BadOptions, Harness, want)
	}
	o.Variant = StandardVariant
	wantFirstViolation(t, RunPlan(p, o), BadOptions, Harness, `Options.Variant is "standard", but the plan has "mine"`)
	if p.Variant = StandardVariant; p.String() != Generate(o).String() {
		t.Error("the plans of two variants differ in more than the name")
	}
}

func TestInvalidOptionsAreNamed(t *testing.T) {
	for want, o := range map[string]Options{
		"Options.Brokers is -1":    {Brokers: -1},
		"Options.Clients is 1001":  {Clients: 1001},
		"Options.Profile":          {Profile: "x"},
		"Options.Scenario":         {Scenario: "x"},
		"Options.OnlyInvariant":    {OnlyInvariant: "x"},
		`Options.Plant is "x"`:     {Nondeterminism: "x"},
		`Options.Weakness is "x"`:  {Weakness: "x"},
		"Options.Set":              {Set: []plan.Setting{{Name: "node.id", Value: "1"}}},
		"Options.Variant is \"x\"": {Variant: "x"},

		"which variant a gives up":                          {Variant: "a", OnlyInvariant: "AckedOnDisk", Extensions: Extensions{Variants: []Variant{{Name: "a", GivesUp: []string{"AckedOnDisk"}}}}},
		`"Acked", which is not an invariant`:                {Extensions: Extensions{Variants: []Variant{{Name: "a", GivesUp: []string{"Acked"}}}}},
		"the parameter n has type int64":                    {Extensions: Extensions{Variants: []Variant{{Name: "a", Params: map[string]any{"n": int64(1)}}}}},
		`Variants[0] ("a b"): Name must`:                    {Extensions: Extensions{Variants: []Variant{{Name: "a b"}}}},
		`Variants[1] ("a"): the name is used twice`:         {Extensions: Extensions{Variants: []Variant{{Name: "a"}, {Name: "a"}}}},
		`Variants[0] ("standard"): the name is built in`:    {Extensions: Extensions{Variants: []Variant{{Name: "standard"}}}},
		`Variants[0] ("a"): ISRCheckInterval is 1ns`:        {Extensions: Extensions{Variants: []Variant{{Name: "a", ISRCheckInterval: 1}}}},
		`Workloads[0] ("a"): Run must be set`:               {Extensions: Extensions{Workloads: []Workload{{Name: "a"}}}},
		`Scenarios[0] ("a"): Setup and Play`:                {Extensions: Extensions{Scenarios: []scenario.Scenario{{Name: "a"}}}},
		`Invariants[0] ("a"): Step or History`:              {Extensions: Extensions{Invariants: []Invariant{{Name: "a"}}}},
		`Invariants[0] ("LostWrite"): the name is built in`: {Extensions: Extensions{Invariants: []Invariant{{Name: "LostWrite"}}}},
	} {
		o.Virtual = time.Second
		wantFirstViolation(t, Run(o), BadOptions, Harness, want)
	}
}
