package workload

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math/rand/v2"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The workload ExactlyOnce is a transactor that consumes the topic of Transactions, and commits its
// offsets with its outputs. It keeps no position: each transaction starts from the committed
// offsets, so a lost offset repeats an input, and an aborted one that takes effect skips an input.

const inputFetchBytes = 8 << 10

// inputBatch is what one such transaction consumes.
type inputBatch struct {
	ids      []recordID
	from, to map[int32]int64 // the offsets of all partitions, before and after
}

// readInputs returns the next record of some partitions. There may be none.
func (t *transactor) readInputs(ctx context.Context, client *kgo.Client) (batch inputBatch, err error) {
	err = retryFor(ctx, requestTimeout, func(ctx context.Context) error { // until the last markers are written
		_, batch.from, err = t.fetchInputOffsets(ctx, client)
		return err
	})
	if err != nil {
		return batch, err
	}
	batch.to = maps.Clone(batch.from)
	for _, index := range rand.Perm(len(t.transacted)) {
		p := t.transacted[index]
		c := cursor{partition: p, offset: batch.from[p.index], maxBytes: inputFetchBytes}
		records, err := t.fetch(ctx, &c)
		t.noteError(t.activity, err)
		batch.to[p.index] = c.offset // after the aborted records, if there are only those
		if len(records) > 0 {
			t.newReader(cursor{partition: p, offset: batch.from[p.index]}, false).record(records[:1])
			batch.ids, batch.to[p.index] = append(batch.ids, idOf(records[0])), records[0].Offset+1
		}
		if err != nil || len(batch.ids) == recordsPerTransaction {
			break
		}
	}
	return batch, nil
}

func (r *Recorder) initialOffsets() map[int32]int64 {
	offsets := map[int32]int64{}
	for _, p := range r.transacted {
		offsets[p.index] = 0
	}
	return offsets
}

// fetchInputOffsets returns the committed offsets, and the coordinator that has reported them.
func (r *Recorder) fetchInputOffsets(ctx context.Context, client *kgo.Client) (*kgo.Broker, map[int32]int64, error) {
	node, err := r.findCoordinator(ctx, ExactlyOnce)
	if err != nil {
		return nil, nil, err
	}
	coordinator, offsets := client.Broker(int(node.ID)), r.initialOffsets()
	committed, err := fetchOffsets(ctx, coordinator, r.name(ExactlyOnce), r.name(Transactions), offsets)
	if errors.Is(err, kerr.GroupIDNotFound) { // how some brokers say that nothing is committed
		return coordinator, offsets, nil
	}
	for _, p := range committed {
		offsets[p.partition] = max(0, p.offset)
	}
	return coordinator, offsets, err
}

// commitInputs adds the offsets to the client's open transaction. A deposed coordinator may have
// returned stale offsets, so the broker that accepts the new ones must first confirm the old ones.
func (t *transactor) commitInputs(ctx context.Context, client *kgo.Client, batch inputBatch) error {
	producerID, epoch, err := client.ProducerID(ctx)
	if err == nil && t.LegacyTransactions {
		err = t.addOffsetsToTransaction(ctx, client, producerID, epoch)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	coordinator, current, err := t.fetchInputOffsets(ctx, client)
	if err != nil || !maps.Equal(current, batch.from) {
		return cmp.Or(err, errors.New("the committed offsets have changed during the transaction"))
	}
	topic := kmsg.TxnOffsetCommitRequestTopic{Topic: t.name(Transactions)}
	for index, offset := range batch.to {
		p := kmsg.NewTxnOffsetCommitRequestTopicPartition()
		p.Partition, p.Offset = index, offset
		topic.Partitions = append(topic.Partitions, p)
	}
	request := kmsg.NewPtrTxnOffsetCommitRequest()
	request.TransactionalID, request.ProducerID, request.ProducerEpoch = t.id, producerID, epoch
	request.Group, request.Topics = t.name(ExactlyOnce), []kmsg.TxnOffsetCommitRequestTopic{topic}
	response, err := request.RequestWith(ctx, coordinator)
	if err != nil {
		return err
	}
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}

func (t *transactor) addOffsetsToTransaction(ctx context.Context, client *kgo.Client, producerID int64, epoch int16) error {
	request := kmsg.NewPtrAddOffsetsToTxnRequest()
	request.TransactionalID, request.ProducerID, request.ProducerEpoch = t.id, producerID, epoch
	request.Group = t.name(ExactlyOnce)
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}
