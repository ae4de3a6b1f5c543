package schemalog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
)

// transaction is a producer that is used for one transaction.
type transaction struct {
	client     *kgo.Client
	producerID int64
	epoch      int16
}

func newTransaction(options []kgo.Opt, topic string, batchBytes int32) (*transaction, error) {
	client, err := kgo.NewClient(append(slices.Clone(options),
		kgo.TransactionalID(TransactionalID(topic)), kgo.TransactionTimeout(transactionTimeout),
		kgo.ProducerBatchMaxBytes(batchBytes))...)
	if err != nil {
		return nil, setupErrorf("producer for topic %s: %w", topic, err)
	}
	return &transaction{client: client}, nil
}

// fence ends the transaction of any earlier writer, and prevents its next one.
func (t *transaction) fence(ctx context.Context) (err error) {
	if t.producerID, t.epoch, err = t.client.ProducerID(ctx); err != nil {
		return fmt.Errorf("initialize the transactional id: %w", err)
	}
	return nil
}

// produce begins the transaction, and returns the offset of the first record.
func (t *transaction) produce(ctx context.Context, records []*kgo.Record) (int64, error) {
	if err := t.client.BeginTransaction(); err != nil {
		return 0, err
	}
	offset, err := produce(ctx, t.client, records...)
	if err != nil {
		return 0, err
	}
	// The client can recover from some errors with a new epoch, but the decision belongs to the old one.
	id, epoch, err := t.client.ProducerID(ctx)
	if err == nil && (id != t.producerID || epoch != t.epoch) {
		err = errors.New("the producer epoch changed during the transaction")
	}
	return offset, err
}
