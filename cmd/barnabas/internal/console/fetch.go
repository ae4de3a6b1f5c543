package console

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/client"
)

// fetch reads from a replica without waiting for records. A nil broker is that of an offline
// partition.
func (c *console) fetch(b *broker, id partitionID, offset int64, maxBytes int32, isReadCommitted bool) (fetched, error) {
	if b == nil {
		return fetched{}, fmt.Errorf("%v has no leader", id)
	}
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = id.index, offset, maxBytes
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes, request.SessionEpoch = maxBytes, -1 // no fetch session
	request.Topics = []kmsg.FetchRequestTopic{{Topic: id.topic, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	if isReadCommitted {
		request.IsolationLevel = 1
	}
	response, err := send[*kmsg.FetchResponse](c, b, request)
	if err != nil {
		return fetched{}, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		err = cmp.Or(kerr.ErrorForCode(response.ErrorCode), errors.New("the broker returned no records; a quota may apply"))
		return fetched{}, client.TopicError(id.topic, err, "")
	}
	raw := &response.Topics[0].Partitions[0]
	if err := kerr.ErrorForCode(raw.ErrorCode); err != nil {
		return fetched{}, fmt.Errorf("topic %s: %w", id.topic, client.BrokerError(err, ""))
	}
	return fetched{id, offset, raw.RecordBatches, raw.AbortedTransactions}, nil
}
