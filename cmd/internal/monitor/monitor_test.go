package monitor

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/httpguard"
	"barnabas/core"
	"barnabas/core/api"
	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/replica"
	"barnabas/core/share"
	"barnabas/core/tier"
	"barnabas/disk"
	listen "barnabas/net"
	"barnabas/net/objectstore"
	"barnabas/net/server"
)

// fakeBroker returns the metrics that a test sets. The stories of cmd/barnabas monitor a real
// broker.
type fakeBroker struct {
	metrics core.Metrics
	stuck   bool
	lagging int
}

func (s *fakeBroker) Metrics(ctx context.Context) (core.Metrics, error) {
	return s.metrics, s.Turns(ctx)
}

func (s *fakeBroker) Readiness(ctx context.Context) (core.Metrics, error) { return s.Metrics(ctx) }

func (s *fakeBroker) Counts() listen.Counts { return listen.Counts{Rejected: 3, Delayed: 4} }
func (s *fakeBroker) Certificates() []server.Certificate {
	return []server.Certificate{{Listener: "SSL", Expires: time.Now().Add(36 * time.Hour)}}
}
func (s *fakeBroker) FreeBytes() int64       { return 1000 }
func (s *fakeBroker) DroppedLogLines() int64 { return 7 }

func (s *fakeBroker) Warnings() map[string]int64 { return map[string]int64{"quorum.no_leader": 2} }

func (s *fakeBroker) LoopBusyTime() time.Duration { return 1500 * time.Millisecond }

func (s *fakeBroker) Views() disk.ViewCounts { return disk.ViewCounts{Cached: 3, Mapped: 2, Read: 1} }

func (s *fakeBroker) StoreCache() objectstore.CacheCounts {
	return objectstore.CacheCounts{Hits: 8, Misses: 9}
}

func (s *fakeBroker) Turns(context.Context) error {
	if s.stuck {
		return context.DeadlineExceeded
	}
	return nil
}

func get(t *testing.T, s *Server, path string) (int, string) {
	t.Helper()
	response, err := http.Get("http://" + s.Address() + path)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(body)
}

func startServer(t *testing.T, b Broker) *Server {
	t.Helper()
	s, err := Start("127.0.0.1:0", "devel", b, nil, false)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func TestHealth(t *testing.T) {
	b := &fakeBroker{}
	s := startServer(t, b)
	for _, c := range []struct {
		name        string
		set         func()
		live, ready string
	}{
		{"starting", func() {}, `200 {"live":true}`, `503 {"ready":false,"reason":"the broker is starting or stopping"}`},
		{"waiting", func() { b.metrics.Waits = "node 2: no answer" }, `200 {"live":true}`, `503 {"ready":false,"reason":"node 2: no answer"}`},
		{"ready", func() { b.metrics.Ready, b.metrics.Waits = true, "" }, `200 {"live":true}`, `200 {"ready":true}`},
		{"broken", func() { b.metrics.Failure = errors.New("disk") }, `200 {"live":true}`, `503 {"ready":false,"reason":"disk"}`},
		{
			"stuck", func() { b.stuck = true }, `503 {"live":false,"reason":"the broker's event loop did not run within 5s"}`,
			`503 {"ready":false,"reason":"the broker's event loop did not respond within 5s"}`,
		},
	} {
		c.set()
		for path, want := range map[string]string{"/livez": c.live, "/readyz": c.ready} {
			code, body := get(t, s, path)
			if got := fmt.Sprintf("%d %s", code, strings.TrimSpace(body)); got != want {
				t.Errorf("%s: %s: got %s, want %s", c.name, path, got, want)
			}
		}
	}
	if code, _ := get(t, s, "/metrics"); code != http.StatusInternalServerError {
		t.Errorf("a scrape of a stuck broker is answered with %d", code)
	}
	if code, _ := get(t, s, "/nothing"); code != http.StatusNotFound {
		t.Errorf("a page that is not there is answered with %d", code)
	}
}

var seriesLine = regexp.MustCompile(`(?m)^(barnabas_[a-z_]+)[{ ]`)

// TestEveryFamilyIsListedAndThere checks that the served families are exactly the documented ones.
func TestEveryFamilyIsListedAndThere(t *testing.T) {
	b := &fakeBroker{metrics: core.Metrics{ByTopic: []core.TopicMetrics{{Topic: "orders", Traffic: replica.Traffic{ProducedRecords: 3}}}}}
	b.metrics.Traffic.Requests[0].Observe(1)
	b.metrics.Refused = []core.ProduceErrorCount{{Error: protocol.ErrKafkaStorageError, Partitions: 5}}
	b.metrics.Quarantined = map[string]int64{}
	disk := &b.metrics.DiskIO
	disk.ByClass, disk.BytesPerSecond = slices.Grow(disk.ByClass, 1)[:1], 1<<20 // the type of a row is internal to core
	disk.ByClass[0].Bytes, disk.ByClass[0].Waited = 7, 2*time.Second
	b.metrics.LastErrors = map[string]env.Timestamp{"replica.data_loss": 1500}
	b.metrics.RequestErrors = map[core.RequestError]int64{{APIKey: protocol.KeyFetch, Error: protocol.ErrOffsetOutOfRange}: 2}
	b.metrics.ByGroupTopic = []core.GroupTopicMetrics{{Group: "a\xff", Topic: "orders", Expired: 1, BeyondEnd: 1, WaitingSince: 2500}, {Group: `"a\xff"`, Topic: "orders"}}
	b.metrics.Rejections, b.metrics.ReassignmentProgress = b.metrics.RequestErrors, 1
	b.metrics.Node = core.NodeMetrics{ClusterID: "C", ID: 1, IsBroker: true, MissingBrokers: []int32{2}, MissingVoters: []int32{2}}
	b.metrics.Blocked = map[string]int{"disk-full": 1}
	b.metrics.LastBackup = 2500
	b.metrics.Throttled[quota.Consume] = api.ThrottleStats{Responses: 2, Time: 3 * time.Second}
	b.metrics.ByPartition = []core.PartitionMetrics{{Topic: "orders", Partition: 1, Start: 2, End: 9, Late: time.Hour}}
	b.metrics.ByPartition = append(b.metrics.ByPartition,
		core.PartitionMetrics{Topic: "tiered", LocalBytes: 10, Tiered: &tier.Status{RemoteBytes: 70, LagBytes: 6}},
		core.PartitionMetrics{Topic: "unlisted", LocalBytes: 20, Tiered: &tier.Status{RemoteBytes: -1, LagBytes: -1}})
	b.metrics.Tiered = &core.TieredMetrics{Stats: tier.Stats{Puts: 1, Gets: 2, Lists: 3, Deletes: 4}, RemoteBytes: 70, Unlisted: 1}
	b.metrics.ByGroup = []core.GroupMetrics{{Group: "a\xff", Topic: "orders", Lag: 1}, {Group: "a\xfe", Topic: "orders", Lag: 4}}
	b.metrics.ByQueue = []api.SharePartitionStats{{Group: "workers", Topic: "jobs", TriesMax: 5, Counts: share.Counts{End: 3, Open: 2}, Stuck: []share.Stuck{
		{First: 1, Last: 2, Tries: 4, Member: "w", Next: 8 * time.Second, Why: share.LockExpired},
	}}}
	s := startServer(t, b)
	const want = `{"group":"workers","topic":"jobs","partition":0,"start":0,"end":3,"open":2,"locked":0,"tries_max":5,"stuck":[{"first_offset":1,"last_offset":2,"tries":4,"member":"w","next_seconds":8,"why":"lock ended"}]}` + "\n"
	if _, queues := get(t, s, "/queues?group=workers"); queues != want {
		t.Errorf("/queues says %s", queues)
	}
	if _, queues := get(t, s, "/queues?group=others"); queues != "" {
		t.Errorf("of another group /queues says %s", queues)
	}
	_, body := get(t, s, "/metrics")
	existing := make(map[string]bool)
	for _, found := range seriesLine.FindAllStringSubmatch(body, -1) {
		name := found[1]
		for _, end := range []string{"_bucket", "_sum", "_count"} {
			name = strings.TrimSuffix(name, end)
		}
		existing[name] = true
	}
	for _, row := range Families() {
		if !existing[row.Name] {
			t.Errorf("%s is documented and not served", row.Name)
		}
		delete(existing, row.Name)
	}
	for name := range existing {
		t.Errorf("%s is served and not documented", name)
	}
	for _, want := range []string{
		"\nbarnabas_topic_produced_records_total{topic=\"orders\"} 3\n", "\nbarnabas_request_seconds_bucket{api=\"Produce\",le=\"5e-05\"} 1\n",
		"\nbarnabas_produce_errors_total{error=\"KAFKA_STORAGE_ERROR\"} 5\n",
		"\nbarnabas_throttled_answers_total{quota=\"consumer_byte_rate\"} 2\n", "\nbarnabas_throttle_seconds_total{quota=\"consumer_byte_rate\"} 3\n",
		"\nbarnabas_partition_end_offset{partition=\"1\",topic=\"orders\"} 9\n",
		`barnabas_group_lag_records{group="\"a\\xfe\"",partition="0",topic="orders"} 4`,
		"\nbarnabas_disk_io_bytes_total{class=\"commit\"} 7\n", "\nbarnabas_disk_io_wait_seconds_total{class=\"commit\"} 2\n",
		"\nbarnabas_event_loop_busy_seconds_total 1.5\n",
		`barnabas_remote_requests_total{operation="list"} 3`, `barnabas_remote_cache_reads_total{result="miss"} 9`,
		`barnabas_partition_local_bytes{partition="0",topic="unlisted"} 20`,
		"\nbarnabas_partition_remote_bytes{partition=\"0\",topic=\"tiered\"} 70\n# HELP", // no series for an unknown size
		`barnabas_last_error_timestamp_seconds{event="replica.data_loss"} 1.5`,
		`barnabas_request_errors_total{api="Fetch",error="OFFSET_OUT_OF_RANGE"} 2`,
		"\nbarnabas_log_lines_dropped_total 7\n",
		`barnabas_node_info{cluster_id="C",node_id="1",role="broker"} 1`, `barnabas_cluster_missing_node{node_id="2",role="voter"} 1`,
		`barnabas_group_topic_waiting_since_timestamp_seconds{group="\"a\\xff\"",topic="orders"} 2.5`,
		"\nbarnabas_disk_free_bytes 1000\n", "\ngo_goroutines ", "\nprocess_resident_memory_bytes ",
	} {
		if !strings.Contains(body, want) {
			t.Errorf("there is no %q in\n%s", want, body)
		}
	}
}

// TestTopicsAreBounded checks that the series stay bounded and that no counter decreases as topics
// are created and deleted.
func TestTopicsAreBounded(t *testing.T) {
	var bound topicLimiter
	many := func(from, to int, records int64) []core.TopicMetrics {
		var all []core.TopicMetrics
		for i := from; i < to; i++ {
			all = append(all, core.TopicMetrics{Topic: fmt.Sprintf("topic-%05d", i), Traffic: replica.Traffic{ProducedRecords: records}})
		}
		return all
	}
	others := func(all []core.TopicMetrics) int64 {
		if last := all[len(all)-1]; last.Topic == otherTopics {
			return last.ProducedRecords
		}
		return -1
	}
	if got := bound.limit(many(0, maxTopics, 1)); len(got) != maxTopics || others(got) != -1 {
		t.Errorf("%d topics, others %d", len(got), others(got))
	}
	if got := bound.limit(many(0, 3*maxTopics, 1)); len(got) != maxTopics+1 || others(got) != 2*maxTopics {
		t.Errorf("%d topics, others %d", len(got), others(got))
	}
	// Delete the tracked topics and half of the others. The remaining ones must stay aggregated.
	got := bound.limit(many(2*maxTopics, 3*maxTopics, 2))
	if len(got) != 1 || others(got) != maxTopics+2*maxTopics {
		t.Errorf("%d topics, others %d", len(got), others(got))
	}
	if got := bound.limit(append(many(0, 1, 7), many(2*maxTopics, 3*maxTopics, 2)...)); len(got) != 2 || got[0].ProducedRecords != 7 {
		t.Errorf("a new topic has no series of its own: %v", got)
	}
}

func TestIdleConnectionsDoNotHideHealth(t *testing.T) {
	s := startServer(t, &fakeBroker{})
	dial := func() net.Conn {
		c, err := net.Dial("tcp", s.Address())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	probe := func() *bufio.Reader {
		c := dial()
		_ = c.SetDeadline(time.Now().Add(20 * time.Second)) // less than the server's idle timeout
		if _, err := io.WriteString(c, "GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		r := bufio.NewReader(c)
		response, err := http.ReadResponse(r, nil)
		if err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("/livez: %v, %v", response, err)
		}
		_ = response.Body.Close()
		return r
	}
	oldest, ended := probe(), make(chan error, 1)
	go func() {
		_, err := oldest.ReadByte()
		ended <- err
	}()
	// The server sees a connection as idle only some time after its response, and spares it until
	// then. On a busy machine, it can therefore take many newer connections to evict it.
	for probes := 1; probes <= 100*httpguard.MaxConnections; probes++ {
		probe()
		if probes >= 2*httpguard.MaxConnections && len(ended) > 0 {
			break
		}
	}
	if err := <-ended; err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the oldest idle connection is still open: %v", err)
	}
}

func TestForeignHostIsRejected(t *testing.T) {
	s := startServer(t, &fakeBroker{})
	w := httptest.NewRecorder()
	if s.server.Handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://page.example/metrics", nil)); w.Code != http.StatusForbidden {
		t.Errorf("the server responds to a foreign Host with %d", w.Code)
	}
}
