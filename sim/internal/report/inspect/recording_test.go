package inspect_test

import (
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim"
	"barnabas/sim/internal/report/inspect"
	"barnabas/sim/plan"
)

const cluster = `barnabas plan 1
seed 1
virtual 5s
set default.replication.factor 3
set broker.session.timeout.ms 1000
set broker.heartbeat.interval.ms 200
disk ordered
disk ordered
disk ordered
disk ordered
voters 1 apart
topic orders
`

const producer = `
client 1 fetch-version 13
 producer 0 topic orders acks 1 version 9
  repeat 40 every 100ms send 1 500ms 1x100
`

func parse(t *testing.T, text string) *plan.Plan {
	t.Helper()
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func record(p *plan.Plan) *inspect.Timeline {
	recording, _ := sim.Record(p, sim.Options{}, 0, math.MaxInt64)
	return inspect.TimelineOf(recording)
}

func find(t *testing.T, timeline *inspect.Timeline, text string) inspect.Event {
	t.Helper()
	i := slices.IndexFunc(timeline.Events, func(e inspect.Event) bool { return strings.Contains(e.Text, text) })
	if i < 0 {
		t.Fatalf("no event contains %q", text)
	}
	return timeline.Events[i]
}

func TestRecordingDoesNotChangeTheResult(t *testing.T) {
	seeds, virtual := uint64(1), 2*time.Second
	if os.Getenv("TEST_FULL") != "" {
		seeds, virtual = 3, 8*time.Second
	}
	for i, profile := range sample.Every(t, 7, []string{"single", "compaction", "groups", "transactions", "tiered", "corruption", "operator"}) {
		for seed := range seeds {
			p := sim.Generate(sim.Options{Seed: 10*seed + uint64(i), Profile: profile, Virtual: virtual, Clients: 2})
			want := sim.RunPlan(p, sim.Options{})
			recording, got := sim.Record(p, sim.Options{}, 0, math.MaxInt64)
			got.Wall = want.Wall
			for field, value := range reflect.ValueOf(got).Fields() {
				wanted := reflect.ValueOf(want).FieldByIndex(field.Index)
				if !reflect.DeepEqual(value.Interface(), wanted.Interface()) {
					t.Errorf("%s, seed %d: %s: got %v, want %v", profile, p.Seed, field.Name, value, wanted)
				}
			}
			if len(inspect.TimelineOf(recording).Batches) == 0 {
				t.Errorf("%s, seed %d: no batch was recorded", profile, p.Seed)
			}
		}
	}
}

func TestADeadBrokerShowsItsDisk(t *testing.T) {
	// With so slow a disk, the leader has records in memory that a power loss takes.
	timeline := record(parse(t, cluster+`fault 1 at 2s limp broker 2 for 1s factor 100000
fault 2 at 2500ms power broker 2 down 1s`+producer))
	at := find(t, timeline, "broker 2 loses power").At
	before, after := timeline.At(at-1), timeline.At(at)
	was, now := before.Partitions[0].Replicas[0], after.Partitions[0].Replicas[0]
	if before.Nodes[1].Status != "up" || after.Nodes[1].Status != "down" || after.Faults[0].Kind != "power" {
		t.Errorf("got %+v and then %+v with %+v, want a power loss", before.Nodes[1], after.Nodes[1], after.Faults)
	}
	if now.Role != "on-disk" || now.LogEnd < was.DurableEnd || now.LogEnd >= was.LogEnd || now.HighWatermark != -1 {
		t.Errorf("got %+v after %+v, want the synced records without the others", now, was)
	}
}

func TestADeposedLeaderDisagrees(t *testing.T) {
	p := parse(t, cluster+"fault 1 at 1500ms depose for 2s crash-us 0 down 1s"+producer)
	timeline := record(p)
	if calm := timeline.At(1450 * time.Millisecond); len(calm.Disagreements)+len(calm.Faults) > 0 {
		t.Errorf("before the fault: got %+v and %+v", calm.Disagreements, calm.Faults)
	}
	at := find(t, timeline, "the network heals").At - 1
	s := timeline.At(at)
	if len(s.Faults) != 3 || len(s.Disagreements) == 0 || !strings.Contains(s.Disagreements[0].Text, "leads in epoch 0; the controller") {
		t.Errorf("got %+v and %+v, want three cut links and a stale leader", s.Faults, s.Disagreements)
	}

	instant, _ := sim.Record(p, sim.Options{}, at, at)
	if got, err := instant.At(at); err != nil || !reflect.DeepEqual(got, s) {
		t.Errorf("a recording of one instant: got %+v, %v, want %+v", got, err, s)
	}
	if _, err := instant.At(at + 1); err == nil {
		t.Error("got a state after the end of the recording")
	}
}

func TestAFullRecordingEndsBeforeItsRun(t *testing.T) {
	sample.Skip(t)
	defer func(usual int) { *inspect.MaxEntries = usual }(*inspect.MaxEntries)
	*inspect.MaxEntries = 500
	p := parse(t, cluster+producer)
	recording, result := sim.Record(p, sim.Options{}, 2*time.Second, math.MaxInt64)
	if timeline := inspect.TimelineOf(recording); timeline.End <= 2*time.Second || len(timeline.Events) > 500 {
		t.Errorf("got %d events until %v", len(timeline.Events), timeline.End)
	}
	if _, err := recording.At(result.Virtual); err == nil || result.Digest != sim.RunPlan(p, sim.Options{}).Digest {
		t.Errorf("got the error %v and the digest %x, want an error and the usual digest", err, result.Digest)
	}
}
