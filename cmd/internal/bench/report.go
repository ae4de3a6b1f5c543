package bench

import (
	"fmt"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
)

// report is the output of the command.
type report struct {
	Mode             string         `json:"mode"`
	Durability       string         `json:"durability"` // the broker's config; "" if unknown
	Settings         reportSettings `json:"settings"`
	Records          int64          `json:"records"`
	Bytes            int64          `json:"bytes"`
	Seconds          float64        `json:"seconds"`
	RecordsPerSecond float64        `json:"records_per_second"`
	BytesPerSecond   float64        `json:"bytes_per_second"`
	Errors           int64          `json:"errors"`
	Latency          *reportLatency `json:"latency_us,omitempty"`
	Server           *reportServer  `json:"server,omitempty"`

	flags  *commandFlags
	server serverUsage
}

type reportSettings struct {
	Partitions  int     `json:"partitions"`
	RecordBytes int     `json:"record_bytes"`
	Producers   int     `json:"producers"`
	Consumers   int     `json:"consumers"`
	Outstanding int     `json:"outstanding"`
	Rate        float64 `json:"rate"`
	Acks        string  `json:"acks"`
	Compression string  `json:"compression"`
	LingerMs    float64 `json:"linger_ms"`
	Payload     string  `json:"payload"`
	Prepared    bool    `json:"prepared,omitempty"`
}

type reportLatency struct {
	Count int64   `json:"count"`
	Mean  float64 `json:"mean"`
	P50   int64   `json:"p50"`
	P90   int64   `json:"p90"`
	P99   int64   `json:"p99"`
	P999  int64   `json:"p99_9"`
	Max   int64   `json:"max"`
}

type reportServer struct {
	CPUSeconds float64 `json:"cpu_seconds"`
	CPUPerGB   float64 `json:"cpu_seconds_per_gb"`
	RSS        int64   `json:"rss_bytes"`
	MaxRSS     int64   `json:"rss_max_bytes"`
}

// serverUsage is the broker's resource usage at the start and end of the measurement window.
type serverUsage struct {
	before, after ProcessUsage
	known         bool
}

func (u *serverUsage) begin(pid int) {
	if pid > 0 {
		u.before, _ = ReadProcessUsage(pid)
	}
}

func (u *serverUsage) end(pid int) {
	if pid > 0 {
		var err error
		u.after, err = ReadProcessUsage(pid)
		u.known = err == nil && u.before.RSS > 0
	}
}

// setResult fills in the report. The run must have finished.
func (r *report) setResult(result Result) {
	f := r.flags
	r.Settings = reportSettings{
		Partitions: f.partitions, RecordBytes: f.recordBytes, Producers: f.producers, Consumers: f.consumers, Outstanding: f.outstanding,
		Rate: f.rate, Acks: f.acks, Compression: f.codec, LingerMs: float64(f.linger) / float64(time.Millisecond), Payload: f.payload,
		Prepared: f.prepared,
	}
	r.Records, r.Bytes, r.Errors, r.Seconds = result.Records, result.Bytes, result.Errors, result.Window.Seconds()
	if r.Seconds > 0 {
		r.RecordsPerSecond, r.BytesPerSecond = float64(r.Records)/r.Seconds, float64(r.Bytes)/r.Seconds
	}
	if h := result.Latency; h != nil && h.TotalCount() > 0 {
		r.Latency = &reportLatency{
			Count: h.TotalCount(), Mean: h.Mean(), P50: h.ValueAtQuantile(50), P90: h.ValueAtQuantile(90),
			P99: h.ValueAtQuantile(99), P999: h.ValueAtQuantile(99.9), Max: h.Max(),
		}
	}
	if r.server.known {
		r.Server = &reportServer{
			CPUSeconds: (r.server.after.CPU - r.server.before.CPU).Seconds(), RSS: r.server.after.RSS, MaxRSS: r.server.after.MaxRSS,
		}
		if r.Bytes > 0 {
			r.Server.CPUPerGB = r.Server.CPUSeconds / (float64(r.Bytes) / 1e9)
		}
	}
}

func (r *report) format(asJSON bool) string {
	var b strings.Builder
	if asJSON {
		cli.WriteJSON(&b, r)
		return b.String()
	}
	s := r.Settings
	load := "unlimited rate"
	if s.Rate > 0 {
		load = fmt.Sprintf("%g records/s", s.Rate)
	}
	durability := r.Durability
	if durability == "" {
		durability = "unknown"
	}
	fmt.Fprintf(&b, "%s: %s, records of %d bytes (%s), %d partitions, acks %s, compression %s, durability %s\n",
		r.Mode, load, s.RecordBytes, s.Payload, s.Partitions, s.Acks, s.Compression, durability)
	fmt.Fprintf(&b, "  throughput  %.0f records/s, %.1f MB/s (%d records in %.2f s)\n", r.RecordsPerSecond, r.BytesPerSecond/1e6, r.Records, r.Seconds)
	if l := r.Latency; l != nil {
		fmt.Fprintf(&b, "  latency ms  p50 %s  p90 %s  p99 %s  p99.9 %s  max %s  mean %s\n",
			formatMillis(float64(l.P50)), formatMillis(float64(l.P90)), formatMillis(float64(l.P99)), formatMillis(float64(l.P999)), formatMillis(float64(l.Max)), formatMillis(l.Mean))
	}
	if u := r.Server; u != nil {
		fmt.Fprintf(&b, "  server      %.2f s CPU, %.2f s per GB; RSS %.0f MB, peak %.0f MB\n",
			u.CPUSeconds, u.CPUPerGB, float64(u.RSS)/1e6, float64(u.MaxRSS)/1e6)
	}
	if r.Errors > 0 {
		fmt.Fprintf(&b, "  errors      %d\n", r.Errors)
	}
	return b.String()
}

func formatMillis(us float64) string { return fmt.Sprintf("%.2f", us/1000) }
