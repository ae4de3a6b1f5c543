// Command kafkago tests Segment's kafka-go for the client matrix.
package main

import (
	"fmt"
	"os"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/compress"

	"barnabas/compat/matrix/feature"
)

var (
	bootstrap = os.Getenv("BOOTSTRAP")
	client    = &kafka.Client{Addr: kafka.TCP(bootstrap), Timeout: 20 * time.Second}
)

func create(topic string, partitions int) error {
	r, err := client.CreateTopics(feature.Context(), &kafka.CreateTopicsRequest{
		Topics: []kafka.TopicConfig{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 1}},
	})
	if err != nil {
		return err
	}
	return r.Errors[topic]
}

func roundTrip(topic string, acks kafka.RequiredAcks, codec compress.Compression) error {
	if err := create(topic, 1); err != nil {
		return err
	}
	w := &kafka.Writer{Addr: kafka.TCP(bootstrap), Topic: topic, RequiredAcks: acks, Compression: codec, BatchTimeout: time.Millisecond}
	var all []kafka.Message
	for i := range feature.Records {
		all = append(all, kafka.Message{Key: fmt.Append(nil, i), Value: []byte(feature.Value(i))})
	}
	if err := w.WriteMessages(feature.Context(), all...); err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	return receive(topic, kafka.FirstOffset, feature.Records)
}

func receive(topic string, from int64, n int) error {
	r := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{bootstrap}, Topic: topic, Partition: 0, MaxWait: 100 * time.Millisecond})
	defer r.Close()
	if err := r.SetOffset(from); err != nil {
		return err
	}
	first := max(from, 0)
	for i := range n {
		m, err := r.ReadMessage(feature.Context())
		if err != nil {
			return fmt.Errorf("%d of %d records came: %w", i, n, err)
		}
		if want := feature.Value(int(first) + i); string(m.Value) != want || m.Offset != first+int64(i) {
			return fmt.Errorf("offset %d holds %q, want %q", m.Offset, m.Value, want)
		}
	}
	return nil
}

// receiveInGroup consumes and commits n records in a group, which must resume at offset from.
func receiveInGroup(topic string, from int64, n int) error {
	r := kafka.NewReader(kafka.ReaderConfig{
		Brokers: []string{bootstrap}, GroupID: topic, Topic: topic, StartOffset: kafka.FirstOffset, MaxWait: 100 * time.Millisecond,
	})
	defer r.Close()
	for i := range n {
		m, err := r.ReadMessage(feature.Context()) // also commits
		if err != nil {
			return fmt.Errorf("%d of %d records came: %w", i, n, err)
		}
		if m.Offset != from+int64(i) {
			return fmt.Errorf("the group read offset %d, want %d", m.Offset, from+int64(i))
		}
	}
	return nil
}

func main() {
	feature.Try("connect", func() error { _, err := client.ApiVersions(feature.Context(), &kafka.ApiVersionsRequest{}); return err })
	feature.Try("create topic", func() error { return create("kafkago", 2) })
	feature.Try("list topics", func() error {
		m, err := client.Metadata(feature.Context(), &kafka.MetadataRequest{Topics: []string{"kafkago"}})
		if err != nil {
			return err
		}
		return feature.Want("partitions", len(m.Topics[0].Partitions), 2)
	})
	feature.Try("produce acks=0", func() error { return roundTrip("kafkago-0", kafka.RequireNone, 0) })
	feature.Try("produce acks=1", func() error { return roundTrip("kafkago-1", kafka.RequireOne, 0) })
	feature.Try("produce acks=all", func() error { return roundTrip("kafkago-all", kafka.RequireAll, 0) })
	for name, codec := range map[string]compress.Compression{
		"gzip": compress.Gzip, "snappy": compress.Snappy, "lz4": compress.Lz4, "zstd": compress.Zstd,
	} {
		feature.Try(name, func() error { return roundTrip("kafkago-"+name, kafka.RequireAll, codec) })
	}
	feature.Try("consume from an offset", func() error { return receive("kafkago-all", 60, 40) })
	feature.Try("consume in a group", func() error {
		if err := receiveInGroup("kafkago-all", 0, 40); err != nil {
			return err
		}
		return receiveInGroup("kafkago-all", 40, 60)
	})
	feature.Try("offsets by time", func() error {
		r, err := client.ListOffsets(feature.Context(), &kafka.ListOffsetsRequest{Topics: map[string][]kafka.OffsetRequest{
			"kafkago-all": {kafka.FirstOffsetOf(0), kafka.LastOffsetOf(0), kafka.TimeOffsetOf(0, time.Now().Add(-time.Hour))},
		}})
		if err != nil {
			return err
		}
		return feature.Want("end", r.Topics["kafkago-all"][0].LastOffset, int64(feature.Records))
	})
	feature.Try("describe configs", func() error {
		r, err := client.DescribeConfigs(feature.Context(), &kafka.DescribeConfigsRequest{
			Resources: []kafka.DescribeConfigRequestResource{{ResourceType: kafka.ResourceTypeTopic, ResourceName: "kafkago"}},
		})
		if err != nil {
			return err
		}
		if r.Resources[0].Error != nil || len(r.Resources[0].ConfigEntries) == 0 {
			return fmt.Errorf("%+v", r.Resources[0])
		}
		return nil
	})
	feature.Try("alter configs", func() error {
		r, err := client.IncrementalAlterConfigs(feature.Context(), &kafka.IncrementalAlterConfigsRequest{
			Resources: []kafka.IncrementalAlterConfigsRequestResource{{
				ResourceType: kafka.ResourceTypeTopic, ResourceName: "kafkago",
				Configs: []kafka.IncrementalAlterConfigsRequestConfig{{Name: "retention.ms", Value: "12345678"}},
			}},
		})
		if err != nil {
			return err
		}
		return r.Resources[0].Error
	})
	feature.Try("add partitions", func() error {
		r, err := client.CreatePartitions(feature.Context(), &kafka.CreatePartitionsRequest{Topics: []kafka.TopicPartitionsConfig{{Name: "kafkago", Count: 4}}})
		if err != nil {
			return err
		}
		return r.Errors["kafkago"]
	})
	feature.Try("delete topic", func() error {
		r, err := client.DeleteTopics(feature.Context(), &kafka.DeleteTopicsRequest{Topics: []string{"kafkago"}})
		if err != nil {
			return err
		}
		return r.Errors["kafkago"]
	})
	feature.Exit()
}
