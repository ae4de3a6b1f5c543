//go:build e2e

package e2e

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/objectstore/s3test"
)

const mebibyte = 1 << 20

// tieredTopic is a tiered topic whose records can be verified from their partition and offset.
type tieredTopic struct {
	t          *testing.T
	name       string
	valueBytes int
	ends       []int64 // by partition
}

// createTieredTopic creates a topic with segments of 1 MiB that are evicted as soon as possible.
// The configs, as key=value, override that.
func createTieredTopic(t *testing.T, b *broker, name string, partitions, valueBytes int, configs ...string) *tieredTopic {
	t.Helper()
	createTopic(t, b, name, partitions, -1, append([]string{"remote.storage.enable=true", "segment.bytes=1048576", "local.retention.bytes=1"}, configs...)...)
	return &tieredTopic{t, name, valueBytes, make([]int64, partitions)}
}

func (topic *tieredTopic) value(partition int32, offset int64) []byte {
	var seed [32]byte
	binary.BigEndian.PutUint64(seed[:], uint64(partition)<<48|uint64(offset))
	value := make([]byte, topic.valueBytes)
	_, _ = rand.NewChaCha8(seed).Read(value)
	return value
}

// produce appends count records to each partition.
func (topic *tieredTopic) produce(b *broker, count int) {
	topic.t.Helper()
	c := newClient(topic.t, b, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.ProducerBatchMaxBytes(int32(max(topic.valueBytes+1000, 256<<10))), kgo.MaxBufferedBytes(16*mebibyte), kgo.UnknownTopicRetries(-1))
	defer c.Close()
	ctx, failure := testContext(topic.t), kgo.AbortingFirstErrPromise(c)
	for range count {
		for p := range int32(len(topic.ends)) {
			c.Produce(ctx, &kgo.Record{Topic: topic.name, Partition: p, Value: topic.value(p, topic.ends[p])}, failure.Promise())
			topic.ends[p]++
		}
	}
	if err := failure.Err(); err != nil {
		topic.t.Fatalf("produce: %v\n%s", err, b.stderr())
	}
}

// verify reads each partition from the offset to its end.
func (topic *tieredTopic) verify(b *broker, from int64) {
	topic.t.Helper()
	c := newClient(topic.t, b, kgo.ConsumeTopics(topic.name), kgo.ConsumeStartOffset(kgo.NewOffset().At(from)),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()))
	defer c.Close()
	read := make([]int64, len(topic.ends))
	for unfinished := len(read); unfinished > 0; {
		for _, r := range pollRecords(topic.t, testContext(topic.t), c) {
			if want := from + read[r.Partition]; r.Offset != want || !bytes.Equal(r.Value, topic.value(r.Partition, want)) {
				topic.t.Fatalf("partition %d: got offset %d with %.8x, want the record at %d", r.Partition, r.Offset, r.Value, want)
			}
			if read[r.Partition]++; r.Offset+1 == topic.ends[r.Partition] {
				unfinished--
			}
		}
	}
}

// localStarts returns the lowest local start offset of the topic's leaders and the sum of all, or -1.
func localStarts(t *testing.T, admin *kadm.Client, topic string) (lowest, sum int64) {
	starts, err := admin.ListLocalLogStartOffsets(testContext(t), topic)
	if cmp.Or(err, starts.Error()) != nil || len(starts[topic]) == 0 {
		return -1, -1
	}
	lowest = starts[topic][0].Offset
	starts.Each(func(o kadm.ListedOffset) { lowest, sum = min(lowest, o.Offset), sum+o.Offset })
	return lowest, sum
}

// awaitEvicted waits until no leader has more than localBytes of values on its disk. The timeout
// applies to each step of progress, because the store's speed determines the total time.
func (topic *tieredTopic) awaitEvicted(b *broker, localBytes int) {
	topic.t.Helper()
	c := newClient(topic.t, b)
	defer c.Close()
	lowest, sum := int64(-1), int64(-1)
	for lowest < topic.ends[0]-int64(localBytes/topic.valueBytes) {
		before := sum
		waitFor(topic.t, b, "eviction of "+topic.name, func() bool {
			time.Sleep(time.Duration(20+len(topic.ends)/4) * time.Millisecond) // polling is expensive
			lowest, sum = localStarts(topic.t, kadm.NewClient(c), topic.name)
			return sum > before
		})
	}
}

// segmentBytes returns the size of the segment files in a partition's directory.
func segmentBytes(dir string) (size int64) {
	files, _ := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, file := range files {
		if info, err := os.Stat(file); err == nil { // it may have been evicted since
			size += info.Size()
		}
	}
	return size
}

// TestRealTieredStorage reads evicted records after a kill, from each kind of store.
func TestRealTieredStorage(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"s3", "directory with three brokers"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			args, partitionDir := setFlags(newStoreProxy(t).configs()...), filepath.Join(dir, "orders-0")
			if kind != "s3" {
				args = append(setFlags(tieredConfigs("file://"+t.TempDir()+"/store")...), "--brokers", "3")
				args = append(args, setFlags("broker.session.timeout.ms=1500", "broker.heartbeat.interval.ms=300")...)
				partitionDir = filepath.Join(dir, "broker-2", "orders-0")
			}
			b := startBroker(t, dir, args...)
			topic := createTieredTopic(t, b, "orders", 1, 10_000)
			topic.produce(b, 500)
			topic.awaitEvicted(b, 2*mebibyte)
			b.Kill()
			b = startBroker(t, dir, args...)
			topic.verify(b, 0)
			waitFor(t, b, "removal of the evicted files", func() bool { return segmentBytes(partitionDir) <= 2*mebibyte })
			described, _, code := runCLI(t, "config", "describe", "-b", b.address())
			b.stop(t)
			if out := described + b.stderr(); code != exitOK || strings.Contains(out, s3test.SecretKey) || strings.Contains(out, s3test.AccessKey) {
				t.Errorf("config describe: exit code %d; want 0, and no key in its output or the log:\n%s", code, out)
			}
		})
	}
}

func TestRealTieredConfigErrors(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	for url, want := range map[string]string{
		"s3://id:hunter2@bucket":    "must not contain credentials",
		"bucket":                    "want s3://BUCKET/PREFIX",
		"file://" + dir + "/tiered": "inside the data directory",
	} {
		for _, command := range [][]string{{"start"}, {"start", "--brokers", "3"}, {"config", "show"}} {
			stdout, stderr, code := runCLI(t, append(append(command, "--data", dir, "--listen", "localhost:0"), setFlags(tieredConfigs(url)...)...)...)
			if code != exitUsage || !strings.Contains(stderr, want) || strings.Contains(stdout+stderr, "hunter2") {
				t.Errorf("%v with %s: got exit code %d, want %d and %q without the password:\n%s", command, url, code, exitUsage, want, stderr)
			}
		}
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the data directory was created: %v", err)
	}
}

// TestTieredOutage has the store accept requests and never respond. Produce, local reads, shutdown
// and startup must not wait for it, and nothing may be evicted until it is back.
func TestTieredOutage(t *testing.T) {
	skipUnlessTieredAll(t)
	t.Parallel()
	dir, store := t.TempDir(), newStoreProxy(t)
	b := startBroker(t, dir, setFlags(store.configs()...)...)
	topic := createTieredTopic(t, b, "orders", 1, 10_000)
	topic.produce(b, 500)
	topic.awaitEvicted(b, mebibyte)
	var hanging atomic.Int64
	store.intercept.Store(new(func(_ http.ResponseWriter, r *http.Request) bool {
		hanging.Add(1)
		_, _ = io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
		return true
	}))
	const limit = 8 * time.Second // less than the shortest timeout of a request to the store
	for _, stop := range []func(){func() { b.stop(t) }, func() { b.Kill() }} {
		from := topic.ends[0]
		topic.produce(b, 500)
		waitFor(t, b, "a request to the store", func() bool { return hanging.Load() > 0 })
		began := time.Now()
		stop()
		hanging.Store(0)
		b = startBroker(t, dir, setFlags(store.configs()...)...)
		topic.verify(b, from)
		if elapsed := time.Since(began); elapsed > limit {
			t.Errorf("a restart and a local read took %v:\n%s", elapsed, b.stderr())
		}
	}
	if _, start := localStarts(t, kadm.NewClient(newClient(t, b)), topic.name); start < 0 || start > 500 {
		t.Errorf("local start offset: got %d, want at most 500, where the outage began", start)
	}
	store.intercept.Store(nil)
	store.server.CloseClientConnections()
	topic.awaitEvicted(b, mebibyte)
	topic.verify(b, 0)
}

// TestTieredLargeObjects uses objects of the default size, and batches of 1 MB and 8 MB.
func TestTieredLargeObjects(t *testing.T) {
	skipUnlessTieredAll(t)
	t.Parallel()
	dir, store := t.TempDir(), newStoreProxy(t)
	b := startBroker(t, dir, setFlags(store.configs()...)...)
	const segment = 80 * mebibyte
	var topics []*tieredTopic
	for name, valueBytes := range map[string]int{"large": 1_000_000, "huge": 8_000_000} {
		topic := createTieredTopic(t, b, name, 1, valueBytes, "segment.bytes=83886080", "max.message.bytes=9000000")
		topic.produce(b, segment/valueBytes+2)
		topics = append(topics, topic)
	}
	for _, topic := range topics {
		topic.awaitEvicted(b, segment/2)
	}
	b.Kill()
	b = startBroker(t, dir, setFlags(store.configs()...)...)
	for _, topic := range topics {
		topic.verify(b, 0)
	}
	if size := store.largestPut.Load(); size < 30*mebibyte || size > 33*mebibyte {
		t.Errorf("largest object: got %d bytes, want about 32 MiB", size)
	}
}

// TestTieredManyPartitions evicts all records of 1,000 partitions, and reads them after a kill.
func TestTieredManyPartitions(t *testing.T) {
	skipUnlessTieredAll(t)
	t.Parallel()
	dir, store := t.TempDir(), newStoreProxy(t)
	b := startBroker(t, dir, setFlags(store.configs()...)...)
	topic := createTieredTopic(t, b, "orders", 1000, 500, "local.retention.ms=2000")
	topic.produce(b, 3)
	// An eviction's read-back queues behind the first listings of all partitions, so until those
	// are done only the uploads show progress.
	for stored := int64(0); stored < 1000; stored = store.objectPuts.Load() {
		waitFor(t, b, "an upload", func() bool { return store.objectPuts.Load() > stored })
	}
	topic.awaitEvicted(b, 0)
	b.Kill()
	b = startBroker(t, dir, setFlags(store.configs()...)...)
	topic.verify(b, 0)
}
