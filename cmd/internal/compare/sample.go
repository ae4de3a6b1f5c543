package compare

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"barnabas/sim"
)

// Metric is a quantity that each run yields.
type Metric struct {
	Name, Title string
	Format      func(float64) string
	omitsZero   bool // tables omit it if it is 0 in all runs
}

// The metrics.
var (
	Throughput   = Metric{"throughput_bytes_per_second", "throughput", formatByteRate, false}
	LatencyP50   = Metric{"latency_p50_ms", "latency p50", formatMillis, false}
	LatencyP99   = Metric{"latency_p99_ms", "latency p99", formatMillis, false}
	LongestWait  = Metric{"longest_wait_ms", "longest wait", formatMillis, false}
	BacklogRate  = Metric{"backlog_bytes_per_second", "backlog read", formatByteRate, true}
	availability = Metric{"availability_percent", "availability", formatPercent, false}
	EndToEndP99  = Metric{"end_to_end_p99_ms", "end-to-end p99", formatMillis, true}
	lost         = Metric{"lost_records", "lost records", formatNumber, false}
	Unacked      = Metric{"unacknowledged_records", "unacknowledged records", formatNumber, true}
	unverified   = Metric{"unverified_records", "unverified records", formatNumber, true}
	traffic      = Metric{"network_bytes_per_second", "network traffic", formatByteRate, false}

	EndToEndP50     = Metric{"end_to_end_p50_ms", "end-to-end p50", formatMillis, true}
	LongestPause    = Metric{"longest_pause_ms", "longest pause", formatMillis, true}
	PausedTime      = Metric{"paused_ms", "paused per partition", formatMillis, true}
	Reprocessed     = Metric{"reprocessed_records", "records processed twice", formatNumber, true}
	crossZone       = Metric{"cross_zone_bytes_per_second", "traffic across zones", formatByteRate, true}
	produceRequests = Metric{"produce_requests_per_second", "produce requests/s", formatNumber, false}
	batchRecords    = Metric{"records_per_batch", "records per batch", formatNumber, false}

	// metrics has the order of the columns of seeds.csv, so new ones go last.
	metrics = []Metric{
		Throughput, LatencyP50, LatencyP99, LongestWait, availability, EndToEndP99, BacklogRate, lost, Unacked, unverified, traffic,
		crossZone, produceRequests, batchRecords, EndToEndP50, LongestPause, PausedTime, Reprocessed,
	}
)

// formatNumber keeps three significant digits, without an exponent.
func formatNumber(value float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.3g", value), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// formatPercent rounds the distance from 100%, so that only a flawless run shows 100%.
func formatPercent(value float64) string {
	if value < 90 {
		return formatNumber(value) + "%"
	}
	missing, _ := strconv.ParseFloat(fmt.Sprintf("%.2g", 100-value), 64)
	return fmt.Sprintf("%.12g%%", 100-missing)
}

func formatMillis(value float64) string { return formatInUnits(value*1000, "µs", "ms", "s") }

func formatByteRate(value float64) string { return formatInUnits(value, "B/s", "kB/s", "MB/s", "GB/s") }

func formatInUnits(value float64, units ...string) string {
	for len(units) > 1 && math.Abs(value) >= 999.5 {
		value, units = value/1000, units[1:]
	}
	return formatNumber(value) + " " + units[0]
}

func millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// timelineBins is the number of equal parts of the load's duration in a timeline.
const timelineBins = 50

// Sample is the summary of one run.
type Sample struct {
	Values      map[string]float64    `json:"values"` // by the name of the metric
	Violation   string                `json:"violation,omitempty"`
	Latencies   histogram             `json:"latencies"`
	EndToEnd    histogram             `json:"end_to_end"`
	Acked       [timelineBins]int     `json:"acked"`          // records, by the time of the acknowledgment
	MaxWait     [timelineBins]float64 `json:"max_wait"`       // in milliseconds, by the planned time
	MaxEndToEnd [timelineBins]float64 `json:"max_end_to_end"` // likewise
	LimitedBy   string                `json:"limited_by"`
	HasTimeouts bool                  `json:"timeouts,omitempty"` // of Produce or Fetch requests
	HasExpired  bool                  `json:"expired,omitempty"`  // a producer has given records up
	// IsBehindAtEnd means that the end of the load has cut an outage or an overload short.
	IsBehindAtEnd bool `json:"behind_at_end,omitempty"`
	// FallsBehind means that the backlog of the producers, the followers or the consumers has kept growing.
	FallsBehind bool `json:"falls_behind,omitempty"`
}

// histogram counts durations in logarithmic buckets.
type histogram map[int]int

const bucketsPerDecade = 50

func newHistogram(durations []time.Duration) histogram {
	h := make(histogram)
	for _, d := range durations {
		h[int(math.Round(bucketsPerDecade*math.Log10(millis(max(d, time.Microsecond)))))]++
	}
	return h
}

// percentile returns the nearest rank in milliseconds, or 0 without durations. It sorts them.
func percentile(durations []time.Duration, percent int) float64 {
	if len(durations) == 0 {
		return 0
	}
	slices.Sort(durations)
	return millis(durations[(percent*len(durations)-1)/100])
}

// Summarize derives a sample from the batches of a run. What never happened to a batch counts as
// happening when the run ended.
func (l *Load) Summarize(r *sim.Result) Sample {
	var s Sample
	var waits, endToEnd []time.Duration
	var onTime, ackedDuringLoad, deleted int
	binOf := func(at time.Duration) int { return int((at - l.WarmUp) * timelineBins / l.Duration) }
	for _, b := range r.Batches {
		waits = append(waits, b.Wait)
		s.MaxWait[binOf(b.Due)] = max(s.MaxWait[binOf(b.Due)], millis(b.Wait))
		longest := b.Wait
		if l.Groups > 0 {
			latency := cmp.Or(b.Consumed, r.Virtual) - b.Due
			longest = max(longest, latency)
			endToEnd = append(endToEnd, latency)
			s.MaxEndToEnd[binOf(b.Due)] = max(s.MaxEndToEnd[binOf(b.Due)], millis(latency))
		}
		if left := l.WarmUp + l.Duration - b.Due; longest > left && left > max(l.Deadline, time.Second) {
			s.IsBehindAtEnd = true
		}
		if b.Fate == sim.BatchDeleted { // it may have been lost before retention passed its offset
			deleted += b.Records
		}
		if b.Acked > 0 && b.Wait <= l.Deadline {
			onTime++
		}
		if b.Acked > 0 && b.Acked < l.WarmUp+l.Duration {
			s.Acked[binOf(b.Acked)] += b.Records
			ackedDuringLoad += b.Records
		}
	}
	totals := r.BatchTotals()
	s.Latencies, s.EndToEnd = newHistogram(waits), newHistogram(endToEnd)
	s.Values = map[string]float64{
		Throughput.Name:   float64(ackedDuringLoad) * float64(l.RecordBytes) / l.Duration.Seconds(),
		LatencyP50.Name:   percentile(waits, 50),
		LatencyP99.Name:   percentile(waits, 99),
		LongestWait.Name:  millis(totals.LongestWait),
		availability.Name: 100 * float64(onTime) / float64(l.batches()),
		EndToEndP99.Name:  percentile(endToEnd, 99),
		EndToEndP50.Name:  percentile(endToEnd, 50),
		BacklogRate.Name:  l.backlogRate(r),
		lost.Name:         float64(totals.LostRecords),
		Unacked.Name:      float64(l.batches()*l.BatchRecords - totals.AckedRecords),
		unverified.Name:   float64(totals.UnverifiedRecords + deleted),
	}
	if r.Measurements != nil {
		s.Values[traffic.Name] = float64(r.Measurements.BytesSent) / l.Duration.Seconds()
	}
	if r.Load != nil {
		l.addClientResults(&s, r.Load)
	}
	if len(r.Violations) > 0 {
		s.Violation = sim.PreferredName(r.Violations[0].Invariant) + ": " + r.Violations[0].Detail
	}
	return s
}

func (l *Load) addClientResults(s *Sample, r *sim.LoadResult) {
	s.Values[crossZone.Name] = float64(r.CrossZoneBytes) / l.Duration.Seconds()
	s.Values[produceRequests.Name] = float64(r.ProduceRequests) / l.Duration.Seconds()
	s.Values[batchRecords.Name] = float64(r.ProducedRecords) / float64(max(r.ProducedBatches, 1))
	s.Values[LongestPause.Name], s.Values[PausedTime.Name] = millis(r.LongestPause), millis(r.PausedTime)
	s.Values[Reprocessed.Name] = float64(r.ReprocessedRecords)
	s.HasTimeouts, s.HasExpired = r.TimedOutRequests > 0, r.ExpiredRecords > 0
	s.FallsBehind = r.ProducersFallBehind || r.ReadersFallBehind
	durationOf := func(m Metric) time.Duration { return time.Duration(s.Values[m.Name] * float64(time.Millisecond)) }
	s.LimitedBy = l.limitOf(r, durationOf(LatencyP99), durationOf(EndToEndP99))
}

// backlogRate returns how fast the backlog reader got the records that preceded its start.
func (l *Load) backlogRate(r *sim.Result) float64 {
	start := l.WarmUp + l.BacklogAt
	end, records := start+1, 0
	for _, b := range r.Batches {
		switch {
		case b.Acked == 0 || b.Acked >= start:
		case b.Replayed > 0:
			end, records = max(end, b.Replayed), records+b.Records
		case b.Fate != sim.BatchLost && b.Fate != sim.BatchDeleted:
			end = r.Virtual
		}
	}
	return float64(records) * float64(l.RecordBytes) / (end - start).Seconds()
}

// compareHarm orders samples from the best to the worst.
func compareHarm(a, b *Sample) int {
	by := func(m Metric) int { return cmp.Compare(a.Values[m.Name], b.Values[m.Name]) }
	byViolation := min(len(a.Violation), 1) - min(len(b.Violation), 1)
	return cmp.Or(byViolation, by(lost), by(Unacked), -by(availability), by(PausedTime), by(LongestWait))
}
