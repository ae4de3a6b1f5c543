package sim

import (
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// Recording events for the failure page does not affect the run.
func TestAPageChangesNothing(t *testing.T) {
	sample.Skip(t)
	for _, o := range []Options{
		{Seed: 11, Virtual: 2 * time.Second, Profile: "replicas"},
		{Seed: 12, Virtual: 2 * time.Second, Profile: "cluster"},
		{Seed: 13, Virtual: 2 * time.Second, Profile: "healthy-disks", Brokers: 1},
	} {
		plain := Run(o)
		o.Page = true
		if told := Run(o); told.Digest != plain.Digest || told.Events != plain.Events {
			t.Errorf("seed %d: digest %016x after %d events without a page, %016x after %d with one", o.Seed, plain.Digest, plain.Events, told.Digest, told.Events)
		}
	}
}

// oversizedBatchPlan causes a violation: its producer sends a batch larger than message.max.bytes.
const oversizedBatchPlan = `barnabas plan 1
seed 1
virtual 133ms
set message.max.bytes 100
disk ordered call 4us read 60us sync 150us bytes-per-us 800 jitter 60 slow-in 200 slow-factor 12 capacity 0
topic orders
fault 2 at 1ms limp broker 1 for 10ms factor 2
client 3 fetch-version 4
 producer 0 topic orders acks 1 version 9
   send 1 64ms 1x1
   send 2 70ms 9x9
`

func TestPageDescribesWhatHappened(t *testing.T) {
	p, err := plan.Parse(oversizedBatchPlan)
	if err != nil {
		t.Fatal(err)
	}
	told := RunPlan(p, Options{Page: true, UntilViolation: true}).Page
	if told == nil {
		t.Fatal("no failure page")
	}
	var text strings.Builder
	for _, e := range told.Events {
		text.WriteString(e.Mark.String() + " " + e.Who + " " + e.Text + "\n")
	}
	at := 0
	for _, want := range []string{ // in this order
		"fault disk 1 is 2 times slower for 10ms\n",
		"sent producer 0 sends record 0.0 to orders-0\n",
		"written broker 1 appends offset 0 to orders-0 in epoch 0\n",
		"sent client 3 sends Produce to broker 1 and gets a response after ",
		"written broker 1 starts a write on disk 1: offset 0 of orders-0 (journal commit ",
		"other disk 1 completes a write: offset 0 of orders-0 (journal commit ",
		"synced disk 1 has synced offset 0 of orders-0\n",
		"answered producer 0 gets an acknowledgment for record 0.0 at offset 0 of orders-0\n",
		"sent producer 0 sends records 0.1 to 0.9 to orders-0 (outcome unknown)\n",
		"broken  produce to orders-0: MESSAGE_TOO_LARGE",
	} {
		found := strings.Index(text.String()[at:], want)
		if found < 0 {
			t.Fatalf("missing or out of order: %s\n%s", want, text.String())
		}
		at += found
	}
}

// A scenario's partition is announced with a duration of hours, so the page must also show its end.
func TestPageShowsTheEndOfAScenariosPartition(t *testing.T) {
	o := withScenario(Extensions{}, func(r *scenario.Run) {
		r.Cut(3, 2)
		r.Sleep(time.Millisecond)
		r.Mend()
		r.Mend() // nothing is left to end
		r.Violate("LostWrite", "planted")
	})
	o.Page = true
	ends := 0
	for _, e := range Run(o).Page.Events {
		if e.Proof && e.Text == partitionsEndText {
			ends++
		}
	}
	if ends != 1 {
		t.Errorf("ends of the partition in the evidence: got %d, want 1", ends)
	}
}
