package workload

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/linearizability"
	"barnabas/net/brokertest"
)

type testCluster struct {
	net.Dialer
	address string
}

func (c *testCluster) NewClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(c.address))...)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startRecorder returns once every workload has made progress.
func startRecorder(t *testing.T, workloads ...string) (*Recorder, *brokertest.Broker) {
	if testing.Short() {
		t.Skip("runs in real time")
	}
	t.Parallel()
	broker := brokertest.Start(t, "log.cleaner.backoff.ms=100", "group.initial.rebalance.delay.ms=0")
	r, err := New(&testCluster{address: broker.Address()}, Options{
		Prefix: "test", Workloads: workloads, Rate: 200, Partitions: 1, Timeout: 2 * time.Minute,
		TopicConfigs: map[string]string{"segment.ms": "500"},
	})
	must(t, err)
	t.Cleanup(r.Close)
	must(t, r.Prepare(t.Context()))
	r.Start(t.Context())
	must(t, r.retry(t.Context(), func(context.Context) error {
		r.mu.Lock()
		defer r.mu.Unlock()
		if slices.ContainsFunc(workloads, func(w string) bool { return !r.progressed[w] }) {
			return fmt.Errorf("progress: %v", r.progressed)
		}
		if r.runs(Compaction) && r.recording.Counts.Compacted == 0 {
			return errors.New("nothing was compacted")
		}
		return nil
	}))
	return r, broker
}

func findings(t *testing.T, h *linearizability.History) string {
	report, err := linearizability.CheckAll(h, linearizability.Windows{})
	must(t, err)
	var text strings.Builder
	for i := range report.Findings {
		fmt.Fprintln(&text, h.Describe(&report.Findings[i]))
	}
	return text.String()
}

func TestAllWorkloadsPassAndCleanUp(t *testing.T) {
	r, _ := startRecorder(t, Names...)
	admin := kadm.NewClient(r.admin)
	_, err := admin.CreateTopic(t.Context(), 1, 1, nil, "test-other")
	must(t, err)
	awaitAllChecks(t, r)
	recording := r.Finish(t.Context())
	if found := findings(t, recording.History); found != "" || len(recording.Doubts)+len(recording.Stalls) > 0 {
		t.Errorf("doubts: %q, stalls: %q, findings:\n%s", recording.Doubts, recording.Stalls, found)
	}
	if c := recording.Counts; len(recording.Violations) > 0 || c.LostResponses == 0 || c.ProcessedInputs == 0 {
		t.Errorf("violations: %q, counts: %+v", recording.Violations, c)
	}
	must(t, r.Cleanup(t.Context()))
	topics, err := admin.ListTopics(t.Context())
	must(t, err)
	groups, err := admin.ListGroups(t.Context())
	must(t, err)
	if left := append(topics.Names(), groups.Groups()...); !slices.Equal(left, []string{"test-other"}) {
		t.Errorf("topics and groups after the cleanup: got %v, want only test-other", left)
	}
}

func TestTamperingIsFound(t *testing.T) {
	r, _ := startRecorder(t, Producers, Transactions, Compaction)
	// The writer overwrites its active keys, so only an earlier key shows the forged tombstone.
	awaitState(t, r, "earlier keys", func() bool { return r.compacted[0].earlyWrites > 15*writesPerKey })
	garbled := r.plain[0].newRecord(recordID{})
	garbled.Value = []byte("garbage")
	records := []*kgo.Record{garbled}
	r.update(func(h *linearizability.History, _ int64) {
		aborted := slices.IndexFunc(h.Transactions.Transactions, func(t linearizability.Transaction) bool {
			return t.Outcome == linearizability.OK && !t.Commits && t.Writes[0].Partition == r.compacted[0].name
		})
		records = append(records, r.compacted[0].newRecord(recordID{uint32(aborted), 0}))
		for _, o := range h.Operations {
			if o.Kind == linearizability.Set {
				_, key, _ := strings.Cut(o.Register.Key, "/")
				records = append(records, &kgo.Record{Topic: r.name(Compaction), Key: []byte(key)})
			}
		}
	})
	must(t, r.admin.ProduceSync(t.Context(), records...).FirstErr())
	found := findings(t, r.Finish(t.Context()).History)
	for _, want := range []string{"unwritten: producers-0", "G1a: compaction-0", "register-lost: compaction-0/key-"} {
		if !strings.Contains(found, want) {
			t.Errorf("findings lack %q:\n%s", want, found)
		}
	}
}

func TestDeletedRecordsAreLost(t *testing.T) {
	r, _ := startRecorder(t, Producers)
	var offsets kadm.Offsets
	offsets.AddOffset(r.name(Producers), 0, -1, -1) // up to the high watermark
	_, err := kadm.NewClient(r.admin).DeleteRecords(t.Context(), offsets)
	must(t, err)
	if found := findings(t, r.Finish(t.Context()).History); !strings.Contains(found, "lost-write: producers-0") {
		t.Errorf("findings lack a lost write:\n%s", found)
	}
}

func TestUnreachableClusterIsInconclusiveNotALoss(t *testing.T) {
	r, broker := startRecorder(t, Producers, Transactions)
	broker.Kill()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	recording := r.Finish(ctx)
	if found := findings(t, recording.History); found != "" || len(recording.Doubts) == 0 || len(recording.Stalls) > 0 {
		t.Errorf("doubts: %q, stalls: %q, findings:\n%s", recording.Doubts, recording.Stalls, found)
	}
}
