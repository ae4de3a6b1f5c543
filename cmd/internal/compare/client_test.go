package compare

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/config"
	"barnabas/fuzz/sample"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const (
	smallTopics = "set=offsets.topic.num.partitions=1; "
	group       = smallTopics + "brokers=1; members=3; partitions=6; rate=100; duration=20s; "
)

func mustSummarize(t *testing.T, flags, arm string) Sample {
	t.Helper()
	s := newTestStudy(t, flags, arm)
	r := runArm(s, 0, 1)
	if r.Verdict() != sim.VerdictOK {
		t.Fatalf("%s, %s: got %s %v", flags, arm, r.Verdict(), r.Violations)
	}
	return s.Arms[0].Load.Summarize(r)
}

// TestClients has cases whose results follow from the clients' configs.
func TestClients(t *testing.T) {
	const (
		distant = "local-rtt=60ms; rate=5000; duration=4s; set=durability=replicated"
		single  = "brokers=1; producers=1; batch-records=1; "
		paused  = "controllers=1; rate=50; duration=45s; fault=broker=1 pause at=1s for=40s"
		crash   = group + "fault=member=2 kill at=3s"
		leave   = group + "fault=member=2 stop at=3s"
	)
	for _, c := range sample.Every(t, 3, []struct {
		flags, arm string
		metric     Metric
		low, high  float64
	}{
		{distant, "", LatencyP50, 120, 260},
		{distant, "client=librdkafka", LatencyP50, 120, 260},
		{distant, "client=franz-go", LatencyP50, 120, 260},
		{distant, "batch.size=1200", LatencyP50, 1000, 5000},
		{distant, "buffer.memory=16384", LatencyP50, 1000, 60_000},
		{single + "partitions=1", "linger.ms=100", batchRecords, 40, 60},
		{single + "partitions=1", "linger.ms=100 batch.size=1200", batchRecords, 9, 10},
		{"brokers=1; producers=1; partitions=1; record-bytes=1000", "linger.ms=1000", batchRecords, 15.5, 16},
		{single + "partitions=10", "linger.ms=100", batchRecords, 4, 7},
		{single + "partitions=10", "linger.ms=100 keys=none", batchRecords, 30, 60},
		{paused, "", LongestWait, 30_000, 32_000},
		{paused, "client=librdkafka", LongestWait, 39_000, 41_000},
		{single + "duration=4s; fault=broker=1 pause at=0s for=3s", "delivery.timeout.ms=1000 request-timeout=500ms", Unacked, 900, 1500},
		{"transactions=200ms", "transaction.state.log.num.partitions=1", LatencyP50, 80, 160},
		{"transactions=200ms", "transaction.state.log.num.partitions=1", EndToEndP50, 80, 180},
		{crash, "session.timeout.ms=6000", LongestPause, 3000, 9100},
		{crash, "session.timeout.ms=6000", Reprocessed, 10, 300},
		{leave, "", Reprocessed, 0, 0},
		{leave, "", LongestPause, 1, 3100},
		{leave, "group-protocol=cooperative client=librdkafka", Reprocessed, 0, 0},
		{leave, "group-protocol=consumer", Reprocessed, 0, 0},
		{leave, "group-protocol=consumer", LongestPause, 1, 5100},
		{group + "fault=member=3 join at=3s", "group-protocol=cooperative", LongestPause, 2900, 3100},
		{group + "fault=member=3 join at=3s", "client=franz-go", LongestPause, 400, 600},
		{group + "processing-time=20ms", "", EndToEndP50, 200, 1000},
		{group + "processing-time=20ms", "key-skew=80", EndToEndP50, 2000, 20_000},
	}) {
		if got := mustSummarize(t, c.flags, c.arm).Values[c.metric.Name]; got < c.low || got > c.high {
			t.Errorf("%s, %s: %s: got %v, want %v to %v", c.flags, c.arm, c.metric.Name, got, c.low, c.high)
		}
	}
}

func TestFetchingFromFollowersSavesTrafficAcrossZones(t *testing.T) {
	const flags = "zones=3; groups=3; record-bytes=1000"
	saved := mustSummarize(t, flags, "").Values[crossZone.Name] -
		mustSummarize(t, flags, "replica.selector.class="+config.RackAwareSelector).Values[crossZone.Name]
	if want := 2 * 500_000.0; saved < 0.9*want || saved > 1.1*want { // two of the groups are outside a leader's zone
		t.Errorf("got %v bytes/s, want about %v", saved, want)
	}
}

// Whatever happens to the brokers and the members, all records must be acknowledged and processed.
func TestClientsRecoverFromFaults(t *testing.T) {
	const flags = smallTopics + "members=3; partitions=6; rate=100; duration=20s; request-timeout=3s; processing-time=1ms; " +
		"fault=broker=random kill every=5s for=2s; fault=broker=random pause every=9s for=4s; fault=member=random stop every=6s for=1s"
	for _, arm := range sample.Every(t, 3, []string{
		"group-protocol=classic", "group-protocol=cooperative client=librdkafka", "group-protocol=consumer", "client=franz-go keys=none",
		"transactions=100ms transaction.state.log.num.partitions=1 request-timeout=900ms delivery.timeout.ms=1000",
	}) {
		s := newTestStudy(t, flags, arm)
		saved, err := plan.Parse(s.Plan(0, 1).String())
		if err != nil {
			t.Fatal(err)
		}
		r := runArm(s, 0, 1)
		if replayed := sim.RunPlan(saved, sim.Options{}); r.Verdict() != sim.VerdictOK || replayed.Digest != r.Digest {
			t.Errorf("%s: got %s %v, and the digests %x and %x", arm, r.Verdict(), r.Violations, r.Digest, replayed.Digest)
		}
		for _, b := range r.Batches {
			if b.Acked == 0 || b.Consumed == 0 || b.Fate != sim.BatchSurvived {
				t.Fatalf("%s: got %+v", arm, b)
			}
		}
	}
}

func TestLimits(t *testing.T) {
	const heavy = "brokers=1; producers=1; record-bytes=8000"
	for _, c := range sample.Every(t, 3, []struct{ flags, arm, want string }{
		{heavy, "link-bandwidth=1MB/s", limitLink},
		{heavy, "disk-bandwidth=2MB/s", limitDiskBandwidth},
		{"brokers=1; batch-records=1", "disk-iops=50", limitDiskIOPS},
		{"", "disk-latency=20ms", limitDiskLatency},
		{"", "local-rtt=30ms", limitRoundTrips},
		{heavy, "local-rtt=200ms partitions=1", limitWindow},
		{"", "linger.ms=50", limitLinger},
		{group + "processing-time=50ms", "", limitMembers},
		{"fault=broker=1 pause at=1s for=500ms", "", limitFaults},
	}) {
		if got := mustSummarize(t, c.flags, c.arm).LimitedBy; got != c.want {
			t.Errorf("%s, %s: got %q, want %q", c.flags, c.arm, got, c.want)
		}
	}
}

// In these cases, the cause is not saturated, or the producers do not notice it.
func TestLessObviousLimits(t *testing.T) {
	for _, c := range []struct{ flags, arm, want string }{
		{"zones=3; record-bytes=1000; rate=1500; duration=3s", "link-bandwidth=1MB/s", limitLink},
		{"zones=3; record-bytes=1000; rate=1500", "link-bandwidth=5MB/s disk-latency=20ms", limitDiskLatency},
		{group + "members=1; duration=10s", "processing-time=500ms", limitMembers},
		{group + "duration=4s", "processing-time=5ms", limitMembers},
		{group + "duration=4s; fault=member=2 kill at=2s", "session.timeout.ms=6000", limitFaults},
		{"zones=3; rtt=200ms; record-bytes=1000; partitions=1; producers=1; groups=0; rate=8000", "acks=1", limitRoundTrips},
		{"brokers=1", "fetch.min.bytes=1000000", limitFetchWait},
	} {
		if got := mustSummarize(t, c.flags, c.arm).LimitedBy; got != c.want {
			t.Errorf("%s, %s: got %q, want %q", c.flags, c.arm, got, c.want)
		}
	}
}

func TestAGrowingBacklogIsNotSustained(t *testing.T) {
	const flags = "zones=3; record-bytes=1000; link-bandwidth=1MB/s; acks=1; deadline=1s; sweep=rate=1000,4000"
	for _, arm := range []string{"", "groups=0"} {
		r := runStudy(t, newTestStudy(t, flags, arm), sim.RunPlan)
		if got := r.Capacities[0]; got.HighestRate != 1000 || got.NextRate != 4000 || got.LimitedBy != limitLink {
			t.Errorf("%s: got %+v, want 1000 records/s, limited by a link", arm, got)
		}
	}
}

// The partitions of a killed member, a third of all, are paused until its session expires.
func TestTheEndOfTheLoadCausesNoRebalance(t *testing.T) {
	s := mustSummarize(t, group+"duration=3s; fault=member=2 kill at=1s", "session.timeout.ms=15000")
	if got := s.Values[PausedTime.Name]; got < 4000 || got > 6500 || !s.IsBehindAtEnd {
		t.Errorf("got a pause of %v ms and IsBehindAtEnd %t, want about 5000 and true", got, s.IsBehindAtEnd)
	}
}

func TestAFetchWaitsAsLongAsConfigured(t *testing.T) {
	const flags = "brokers=1; rate=50; request-timeout=1s; set=fetch.min.bytes=1000000"
	for arm, wait := range map[string]float64{"fetch.max.wait.ms=900": 900, "fetch.max.wait.ms=1500 client=franz-go": 1500} {
		s := mustSummarize(t, flags, arm)
		if got := s.Values[EndToEndP99.Name]; got < 0.7*wait || got > 1.1*wait || s.HasTimeouts {
			t.Errorf("%s: got a p99 of %v ms and HasTimeouts %t, want about %v and false", arm, got, s.HasTimeouts, wait)
		}
	}
}

func TestArmsDifferInTheirLoads(t *testing.T) {
	s := newTestStudy(t, "fault=broker=1 kill", "", "rate=50 partitions=7 fault=none", "fault=broker=2,pause,at=1s fault=broker=3,destroy")
	shared, own, replaced := s.Plan(0, 1), s.Plan(1, 1), s.Plan(2, 1)
	if len(shared.Faults) != 2 || len(own.Faults) != 1 || own.Load.Batches != 10 || own.Value("num.partitions") != "7" {
		t.Errorf("got the plans\n%v\n%v", shared, own)
	}
	if len(replaced.Faults) != 2 || replaced.Faults[1].Kind != plan.Pause || len(replaced.Load.Faults) != 1 {
		t.Errorf("got the plan\n%v", replaced)
	}
}

// reportOf runs a study in which a send takes a millisecond for each record per second and broker.
func reportOf(t *testing.T, s *Study) *Report {
	t.Helper()
	return runStudy(t, s, func(p *plan.Plan, _ sim.Options) sim.Result {
		wait := time.Duration(p.Load.Batches*p.Load.Records/2/p.Brokers()) * time.Millisecond
		b := sim.Batch{Records: 10, Due: p.Load.From, Acked: p.Load.From + wait, Wait: wait}
		return sim.Result{Batches: []sim.Batch{b}, Virtual: p.Virtual, Load: &sim.LoadResult{LinkUtilization: 100}}
	})
}

func runStudy(t *testing.T, s *Study, runPlan func(*plan.Plan, sim.Options) sim.Result) *Report {
	t.Helper()
	job := &Job{FirstSeed: 1, Seeds: 1, Workers: 1, OnProgress: func(int, int, int) {}, RunPlan: runPlan}
	job.Shard.Count = 1
	d := &Directory{t.TempDir(), manifest{Study: s}}
	if err := d.Run(t.Context(), job); err != nil {
		t.Fatal(err)
	}
	r, err := d.Report(job, "view")
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestASweepNamesTheHighestRate(t *testing.T) {
	r := reportOf(t, newTestStudy(t, "sweep=rate=400,200,800", "brokers=1", "brokers=5", "brokers=9"))
	for _, want := range []string{
		`"brokers=1" does not sustain even 200 records/s`, `"brokers=9" sustains at least 800 records/s`,
		`"brokers=5" sustains 400 records/s with a p99 of 100ms, but not 800. Its limit: link`,
	} {
		if !strings.Contains(r.Text(), want) {
			t.Errorf("got\n%s\nwant %q", r.Text(), want)
		}
	}
	if got := r.Arms[4].Metrics[LatencyP99.Name].Difference.Mean; got != 80-400 {
		t.Errorf("difference at the same rate: got %v, want -320", got)
	}
}

func TestASweepOfTheDeadlineShowsAvailability(t *testing.T) {
	text := reportOf(t, newTestStudy(t, "sweep=deadline=10ms,1s", "")).Text()
	if !strings.Contains(text, "AVAILABILITY") || strings.Contains(text, "within 10ms") {
		t.Errorf("got\n%s\nwant the availability at each deadline", text)
	}
}

func TestTimelinesMarkFaults(t *testing.T) {
	r := reportOf(t, newTestStudy(t, "fault=broker=1 destroy at=1s; fault=broker=2 pause", "", "acks=1"))
	// Only the timeline of the worst seed can show a fault whose time is random.
	if plots := r.plots(); strings.Count(plots, "<title>destroy") != 2 || strings.Count(plots, "<title>pause") != 1 {
		t.Errorf("got\n%s", plots)
	}
}
