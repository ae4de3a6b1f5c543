package main

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// latency produces records one at a time until end returns true, and returns the median and 99th
// percentile latency.
func latency(c *kgo.Client, end func() bool) (median, high time.Duration) {
	var all []time.Duration
	for !end() {
		start := time.Now()
		c.ProduceSync(context.Background(), &kgo.Record{Topic: "beside", Value: make([]byte, 100)})
		all = append(all, time.Since(start))
	}
	slices.Sort(all)
	return all[len(all)/2], all[len(all)*99/100]
}

// measureCompaction measures how fast an existing log is compacted, and the effect on concurrent
// producers.
func measureCompaction(b *broker) error {
	const records, size, keys = 512 << 10, 1 << 10, 10_000
	b.Set("log.cleaner.backoff.ms=100")
	if err := b.restart(syscall.SIGTERM); err != nil {
		return err
	}
	configs := map[string]*string{"segment.bytes": new("67108864"), "min.cleanable.dirty.ratio": new("0.01")}
	if err := b.createTopic("topic", 1, configs); err != nil {
		return err
	}
	if err := b.createTopic("beside", 1, nil); err != nil {
		return err
	}
	ctx := context.Background()
	c := b.client(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0), kgo.MaxBufferedRecords(100_000))
	defer c.Close()
	for n := range records {
		c.Produce(ctx, &kgo.Record{Topic: "topic", Key: fmt.Append(nil, n*7919%keys), Value: make([]byte, size)}, nil)
	}
	if err := c.Flush(ctx); err != nil {
		return err
	}
	began := time.Now()
	medianBefore, highBefore := latency(c, func() bool { return time.Since(began) > 10*time.Second })
	admin := kadm.NewClient(c)
	bytes := func() int64 {
		folders, err := admin.DescribeAllLogDirs(ctx, kadm.TopicsSet{"topic": {0: {}}})
		if err != nil {
			return 0
		}
		size := int64(0)
		folders.Each(func(d kadm.DescribedLogDir) { size += d.Size() })
		return size
	}
	full := bytes()
	if _, err := admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "cleanup.policy", Value: kadm.StringPtr("compact")}}, "topic"); err != nil {
		return err
	}
	began = time.Now()
	done := make(chan time.Duration, 1)
	go func() { // compaction is done when all but the last segments are small
		for bytes() > full/4 {
			time.Sleep(20 * time.Millisecond)
		}
		done <- time.Since(began)
	}()
	median, high := latency(c, func() bool { return len(done) > 0 || time.Since(began) > 5*time.Minute })
	if len(done) == 0 {
		return fmt.Errorf("after 5 minutes %d of %d MiB are left", bytes()>>20, full>>20)
	}
	took := <-done
	fmt.Printf("compaction: %d MiB in %v are %.0f MB/s; a lone record takes %v (99th percentile %v) meanwhile, and %v (%v) before\n",
		full>>20, took.Round(10*time.Millisecond), float64(full)/1e6/took.Seconds(),
		median.Round(10*time.Microsecond), high.Round(10*time.Microsecond), medianBefore.Round(10*time.Microsecond), highBefore.Round(10*time.Microsecond))
	return nil
}
