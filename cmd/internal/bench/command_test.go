package bench

import (
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli/clitest"
)

// TestBenchReport checks the report as a table and as JSON.
func TestBenchReport(t *testing.T) {
	f := &commandFlags{partitions: 4, recordBytes: 1024, producers: 1, consumers: 2, outstanding: 10, rate: 100, acks: "all", codec: "none", payload: "random"}
	r := &report{Mode: "e2e", Durability: "fsync", flags: f}
	r.server = serverUsage{before: ProcessUsage{CPU: time.Second}, after: ProcessUsage{CPU: 3 * time.Second, RSS: 50e6, MaxRSS: 60e6}, known: true}
	r.setResult(Result{Records: 200, Bytes: 200 * 1024, Window: 2 * time.Second, Errors: 1})
	want := `e2e: 100 records/s, records of 1024 bytes (random), 4 partitions, acks all, compression none, durability fsync
  throughput  100 records/s, 0.1 MB/s (200 records in 2.00 s)
  server      2.00 s CPU, 9765.62 s per GB; RSS 50 MB, peak 60 MB
  errors      1
`
	if got := r.format(false); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	want = `{"mode":"e2e","durability":"fsync","settings":{"partitions":4,"record_bytes":1024,"producers":1,"consumers":2,"outstanding":10,` +
		`"rate":100,"acks":"all","compression":"none","linger_ms":0,"payload":"random"},"records":200,"bytes":204800,"seconds":2,` +
		`"records_per_second":100,"bytes_per_second":102400,"errors":1,` +
		`"server":{"cpu_seconds":2,"cpu_seconds_per_gb":9765.625,"rss_bytes":50000000,"rss_max_bytes":60000000}}` + "\n"
	if got := r.format(true); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestBenchUsage(t *testing.T) {
	for words, want := range map[string]string{
		"bench prodce":             `barnabas bench: unknown mode "prodce"; did you mean barnabas bench produce`,
		"bench produce consume":    "barnabas bench: specify at most one mode",
		"bench --record-bytes 1":   "barnabas bench: --record-bytes 1 is out of range: must be 8 to 1000000",
		"bench --rate -1":          "barnabas bench: --duration and --prefill-bytes must be positive",
		"bench --rate NaN":         `barnabas bench: invalid argument "NaN" for "--rate" flag`,
		"bench --payload zeros":    `barnabas bench: --payload "zeros" is not one of random, text`,
		"bench --acks most":        `barnabas bench: --acks "most" is not one of all, 1, 0`,
		"bench --server-pid -3":    "barnabas bench: --server-pid -3 is out of range",
		"bench -c retention.sm=10": "barnabas bench: unknown topic config retention.sm; the nearest is retention.ms",
	} {
		p := clitest.New(Command())
		if code := p.Run(strings.Fields(words)); code != 2 || !strings.HasPrefix(p.Err.String(), want) {
			t.Errorf("%s: exit %d, %s\nwant %s", words, code, p.Err.String(), want)
		}
	}
}
