package console

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
)

var errReadTimeout = fmt.Errorf("%w; select a single partition", batches.ErrTimeout)

// fetched is the result of one fetch from one replica.
type fetched struct {
	id partitionID
	batches.Fetched
	isUnstable bool // the records are at or above the last stable offset
}

// scan is Scan with the partition in its errors.
func (f fetched) scan(deadline time.Time, visit func(*batches.Record) bool) (next int64, err error) {
	if next, err = f.Scan(deadline, visit); err != nil {
		err = fmt.Errorf("%v %w", f.id, err)
	}
	return next, err
}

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
	return fetched{id: id, Fetched: batches.Fetched{Offset: offset, Batches: raw.RecordBatches, Aborted: raw.AbortedTransactions}}, nil
}

// fetchToShow fetches from the leader. Only read_committed responses identify aborted records, so it
// uses read_uncommitted only from the last stable offset on.
func (b *browser) fetchToShow(id partitionID, offset int64, maxBytes int32) (fetched, error) {
	leader := b.topology.leader(id)
	f, err := b.console.fetch(leader, id, offset, maxBytes, true)
	if err == nil && len(f.Batches) == 0 && !b.isReadCommitted {
		f, err = b.console.fetch(leader, id, offset, maxBytes, false)
		f.isUnstable = true
	}
	f.KeepsAborted = !b.isReadCommitted
	return f, err
}
