package sim

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

func garbagePlan(t *testing.T) *plan.Plan {
	text, err := os.ReadFile("testdata/cases/garbage.plan")
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	p.Disks = p.Disks[:1]
	p.Set("default.replication.factor", "1")
	return p
}

func requireGarbage(t *testing.T, s *simulation, want string) {
	t.Helper()
	got := s.runPhases().Violations
	if len(got) != 1 || got[0].Invariant != "GarbageRetained" || !strings.Contains(got[0].Detail, want) {
		t.Errorf("got %+v, want GarbageRetained with %q", got, want)
	}
}

// The broker postpones one kind of cleanup, although the plan says that it is frequent.
func TestCleanupThatDoesNotRunIsFound(t *testing.T) {
	for name, want := range sample.EveryKey(t, 4, map[string]string{
		"log.retention.check.interval.ms":                            "past retention.ms",
		"log.segment.delete.delay.ms":                                "the unused file",
		"producer.id.expiration.check.interval.ms":                   "the expired producer",
		"offsets.retention.check.interval.ms":                        "in __consumer_offsets",
		"transaction.remove.expired.transaction.cleanup.interval.ms": "in __transaction_state",
	}) {
		p := garbagePlan(t)
		p.Set("delete.topic.enable", "false")
		p.Set("log.initial.task.delay.ms", "0")
		p.Set(name, "999999937")
		s := newSimulation(p, Options{})
		s.build()
		s.Plan.Set(name, "1000")
		requireGarbage(t, s, want)
	}
}

func TestFilesThatNoLogNeedsAreFound(t *testing.T) {
	for name, want := range sample.EveryKey(t, 4, map[string]string{
		"orders-0/00000000000000000007.log":                          "files of former segments",
		"orders-0/00000000000000000000.log.deleted":                  "the unused file",
		"quarantine-partial-1":                                       "the unused file",
		"quarantine-committed-TOPICID-0-0-1-00000000-orders.batches": "set aside",
	}) {
		p := garbagePlan(t)
		p.Set("journal.checkpoint.bytes", "65536") // the first checkpoint creates the partition's directory
		s := newSimulation(p, Options{})
		s.build()
		s.machines.After(p.Virtual-time.Second, func() {
			b := s.machines.Broker(1)
			for replica := range b.Replicas {
				if replica.Topic == "orders" {
					name = strings.Replace(name, "TOPICID", fmt.Sprintf("%x", replica.Log.TopicID[:]), 1)
				}
			}
			if err := b.Disk.Create("data/"+name, []byte("garbage")); err != nil {
				t.Error(err)
			}
		})
		requireGarbage(t, s, want)
	}
}
