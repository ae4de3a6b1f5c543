package sim

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// operatorPlan returns a plan with the faults, in which a producer keeps writing to three replicas.
// header has further lines for configs and roles.
func operatorPlan(t *testing.T, nodes int, header string, faults ...string) *plan.Plan {
	t.Helper()
	text := `barnabas plan 1
seed 1
virtual 12s
set journal.segment.bytes 262144
set journal.max.bytes 4194304
set journal.commit.max.bytes 65536
set message.max.bytes 65536
set arena.max.bytes 1048576
set arena.chunk.bytes 524288
set internal.log.segment.bytes 4096
set log.retention.check.interval.ms 500
set offsets.topic.num.partitions 1
set broker.session.timeout.ms 1500
set broker.heartbeat.interval.ms 300
` + strings.Repeat("disk ordered call 4us read 20us sync 60us bytes-per-us 800 jitter 30 slow-in 80 slow-factor 8 capacity 0\n", nodes) +
		header + "\ntopic topic-0\n"
	for i, f := range faults {
		text += fmt.Sprintf("fault %d at %s\n", i+1, f)
	}
	text += "client 1 fetch-version 13\n producer 0 topic topic-0 idempotent acks -1 version 13\n"
	for i := range 40 {
		text += fmt.Sprintf("  send %d %dms 4x400\n", i, 250*i)
	}
	p, err := plan.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

const tieredHeader = "set remote.log.storage.system.enable true\nset remote.log.storage.url file:///store\n" +
	"set remote.log.manager.task.interval.ms 200"

func TestOperatorRestoresEvictedRecords(t *testing.T) {
	p := operatorPlan(t, 3, tieredHeader, "0s tier evict topic topic-0", "4s crash broker 1 down 1s")
	p.Seed = 2 // copies the store after the first eviction
	requireClean(t, p, "procedure-restore")
}

func TestOperatorLosesNoRecord(t *testing.T) {
	const dedicated = "voters 1 apart\nset default.replication.factor 3"
	for _, c := range sample.Every(t, 4, []struct {
		probe  string
		nodes  int
		header string
		faults []string
	}{
		{"mistake-data-path", 3, "", []string{"3s mistake broker 1 data-path for 8s down 100ms"}},
		{"mistake-on-several-nodes", 3, "", []string{"3s mistake data-path for 3s down 100ms kill"}},
		{"mistake-on-several-nodes", 4, dedicated, []string{"3s mistake data-path for 3s down 100ms"}},
		{"mistake-directory-needed", 3, "voters 1 apart\nset default.replication.factor 2", []string{
			"3s mistake broker 2 data-path for 5s down 100ms", "6s stop broker 3 down 3s",
		}},
		{"mistake-other-cluster", 3, "", []string{"3s mistake other-cluster for 3s down 100ms"}},
		{"mistake-other-cluster", 4, dedicated, []string{"3s mistake broker 1 other-cluster for 4s down 100ms kill"}},
		{"mistake-refused", 3, "", []string{"3s mistake broker 2 node-id for 3s down 100ms"}},
		{"mistake-voters", 3, "", []string{"3s mistake voters for 3s down 100ms"}},
		{"mistake-retention", 3, "", []string{"3s mistake broker 2 retention for 3s down 100ms", "9s roll down 100ms"}},
		{"mistake-clock", 3, "", []string{"3s mistake broker 2 clock for 3s down 100ms", "9s roll down 100ms"}},
		{"mistake-store-url", 3, tieredHeader, []string{"0s tier evict topic topic-0", "4s mistake store-url for 3s down 100ms"}},
		{"procedure-decommission", 3, "", []string{"3s procedure broker 3 decommission for 1s steps 4 down 100ms twice"}},
		{"procedure-interrupted", 3, "", []string{"3s procedure broker 3 decommission for 1s steps 2 down 100ms"}},
		{"procedure-recover-quorum-empty", 4, dedicated, []string{"3s procedure broker 1 recover-quorum-empty for 1s steps 1 down 1s twice"}},
		{"procedure-recover-quorum", 5, "voters 3 apart\nset default.replication.factor 2", []string{
			"3s procedure broker 2 recover-quorum for 1s steps 4 down 1s",
		}},
		{"procedure-recover-quorum-restored", 4, dedicated, []string{
			"2s procedure broker 1 recover-quorum-restored for 4s steps 4 down 1s", "3s stop broker 2 down 100ms",
		}},
		{"mistake-refused", 1, "", []string{"3s mistake broker 1 node-id for 3s down 100ms kill"}},
		{"mistake-no-retention", 1, "set log.retention.ms -1", []string{"3s mistake broker 1 no-retention for 3s down 100ms kill"}},
		{"mistake-store-url", 1, tieredHeader, []string{"0s tier evict topic topic-0", "4s mistake store-url for 3s down 100ms"}},
		{"unregistered-broker-exited", 3, "", []string{"3s procedure broker 1 unregister for 1s steps 1 down 100ms"}},
	}) {
		r := RunPlan(operatorPlan(t, c.nodes, c.header, c.faults...), Options{})
		for _, v := range r.Violations {
			t.Errorf("%q: %s: %s", c.faults, v.Invariant, v.Detail)
		}
		if !r.Hit(c.probe) {
			t.Errorf("%q: the probe %s was not hit", c.faults, c.probe)
		}
	}
}

// CreatePartitions fails while fewer brokers are registered than the topic has replicas. The API
// check accepts that error only for that time.
func TestCreatePartitionsWhileBrokerIsUnregistered(t *testing.T) {
	p := operatorPlan(t, 3, "", "3s procedure broker 1 unregister for 1s steps 1 down 2s", "8s stop broker 2 down 3s")
	inquiry := plan.Inquiry{Topic: "topic-0"}
	for id := range uint64(100) {
		at := time.Second + time.Duration(id)*50*time.Millisecond
		inquiry.Requests = append(inquiry.Requests, plan.Action{ID: id, At: at, Kind: "create-partitions"})
	}
	p.Clients = append(p.Clients, plan.Client{ID: 2, FetchVersion: 13, Inquiries: []plan.Inquiry{inquiry}})
	s := newSimulation(p, Options{})
	s.build()
	for _, c := range []struct {
		state string
		at    time.Duration
		want  bool
	}{{"registered", 2 * time.Second, false}, {"unregistered", 4 * time.Second, true}, {"fenced", 10 * time.Second, false}} {
		s.runUntil(instant(c.at))
		if got := s.checks.Hooks().TooFewBrokers("topic-0", s.kernel.Now()); got != c.want {
			t.Errorf("with a broker %s: too few brokers: got %t, want %t", c.state, got, c.want)
		}
	}
	for _, v := range s.runPhases().Violations {
		t.Errorf("at %v: %s: %s", time.Duration(v.At), v.Invariant, v.Detail)
	}
}
