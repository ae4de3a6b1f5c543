package compare

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"barnabas/core/config"
	"barnabas/fuzz/sample"
	"barnabas/sim"
	"barnabas/sim/plan"
)

var testExtensions = sim.Extensions{Variants: []sim.Variant{
	oneOwner,
	{Name: "no-failover", Elect: func(sim.Election) int32 { return sim.NoLeader }},
	{
		Name: "leader-only", InSync: func(sim.Follower) bool { return true },
		Commit: func(c sim.Commit) int64 { return max(c.DurableEnds[0], c.Standard) },
	},
}}

// parseStudy takes flags without dashes, separated by semicolons. Its default load is short, and its
// brokers are cheap to start.
func parseStudy(text string, arms ...string) (*Study, error) {
	base, flags := DefaultArm(), pflag.NewFlagSet("", pflag.ContinueOnError)
	base.Configs = []string{"journal.segment.bytes=2097152", "arena.chunk.bytes=2097152"}
	base.Load.Register(flags)
	base.Register(flags)
	sweep := flags.String("sweep", "", "")
	flags.Func("set", "", func(config string) error { base.Configs = append(base.Configs, config); return nil })
	for _, flag := range strings.FieldsFunc("duration=2s;"+text, func(r rune) bool { return r == ';' }) {
		name, value, _ := strings.Cut(strings.TrimSpace(flag), "=")
		if err := flags.Set(name, value); err != nil {
			return nil, err
		}
	}
	return NewStudy(base, arms, *sweep, &testExtensions)
}

func newTestStudy(t *testing.T, flags string, arms ...string) *Study {
	t.Helper()
	s, err := parseStudy(flags, arms...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func runArm(s *Study, arm int, seed uint64) *sim.Result {
	return new(sim.RunPlan(s.Plan(arm, seed), sim.Options{Extensions: testExtensions, KeepBatches: true}))
}

func TestInvalidStudies(t *testing.T) {
	for _, c := range []struct{ flags, arm, want string }{
		{"batch-records=0", "", "--batch-records 0 is out of range"},
		{"rate=1", "", "the number of batches"},
		{"record-bytes=1000000", "", "would store"},
		{"", "majority", "not KEY=VALUE"},
		{"", "disk-iop=5", "did you mean disk-iops?"},
		{"", "durability=fast", "fsync"},
		{"", "replica.lag.time.max=1", "replica.lag.time.max.ms"},
		{"", "node.id=7", "cannot be overridden"},
		{"", "num.partitions=7", "use --partitions"},
		{"", "variant=other", `"other"`},
		{"", "rtt=5ms", "there is only one"},
		{"zones=3", "rtt=5ms,6ms", "want 1, or 3"},
		{"", "replication-factor=4", "must be 1 to 3"},
		{"fault=broker=3 kill", "brokers=2", "want 1 to 2"},
		{"fault=kill", "", "want a target"},
		{"fault=broker=1 kill pause", "", "already has its action"},
		{"fault=broker=1 disk=full", "", "one of destroy, disk=slow"},
		{"fault=broker=1 kill at=2s", "", "at 2s is out of range"},
		{"fault=broker=1 kill every=0s for=1s", "", "every must be at least"},
		{"fault=broker=each stop for=1s", "", "overlap"},
		{"fault=broker=each stop for=100ms every=1s", "", "before the last"},
		{"fault=broker=1 destroy for=1s", "", "happens once"},
		{"fault=broker=1 join", "", "only a member can join"},
		{"fault=member=1 kill", "", "set --members"},
		{"members=2; fault=member=1 power-loss", "", "its actions are"},
		{"", "client=sarama", "want java"},
		{"", "linger.ms=soon", "want a number"},
		{"", "fetch.max.wait.ms=0", `fetch.max.wait.ms is "0"; want a number from 1`},
		{"members=1", "max.poll.records=0", "want a number from 1"},
		{"", "delivery.timeout.ms=100", "Java needs at least 30005"},
		{"", "delivery.timeout.ms=100 client=franz-go", "franz-go needs at least 1000"},
		{"", "max.in.flight.requests.per.connection=6", "at most 5"},
		{"", "buffer.memory=100", "cannot hold one batch"},
		{"", "group-protocol=consumer", "needs --members"},
		{"", "processing-time=1ms", "needs --members"},
		{"members=1", "processing-time=1s", "max.poll.interval.ms"},
		{"transactions=1s", "acks=1", "transactions need"},
		{"keys=none", "key-skew=5", "needs keys"},
		{"", "replica.selector.class=" + config.RackAwareSelector, "several --zones"},
		{"", "group.initial.rebalance.delay.ms=0", "has no effect on this load"},
		{"set=session.timeout.ms=9000; members=2", "group-protocol=consumer", "has no effect on this load"},
		{"", "group.share.max.size=5", "no load uses its feature"},
		{"sweep=rate=100", "", "number of values"},
		{"sweep=rate=100,100", "", "repeated"},
		{"sweep=rate=100,200", "rate=300", "which --sweep varies"},
	} {
		if _, err := parseStudy(c.flags, c.arm); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestArmsGetTheSameLoadAndFaults(t *testing.T) {
	s := newTestStudy(t, "zones=3; fault=zone=random power-loss every=500ms for=300ms", "", "durability=replicated rtt=9ms disk-iops=900")
	a, b := runArm(s, 0, 1), runArm(s, 1, 1)
	for i, x := range a.Batches {
		if y := b.Batches[i]; x.Due != y.Due || x.Client != y.Client || x.Partition != y.Partition {
			t.Fatalf("batch %d: %+v and %+v", i, x, y)
		}
	}
	faults := func(arm int, seed uint64) []plan.Fault { return s.Plan(arm, seed).Faults[1:] }
	if len(a.Batches) != 100 || !reflect.DeepEqual(faults(0, 1), faults(1, 1)) || reflect.DeepEqual(faults(0, 1), faults(0, 2)) {
		t.Errorf("got %d batches, and the faults %v and %v", len(a.Batches), faults(0, 1), faults(1, 1))
	}
	saved, err := plan.Parse(s.Plan(1, 1).String())
	if err != nil {
		t.Fatal(err)
	}
	if _, viewed := sim.Record(saved, sim.Options{}, 0, time.Hour); viewed.Digest != b.Digest {
		t.Errorf("digest of the saved plan's recording: got %x, want %x", viewed.Digest, b.Digest)
	}
}

func TestAnOutageThatOutlastsTheLoadIsReported(t *testing.T) {
	for length, want := range map[string]bool{"1500ms": false, "1h": true} {
		s := newTestStudy(t, "brokers=1; fault=broker=1 pause at=0s for="+length)
		if got := s.Arms[0].Load.Summarize(runArm(s, 0, 1)).IsBehindAtEnd; got != want {
			t.Errorf("pause of %s: got %t, want %t", length, got, want)
		}
	}
}

// TestLoads has cases whose results follow from their hardware or their faults.
func TestLoads(t *testing.T) {
	const heavy, slowFollowers = "brokers=1; producers=1; record-bytes=8000", "zones=3; rtt=100ms; fault=broker=1 kill at=1s; rate=3000"
	const lostZone = "zones=3; rate=100; fault=zone=2 destroy at=1s"
	for _, c := range sample.Every(t, 3, []struct {
		flags, arm string
		metric     Metric
		low, high  float64
		verdict    sim.Verdict
	}{
		{"", "", availability, 100, 100, sim.VerdictOK},
		{"partitions=1; producers=1; rate=50", "zones=3 rtt=2ms,20ms,90ms linger.ms=0", LatencyP50, 20, 23, sim.VerdictOK},
		{heavy, "link-bandwidth=1MB/s", Throughput, 0.8e6, 1e6, sim.VerdictOK},
		{heavy + "; backlog-reader=1s", "link-bandwidth=8MB/s", BacklogRate, 5e6, 8e6, sim.VerdictOK},
		{"fault=broker=1 pause at=0s for=900ms every=1s", "", availability, 5, 30, sim.VerdictOK},
		{"fault=broker=1 pause at=0s for=1s; fault=broker=1 pause at=100ms for=100ms", "", LongestWait, 900, 1100, sim.VerdictOK},
		{"fault=broker=all disk=slow delay=50ms at=0s", "", LatencyP50, 50, 200, sim.VerdictOK},
		{"duration=8s; fault=broker=each stop for=500ms", "", availability, 80, 100, sim.VerdictOK},
		{"fault=broker=all power-loss at=1500ms for=100ms", "", lost, 0, 0, sim.VerdictOK},
		{"fault=broker=all power-loss at=1500ms for=100ms", "durability=replicated", lost, 10, 900, sim.VerdictOK},
		{"fault=broker=all power-loss at=1500ms for=100ms", "durability=replicated", Unacked, 0, 0, sim.VerdictOK},
		{"duration=15s; rate=100; fault=broker=1 power-loss at=0s", "controllers=1 request-timeout=5s", LongestWait, 5000, 12000, sim.VerdictOK},
		{"fault=broker=1 kill at=0s", "controllers=1", LongestWait, 10, 2000, sim.VerdictOK},
		{"fault=broker=1 kill at=0s", "controllers=1 variant=no-failover request-timeout=5s", LatencyP99, 30000, 40000, sim.VerdictIncomplete},
		{slowFollowers, "controllers=1 acks=1", lost, 10, 500, sim.VerdictOK},
		{slowFollowers, "controllers=1 variant=leader-only", lost, 10, 500, sim.VerdictViolated},
		{"duration=15s; rate=100; fault=broker=1 isolate=peers at=1s", "controllers=1 acks=1", lost, 100, 500, sim.VerdictOK},
		{"duration=15s; rate=100; fault=broker=1 isolate=peers at=1s", "controllers=1", lost, 0, 0, sim.VerdictOK},
		{lostZone, "", lost, 0, 0, sim.VerdictOK},
		{lostZone, "", Unacked, 0, 0, sim.VerdictOK},
		{lostZone, "replication-factor=1", lost, 10, 80, sim.VerdictOK},
		{"", "message.max.bytes=100", availability, 0, 0, sim.VerdictHarness},
		{"", "disk-latency=3s", availability, 0, 0, sim.VerdictHarness},
	}) {
		s := newTestStudy(t, c.flags, c.arm)
		r := runArm(s, 0, 1)
		if got := s.Arms[0].Load.Summarize(r).Values[c.metric.Name]; got < c.low || got > c.high || r.Verdict() != c.verdict {
			t.Errorf("%s, %s: %s: got %v and %s %v, want %v to %v and %s",
				c.flags, c.arm, c.metric.Name, got, r.Verdict(), r.Violations, c.low, c.high, c.verdict)
		}
	}
}
