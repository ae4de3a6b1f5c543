// Command franzgo tests franz-go (kgo and kadm) for the client matrix.
package main

import (
	"fmt"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/compat/matrix/feature"
)

var bootstrap = kgo.SeedBrokers(os.Getenv("BOOTSTRAP"))

func roundTrip(admin *kadm.Client, topic string, options ...kgo.Opt) error {
	if _, err := admin.CreateTopic(feature.Context(), 1, 1, nil, topic); err != nil {
		return err
	}
	c, err := kgo.NewClient(append(options, bootstrap, kgo.DefaultProduceTopic(topic))...)
	if err != nil {
		return err
	}
	defer c.Close()
	for i := range feature.Records {
		c.Produce(feature.Context(), &kgo.Record{Key: fmt.Append(nil, i), Value: []byte(feature.Value(i))}, func(_ *kgo.Record, e error) {
			if e != nil {
				err = e
			}
		})
	}
	if flushed := c.Flush(feature.Context()); flushed != nil || err != nil {
		return fmt.Errorf("%w, %w", flushed, err)
	}
	return receive(topic, 0, feature.Records)
}

func receive(topic string, from int64, n int) error {
	c, err := kgo.NewClient(bootstrap, kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(from)}}))
	if err != nil {
		return err
	}
	defer c.Close()
	for i := 0; i < n; {
		f := c.PollFetches(feature.Context())
		if err := f.Err(); err != nil {
			return fmt.Errorf("%d of %d records came: %w", i, n, err)
		}
		for _, r := range f.Records() {
			if want := feature.Value(int(from) + i); string(r.Value) != want || r.Offset != from+int64(i) {
				return fmt.Errorf("offset %d holds %q, want %q", r.Offset, r.Value, want)
			}
			i++
		}
	}
	return nil
}

// receiveInGroup consumes and commits n records in a group, which must resume at offset from.
func receiveInGroup(topic string, from int64, n int, options ...kgo.Opt) error {
	c, err := kgo.NewClient(append(options, bootstrap, kgo.ConsumerGroup(topic), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))...)
	if err != nil {
		return err
	}
	defer c.Close()
	for i := 0; i < n; {
		f := c.PollRecords(feature.Context(), n-i)
		if err := f.Err(); err != nil {
			return fmt.Errorf("%d of %d records came: %w", i, n, err)
		}
		for _, r := range f.Records() {
			if r.Offset != from+int64(i) {
				return fmt.Errorf("the group read offset %d, want %d", r.Offset, from+int64(i))
			}
			i++
		}
	}
	return c.CommitUncommittedOffsets(feature.Context())
}

func main() {
	c, err := kgo.NewClient(bootstrap)
	feature.Try("connect", func() error {
		if err != nil {
			return err
		}
		return c.Ping(feature.Context())
	})
	admin := kadm.NewClient(c)
	feature.Try("create topic", func() error { _, err := admin.CreateTopic(feature.Context(), 2, 1, nil, "franzgo"); return err })
	feature.Try("list topics", func() error {
		all, err := admin.ListTopics(feature.Context(), "franzgo")
		if err != nil {
			return err
		}
		return feature.Want("partitions", len(all["franzgo"].Partitions), 2)
	})
	plain := kgo.DisableIdempotentWrite()
	none := kgo.ProducerBatchCompression(kgo.NoCompression())
	feature.Try("produce acks=0", func() error { return roundTrip(admin, "franzgo-0", plain, none, kgo.RequiredAcks(kgo.NoAck())) })
	feature.Try("produce acks=1", func() error { return roundTrip(admin, "franzgo-1", plain, none, kgo.RequiredAcks(kgo.LeaderAck())) })
	feature.Try("produce acks=all", func() error { return roundTrip(admin, "franzgo-all", plain, none) })
	feature.Try("produce idempotent", func() error { return roundTrip(admin, "franzgo-idempotent", none) })
	for _, c := range []struct { // this order determines the table's rows
		name  string
		codec kgo.CompressionCodec
	}{
		{"gzip", kgo.GzipCompression()},
		{"snappy", kgo.SnappyCompression()},
		{"lz4", kgo.Lz4Compression()},
		{"zstd", kgo.ZstdCompression()},
	} {
		feature.Try(c.name, func() error { return roundTrip(admin, "franzgo-"+c.name, kgo.ProducerBatchCompression(c.codec)) })
	}
	feature.Try("consume from an offset", func() error { return receive("franzgo-all", 60, 40) })
	feature.Try("consume in a group", func() error {
		if err := receiveInGroup("franzgo-all", 0, 40); err != nil {
			return err
		}
		return receiveInGroup("franzgo-all", 40, 60)
	})
	feature.Try("consume in a KIP-848 group", func() error {
		if err := receiveInGroup("franzgo-idempotent", 0, 40, kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer())); err != nil {
			return err
		}
		return receiveInGroup("franzgo-idempotent", 40, 60, kgo.ServerSideBalancer(), kgo.Balancers(kgo.RangeBalancer()))
	})
	feature.Try("offsets by time", func() error {
		at, err := admin.ListOffsetsAfterMilli(feature.Context(), time.Now().Add(-time.Hour).UnixMilli(), "franzgo-all")
		if err != nil {
			return err
		}
		return feature.Want("an hour ago", at["franzgo-all"][0].Offset, int64(0))
	})
	feature.Try("describe configs", func() error {
		rows, err := admin.DescribeTopicConfigs(feature.Context(), "franzgo")
		if err != nil || len(rows) != 1 || rows[0].Err != nil || len(rows[0].Configs) == 0 {
			return fmt.Errorf("%v: %w", rows, err)
		}
		return nil
	})
	feature.Try("alter configs", func() error {
		value := "12345678"
		rows, err := admin.AlterTopicConfigs(feature.Context(), []kadm.AlterConfig{{Op: kadm.SetConfig, Name: "retention.ms", Value: &value}}, "franzgo")
		if err != nil {
			return err
		}
		return rows[0].Err
	})
	feature.Try("add partitions", func() error {
		rows, err := admin.UpdatePartitions(feature.Context(), 4, "franzgo")
		if err != nil {
			return err
		}
		return rows.Error()
	})
	feature.Try("delete records", func() error {
		var to kadm.Offsets
		to.AddOffset("franzgo-all", 0, 10, -1)
		rows, err := admin.DeleteRecords(feature.Context(), to)
		if err != nil {
			return err
		}
		return rows.Error()
	})
	feature.Try("describe cluster", func() error {
		m, err := admin.BrokerMetadata(feature.Context())
		if err != nil {
			return err
		}
		return feature.Want("brokers", len(m.Brokers), 1)
	})
	feature.Try("delete topic", func() error {
		rows, err := admin.DeleteTopics(feature.Context(), "franzgo")
		if err != nil {
			return err
		}
		return rows.Error()
	})
	feature.Exit()
}
