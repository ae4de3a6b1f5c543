package sim

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// fileDamagePlan returns a plan in which a damage-replica fault with the arguments hits one of three
// busy brokers, which have metadata snapshots by then.
func fileDamagePlan(t *testing.T, seed int, arguments string) *plan.Plan {
	t.Helper()
	text := fmt.Sprintf(`barnabas plan 1
seed %d
virtual 6s
set durability %s
set journal.segment.bytes 262144
set journal.max.bytes 4194304
set journal.checkpoint.bytes 65536
set journal.commit.max.bytes 65536
set message.max.bytes 65536
set arena.max.bytes 1048576
set arena.chunk.bytes 524288
set internal.log.segment.bytes 16384
set metadata.log.max.record.bytes.between.snapshots 500
set min.insync.replicas 2
%snetwork delay-min 1ms delay-mean 2ms tail-in 0 loss-in 0 chunk-percent 0 slow-percent 0 half-open-percent 0 half-open-max 8s
topic topic-0
fault 1 at 3.4s damage-replica broker %d %s
client 1 fetch-version 13
 producer 0 topic topic-0 idempotent acks -1 version 13
`, seed, []string{"fsync", "replicated"}[seed%2],
		strings.Repeat("disk ordered call 4us read 20us sync 60us bytes-per-us 800 jitter 30 slow-in 80 slow-factor 8 capacity 0\n", 3),
		1+seed/3%3, arguments)
	for i := range 30 {
		text += fmt.Sprintf("  send %d %dms 8x480\n", i, 2800+30*i)
	}
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestClustersSurviveDamageToSharedFiles(t *testing.T) {
	sample.Skip(t)
	const running, stopped, killed = "down 0s", "down 1s", "down 1s kill"
	seed, always := 0, []string{running, stopped, killed}
	for _, c := range []struct {
		files, probe string
		processes    []string
	}{
		{"journal-*.segment", "damaged-journal", always},
		{"journal-*.checkpoint", "damaged-checkpoint", always},
		{"meta.properties", "damaged-identity", always},
		{"0*.checkpoint", "damaged-snapshot", always},
		{".kafka_cleanshutdown", "damaged-identity", []string{stopped}},
	} {
		for _, how := range []string{plan.FlipBit, plan.TruncateFile, plan.RemoveFile} {
			for _, process := range c.processes {
				if seed++; !isSampled(seed, 4) {
					continue
				}
				arguments := fmt.Sprintf("%s files %s %s", how, c.files, process)
				r := RunPlan(fileDamagePlan(t, seed, arguments), Options{})
				for _, v := range r.Violations {
					t.Errorf("%s: %s: %s", arguments, v.Invariant, v.Detail)
				}
				if !r.Hit(c.probe) {
					t.Errorf("%s: the probe %s was not hit", arguments, c.probe)
				}
			}
		}
	}
}

func TestTheOperatorRebuildsAMissingIdentity(t *testing.T) {
	for seed, process := range []string{"down 1s", "down 1s kill"} {
		r := RunPlan(fileDamagePlan(t, seed, "remove files meta.properties "+process), Options{})
		for _, v := range r.Violations {
			t.Errorf("%s: %s: %s", process, v.Invariant, v.Detail)
		}
		if !r.Hit("identity-rebuilt") || r.Hit("disk-replaced") {
			t.Errorf("%s: the node did not keep its directory", process)
		}
	}
}
