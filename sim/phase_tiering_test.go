package sim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
	"barnabas/sim/simstore"
)

// tieredPlan uploads and evicts three batches, deletes the first, and reads the others remotely.
const tieredPlan = `barnabas plan 1
seed 1
virtual 10s
set remote.log.storage.system.enable true
set remote.log.storage.url file:///store
set remote.log.manager.task.interval.ms 200
set remote.log.delete.delay.ms 0
set log.local.retention.ms 300
set journal.segment.bytes 2097152
disk ordered call 4us read 60us sync 150us bytes-per-us 800 jitter 60 slow-in 200 slow-factor 12 capacity 0
topic orders
fault 1 at 0s tier enable topic orders
fault 2 at 2s tier disable topic orders
fault 3 at 4s tier enable topic orders
client 0 fetch-version 13
 producer 0 topic orders idempotent acks -1 version 12
   send 0 100ms 2x100
   send 1 5s 2x100
   send 2 6s 2x100
 consumer 0 topic orders wait 500ms least 1 most 1048576 rereads 0 start-at 8s
`

// A store that misbehaves without a recorded cause looks like a broker bug to the checkers.
func TestTieringChecksFailWithoutACause(t *testing.T) {
	var s *simulation
	failAll := func(op simstore.Op) func(*simstore.Store) {
		return func(store *simstore.Store) {
			store.OnFault, store.OnFaultReceived, store.Intercept = nil, nil, func(r *simstore.Request) {
				// Records must be read back before they can become remote.
				if r.Op == op && (op != simstore.OpGet || s.elapsed() >= 8*time.Second) {
					r.Effect = simstore.Down
				}
			}
		}
	}
	loseObjects := func(store *simstore.Store) { store.OnPut = nil }
	for _, c := range sample.Every(t, 3, []struct {
		want   string // the only invariant that is checked, and that must be violated; "" means none
		tamper func(*simstore.Store)
	}{
		{"", func(*simstore.Store) {}},
		{"TieredLost", loseObjects},
		{"AckedOnDisk", loseObjects},
		{"TieringStalled", failAll(simstore.OpPut)},
		{"OrphanedObject", failAll(simstore.OpDelete)},
		{"UnexpectedError", failAll(simstore.OpGet)},
		{"Standstill", failAll(simstore.OpGet)},
		{"ObjectChanged", func(store *simstore.Store) {
			store.Intercept = func(r *simstore.Request) {
				if r.Op == simstore.OpPut && strings.Contains(r.Name, "/start/") {
					r.Bytes = []byte{0}
				}
			}
		}},
	}) {
		s = newSimulation(parseTieredPlan(t, ""), Options{OnlyInvariant: c.want})
		s.build()
		c.tamper(s.machines.World.Store)
		got := s.runPhases().Violations
		if (len(got) == 0) != (c.want == "") {
			t.Errorf("got violations %v, want %q", got, c.want)
		}
	}
}

// The consumer waits for the store beyond every deadline that applies to local records.
func TestAStoreFaultExcusesRemoteReads(t *testing.T) {
	p := parseTieredPlan(t, "fault 4 at 7500ms store down for 1m one-in 1 delay 30s\n")
	p.Virtual = 50 * time.Second
	r := RunPlan(p, Options{})
	for _, v := range r.Violations {
		t.Errorf("%s: %s", v.Invariant, v.Detail)
	}
	for _, name := range []string{"Standstill/client", "UnexpectedError/remote-read"} {
		if !slices.ContainsFunc(r.Checks, func(c CheckCount) bool { return c.Check == name && c.Excused > 0 }) {
			t.Errorf("%s needed no excuse", name)
		}
	}
}

func parseTieredPlan(t *testing.T, moreFaults string) *plan.Plan {
	p, err := plan.Parse(strings.Replace(tieredPlan, "client 0", moreFaults+"client 0", 1))
	if err != nil {
		t.Fatal(err)
	}
	return p
}
