//go:build synctests

package backup_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/core/protocol"
	"barnabas/sim/clustertest"
)

const inputPartitions = 3

// outputsOf returns what the loop writes for an input: a record in a tiered topic, and a value or a
// tombstone in a compacted one. Keys fall out of use, so a lost value or tombstone stays visible.
func outputsOf(partition int32, offset int64) (output, change *kgo.Record) {
	id := fmt.Appendf(nil, "%d/%d", partition, offset)
	change = &kgo.Record{Topic: "table", Key: fmt.Appendf(nil, "%d/%d/%d", partition, offset/12, offset%3), Value: id}
	if offset%5 == 0 {
		change.Value = nil
	}
	return &kgo.Record{Topic: "output", Partition: int32(offset % 2), Value: id}, change
}

// runLoop processes the input exactly once, and aborts some transactions.
func runLoop(ctx context.Context, options ...kgo.Opt) {
	session, err := kgo.NewGroupTransactSession(append(options,
		kgo.TransactionalID("loop"), kgo.ConsumerGroup("loop"), kgo.InstanceID("loop"), kgo.ConsumeTopics("input"),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.FetchMaxWait(200*time.Millisecond), kgo.WithContext(ctx))...)
	if err != nil {
		panic(err)
	}
	// Once the client's context is canceled, only Close fails the records that ProduceSync waits for.
	stop := context.AfterFunc(ctx, session.Close)
	defer func() {
		if stop() {
			session.Close()
		}
	}()
	for n := 1; err == nil; n++ {
		fetches := session.PollFetches(ctx)
		if fetches.Err() != nil || session.Begin() != nil {
			return
		}
		var records []*kgo.Record
		for _, r := range fetches.Records() {
			output, change := outputsOf(r.Partition, r.Offset)
			records = append(records, output, change)
		}
		isWritten := session.ProduceSync(ctx, records...).FirstErr() == nil
		_, err = session.End(ctx, kgo.TransactionEndTry(isWritten && n%7 != 0))
	}
}

// background repeats actions until it is stopped.
type background struct {
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
}

func newBackground(t *testing.T) *background {
	ctx, cancel := context.WithCancel(t.Context())
	return &background{ctx: ctx, cancel: cancel}
}

func (b *background) repeat(pause time.Duration, action func(ctx context.Context)) {
	b.running.Go(func() {
		for b.ctx.Err() == nil {
			action(b.ctx)
			time.Sleep(pause)
		}
	})
}

func (b *background) stop() {
	b.cancel()
	b.running.Wait()
}

// startLoad runs the loop, and everything that removes records. Faults make some requests fail.
func (s *site) startLoad(load *background, acknowledged *atomic.Int64) {
	s.CreateTopic("input", inputPartitions)
	s.CreateTopic("output", 2, "remote.storage.enable=true", "segment.ms=2000", "local.retention.ms=2000")
	s.CreateTopic("table", 1, compacted...)
	s.CreateTopic("events", 1, "segment.ms=1000", "retention.ms=4000")
	load.repeat(time.Second, func(ctx context.Context) { runLoop(ctx, s.options()...) })
	load.repeat(100*time.Millisecond, func(ctx context.Context) {
		input := &kgo.Record{Topic: "input", Partition: int32(acknowledged.Load() % inputPartitions)}
		if s.client.ProduceSync(ctx, input, &kgo.Record{Topic: "events"}).FirstErr() == nil {
			acknowledged.Add(1)
		}
	})
	load.repeat(3*time.Second, func(ctx context.Context) { // as Kafka Streams does with a repartition topic
		if committed, err := s.admin.FetchOffsets(ctx, "loop"); err == nil && committed.Ok() {
			_, _ = s.admin.DeleteRecords(ctx, committed.Offsets())
		}
	})
	load.repeat(5*time.Second, func(ctx context.Context) {
		_, _ = s.admin.DeleteTopic(ctx, "scratch")
		_, _ = s.admin.CreateTopic(ctx, 1, 3, nil, "scratch")
		s.client.PurgeTopicsFromClient("scratch")
		s.client.Produce(ctx, &kgo.Record{Topic: "scratch"}, nil)
	})
}

// slowCut makes each step of a cut last longer than a transaction of the loop.
func slowCut(m protocol.Message) {
	if request, ok := m.(*protocol.DescribeClusterRequest); ok && len(request.Backup.Logs) > 1 {
		time.Sleep(150 * time.Millisecond)
	}
}

// takenPoint is a restore point, and the number of inputs that were acknowledged before its backup.
type takenPoint struct {
	result
	name, target string
	inputs       int64
}

// The cluster is simulated, and each restore point then continues on a real broker.
func TestSimRestoredLoopIsExactlyOnce(t *testing.T) {
	var points []takenPoint
	root := t.TempDir()
	tiered := []string{
		"remote.log.storage.system.enable=true", "remote.log.storage.url=s3://simulated", "remote.log.manager.task.interval.ms=500",
	}
	clustertest.Explore(t, 1, 3, func(t *testing.T, c *clustertest.Cluster) {
		s, load, backups := newSite(t, c, fmt.Sprint(root, "/", len(points))), newBackground(t), newBackground(t)
		defer load.stop()
		defer backups.stop()
		var acknowledged atomic.Int64
		s.startLoad(load, &acknowledged)
		time.Sleep(10 * time.Second)
		local, err := s.admin.ListLocalLogStartOffsets(t.Context(), "output")
		if err != nil || local["output"][0].Offset <= 0 {
			t.Fatalf("no output is only in the object store: %v, %v", local, err)
		}
		backups.repeat(4*time.Second, func(context.Context) {
			inputs := acknowledged.Load()
			r := s.backupWith(slowCut, "--rate", "40KB/s", "--timeout", "3m")
			points = append(points, takenPoint{r, t.Name(), s.target, inputs})
		})
		time.Sleep(time.Second)
		leader := c.Leader("table", 0)
		leader.Kill()
		time.Sleep(5 * time.Second)
		leader.Restart()
		c.Settle()
		c.RandomFaults(20*time.Second, clustertest.BrokerFaults)
	}, slices.Concat(eagerCleanup, tiered)...)
	for _, p := range points {
		t.Run("restore of "+p.name, func(t *testing.T) {
			t.Parallel()
			t.Log(p.stderr)
			// A backup that reaches no broker at its start fails at once.
			if p.code != 0 {
				p.expect(t, 1, "barnabas backup create: cannot reach")
				return
			}
			continueLoop(t, p)
		})
	}
	if len(points) == 0 || points[0].code != 0 {
		t.Error("the first backup created no restore point")
	}
}

func continueLoop(t *testing.T, p takenPoint) {
	b, loop := startRestored(t, p.target, p.Point), newBackground(t)
	defer loop.stop()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	client := connect(t, b, kgo.RecordPartitioner(kgo.ManualPartitioner()))
	// The restored inputs end at the last record or, if all were deleted, at the log start offset. New
	// ones follow after a gap.
	starts, err := kadm.NewClient(client).ListStartOffsets(ctx, "input")
	check(t, cmp.Or(err, starts.Error()))
	var last []*kgo.Record // one further input for each partition
	for partition := range int32(inputPartitions) {
		last = append(last, &kgo.Record{Topic: "input", Partition: partition})
	}
	check(t, client.ProduceSync(ctx, last...).FirstErr())
	var ends [inputPartitions]int64
	starts.Each(func(o kadm.ListedOffset) { ends[o.Partition] = o.Offset })
	for _, r := range readCommitted(t, b, "input") {
		if r.Offset < last[r.Partition].Offset {
			ends[r.Partition] = r.Offset + 1
		}
	}
	loop.repeat(10*time.Millisecond, func(ctx context.Context) { runLoop(ctx, kgo.SeedBrokers(b.Address())) })
	for range time.Tick(20 * time.Millisecond) {
		committed, err := kadm.NewClient(client).FetchOffsets(ctx, "loop")
		check(t, err)
		if !slices.ContainsFunc(last, func(r *kgo.Record) bool { return committed["input"][r.Partition].At <= r.Offset }) {
			break
		}
	}
	outputs, gotTable, wantTable, inputs := map[string]int{}, table{}, table{}, int64(0)
	for _, r := range readCommitted(t, b, "output") {
		outputs[string(r.Value)]++
	}
	for _, r := range readCommitted(t, b, "table") {
		gotTable.apply(0, r.Key, r.Value)
	}
	for _, r := range last {
		inputs += ends[r.Partition]
		for offset := range ends[r.Partition] + 1 {
			if offset == ends[r.Partition] {
				offset = r.Offset
			}
			output, change := outputsOf(r.Partition, offset)
			wantTable.apply(0, change.Key, change.Value)
			if n := outputs[string(output.Value)]; n != 1 {
				t.Fatalf("outputs of input %s: got %d, want 1", output.Value, n)
			}
		}
	}
	if inputs < p.inputs || len(outputs) != int(inputs)+len(last) {
		t.Errorf("%d inputs were acknowledged, %d restored and %d added, with %d outputs", p.inputs, inputs, len(last), len(outputs))
	}
	if !maps.Equal(gotTable, wantTable) {
		t.Errorf("table: got %v, want %v", gotTable, wantTable)
	}
}
