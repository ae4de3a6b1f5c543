package console

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/client"
)

// fetched is the result of one fetch from one replica.
type fetched struct {
	records []*kgo.Record // without transaction markers
	next    int64         // the offset to continue from
	bytes   int
}

// fetch reads from a replica without waiting for records. A nil broker is that of an offline
// partition.
func (c *console) fetch(b *broker, id partitionID, offset int64, maxBytes int32, isReadCommitted bool) (fetched, error) {
	if b == nil {
		return fetched{}, fmt.Errorf("%v has no leader", id)
	}
	options := kgo.ProcessFetchPartitionOpts{Topic: id.topic, Partition: id.index, Offset: offset}
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = id.index, offset, maxBytes
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes, request.SessionEpoch = maxBytes, -1 // no fetch session
	request.Topics = []kmsg.FetchRequestTopic{{Topic: id.topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	if isReadCommitted {
		request.IsolationLevel, options.IsolationLevel = 1, kgo.ReadCommitted()
	}
	response, err := send[*kmsg.FetchResponse](c, b, request)
	if err != nil {
		return fetched{}, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		err = cmp.Or(kerr.ErrorForCode(response.ErrorCode), errors.New("the broker returned no records; a quota may apply"))
		return fetched{}, client.TopicError(id.topic, err, "")
	}
	sender, err := c.brokers.client(newRoute(b.Address, kmsg.Fetch))
	if err != nil {
		return fetched{}, err
	}
	raw := &response.Topics[0].Partitions[0]
	// Unlike the default decompressor, the client's is limited to maxDecompressedBytes.
	decoded, next := kgo.ProcessFetchPartition(options, raw, sender.OptValue(kgo.WithDecompressor).(kgo.Decompressor), nil)
	if decoded.Err != nil && len(decoded.Records) == 0 {
		return fetched{}, fmt.Errorf("topic %s: %w", id.topic, client.BrokerError(decoded.Err, ""))
	}
	return fetched{decoded.Records, next, len(raw.RecordBatches)}, nil
}
