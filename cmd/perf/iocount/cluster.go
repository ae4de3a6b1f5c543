//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sys/unix"

	"barnabas/cmd/perf/internal/volume"
	"barnabas/fuzz/harness"
)

const (
	topic                            = "backlog"
	partitions, records, recordBytes = 4, 2000, 100_000
	backlogBytes                     = records * recordBytes
	timeout                          = 2 * time.Minute
)

// cluster is two brokers. The first has the backlog on the volume, and the second copies it.
type cluster struct {
	brokers        harness.Cluster
	command        []string // of the first broker
	volume         *volume.Volume
	metricsAddress string
	client         *kgo.Client
}

func newCluster(binary, dir string, v *volume.Volume, fail func(error)) (*cluster, error) {
	// The scrub and the read cache would hide which reader has caused a read.
	brokers, err := harness.NewCluster(binary, dir, 2, fail,
		"scrub.bytes.per.second=0", "arena.max.bytes=16777216", "log.segment.delete.delay.ms=100")
	addresses, errAddresses := harness.Addresses(1)
	if err := errors.Join(err, errAddresses); err != nil {
		return nil, err
	}
	brokers[0].Set("metrics.listen=" + addresses[0])
	c := &cluster{brokers: brokers, command: brokers[0].Command, volume: v, metricsAddress: addresses[0]}
	data := filepath.Join(v.Dir, "data")
	if err := errors.Join(os.Mkdir(data, 0o700), os.Symlink(data, brokers[0].DataDir)); err != nil {
		return nil, err
	}
	c.client, err = c.newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()))
	return c, err
}

func (c *cluster) close() {
	c.client.Close()
	c.brokers.Kill()
}

func (c *cluster) newClient(options ...kgo.Opt) (*kgo.Client, error) {
	return kgo.NewClient(append(options, kgo.SeedBrokers(c.brokers.Addresses()...), kgo.MetadataMinAge(100*time.Millisecond))...)
}

func (c *cluster) writeBacklog(ctx context.Context) error {
	if err := c.brokers.Start(ctx, timeout); err != nil {
		return err
	}
	created := kmsg.CreateTopicsRequestTopic{Topic: topic, NumPartitions: -1, ReplicationFactor: -1}
	for p := range int32(partitions) {
		assigned := kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: []int32{1}}
		created.ReplicaAssignment = append(created.ReplicaAssignment, assigned)
	}
	request := kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{created}, TimeoutMillis: 60_000}
	response, err := request.RequestWith(ctx, c.client)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(response.Topics[0].ErrorCode); err != nil {
		return fmt.Errorf("create the topic: %w", err)
	}
	var all []*kgo.Record
	value := make([]byte, recordBytes)
	for i := range int32(records) {
		all = append(all, &kgo.Record{Topic: topic, Partition: i % partitions, Value: value})
	}
	return c.client.ProduceSync(ctx, all...).FirstErr()
}

// restart starts the first broker again under the host's settings, with nothing in the page cache.
func (c *cluster) restart(ctx context.Context, h host) error {
	b := c.brokers[0]
	if err := b.Stop(ctx, syscall.SIGTERM, timeout); err != nil {
		return err
	}
	self, err := os.Executable()
	if err := errors.Join(err, c.volume.SetReadAhead(h.readAheadKiB), c.evict()); err != nil {
		return err
	}
	b.Command = c.command
	if !h.hasCachestat {
		b.Command = slices.Concat([]string{self, withoutCachestat}, c.command)
	}
	return c.brokers.Start(ctx, timeout)
}

// evict drops the backlog from the page cache.
func (c *cluster) evict() error {
	paths, err := filepath.Glob(filepath.Join(c.volume.Dir, "data", topic+"-*", "*.log"))
	for _, path := range paths {
		f, errOpen := os.Open(path)
		if errOpen != nil {
			return errOpen
		}
		err = errors.Join(err, f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
	}
	return err
}

// reader reads the whole backlog once.
type reader struct {
	name   string
	isCold bool // the page cache lacks the backlog
	read   func(context.Context) error
}

// readers returns the readers in their order. The first fills the page cache, which serves the second.
func (c *cluster) readers() []reader {
	return []reader{{"first", true, c.consume}, {"second", false, c.consume}, {"follower", true, c.replicate}}
}

func (c *cluster) consume(ctx context.Context) error {
	client, err := c.newClient(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer client.Close()
	for left := records; left > 0; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		left -= fetches.NumRecords()
	}
	return nil
}

// replicate adds a follower, and removes it again once it is in sync.
func (c *cluster) replicate(ctx context.Context) error {
	return cmp.Or(c.evict(), c.reassign(ctx, 1, 2), c.reassign(ctx, 1))
}

func (c *cluster) reassign(ctx context.Context, replicas ...int32) error {
	admin := kadm.NewClient(c.client)
	var request kadm.AlterPartitionAssignmentsReq
	for p := range int32(partitions) {
		request.Assign(topic, p, replicas)
	}
	responses, err := admin.AlterPartitionAssignments(ctx, request)
	if err := cmp.Or(err, responses.Error()); err != nil {
		return fmt.Errorf("reassign: %w", err)
	}
	for inSync := 0; inSync != partitions*len(replicas); {
		if err := harness.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
		topics, err := admin.ListTopics(ctx, topic)
		if err != nil {
			return err
		}
		inSync = 0
		for _, p := range topics[topic].Partitions {
			inSync += len(p.ISR)
		}
	}
	return nil
}

// measure returns the bytes that the device has read during a call, and those that the broker has counted
// for consumers and followers.
func (c *cluster) measure(ctx context.Context, read func(context.Context) error) (device, counted float64, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	countedBefore, errBefore := c.countedReads(ctx)
	deviceBefore := c.volume.Counters().BytesRead
	errRead := read(ctx)
	device = c.volume.Counters().BytesRead - deviceBefore
	counted, err = c.countedReads(ctx)
	return device, counted - countedBefore, errors.Join(errBefore, errRead, err)
}

var readBytesLine = regexp.MustCompile(`(?m)^barnabas_disk_io_bytes_total\{class="(?:consumer|follower)"\} (\S+)$`)

func (c *cluster) countedReads(ctx context.Context) (sum float64, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.metricsAddress+"/metrics", nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	for _, match := range readBytesLine.FindAllSubmatch(text, -1) {
		n, errNumber := strconv.ParseFloat(string(match[1]), 64)
		sum, err = sum+n, errors.Join(err, errNumber)
	}
	return sum, err
}
