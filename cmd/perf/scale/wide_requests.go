//go:build linux

package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/fuzz/harness"
)

const expandedValueBytes = 1_000_000

// measureWideRequests sends small requests that need a large batch for each partition of a topic, and
// fails if the broker exceeds its memory budget (rule A8).
func measureWideRequests(r *run, partitions int) {
	r.createBrokers(1, fmt.Sprint("memory.max.bytes=", smallBudgetMiB*mebibyte))
	t := r.newTopics("wide", min(partitions, partitionsPerTopic), 0, 0)
	t.configs = []string{"compression.type=uncompressed"}
	r.step("recompress", t.create, t.produceCompressed, r.checkBudget("recompress"))
	r.step("look up", r.terminate, r.start, t.awaitInSync, t.lookUpTimestamp, r.checkBudget("look up"))
}

// produceCompressed sends one request with a highly compressed batch for each partition.
func (t *topics) produceCompressed() error {
	b := record.NewBuilder(nil, 0, -1)
	b.Append(time.Now().UnixMilli(), nil, make([]byte, expandedValueBytes))
	plain := b.Finish(0)
	h, headerErr := record.ParseHeader(plain)
	batch, err := new(compress.Encoder).Append(slices.Clone(plain[:harness.RecordsAt]), compress.Gzip, 1,
		bytes.NewReader(plain[harness.RecordsAt:]), expandedValueBytes, expandedValueBytes)
	if err := errors.Join(headerErr, err); err != nil {
		return err
	}
	record.Repack(batch, &h, int(compress.Gzip))
	topic := kmsg.ProduceRequestTopic{Topic: t.names[0]}
	for i := range t.leaders {
		topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: int32(i), Records: batch})
	}
	c := t.newClient()
	defer c.close()
	request := &kmsg.ProduceRequest{Acks: -1, TimeoutMillis: int32(t.timeout.Milliseconds()), Topics: []kmsg.ProduceRequestTopic{topic}}
	response, err := call[*kmsg.ProduceResponse](c[0], request, 12)
	if err != nil {
		return err
	}
	for _, p := range response.Topics[0].Partitions {
		err = cmp.Or(err, codeError(p.ErrorCode))
	}
	return err
}

// lookUpTimestamp finds the first record of each partition in one request.
func (t *topics) lookUpTimestamp() error {
	topic := kmsg.ListOffsetsRequestTopic{Topic: t.names[0]}
	for i := range t.leaders {
		topic.Partitions = append(topic.Partitions,
			kmsg.ListOffsetsRequestTopicPartition{Partition: int32(i), CurrentLeaderEpoch: -1, Timestamp: 1})
	}
	c := t.newClient()
	defer c.close()
	request := &kmsg.ListOffsetsRequest{ReplicaID: -1, Topics: []kmsg.ListOffsetsRequestTopic{topic}}
	response, err := call[*kmsg.ListOffsetsResponse](c[0], request, 9)
	if err != nil {
		return err
	}
	for _, p := range response.Topics[0].Partitions {
		if p.Offset != 0 {
			return fmt.Errorf("partition %d: got offset %d and error code %d, want offset 0", p.Partition, p.Offset, p.ErrorCode)
		}
	}
	return nil
}
