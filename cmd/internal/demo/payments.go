package demo

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"barnabas/cmd/internal/client"
	"barnabas/net/registry/serde"
)

const (
	paymentsTopic   = "payments"
	paymentsSubject = paymentsTopic + "-value"
	paymentSchema   = `{"type":"record","name":"Payment","namespace":"shop","fields":[` +
		`{"name":"payment","type":"long"},{"name":"customer","type":"string"},` +
		`{"name":"amount","type":{"type":"bytes","logicalType":"decimal","precision":8,"scale":2}}]}`

	paymentsPerTransaction = 10 // one per tick, so that a transaction is nearly always open
	abortInterval          = 3  // in transactions
)

// cashier produces Avro records in transactions, and aborts some. The ledger does not track them.
type cashier struct {
	cluster *client.ClusterFlags
	encoder *serde.Encoder
	sent    int
}

// newCashier registers the schema.
func newCashier(ctx context.Context, cluster *client.ClusterFlags, schemas *serde.Client) (*cashier, error) {
	if _, err := schemas.Registry().CreateSchema(ctx, paymentsSubject, sr.Schema{Schema: paymentSchema}); err != nil {
		return nil, fmt.Errorf("registering %s: %w", paymentsSubject, err)
	}
	encoder, err := schemas.Encoder(ctx, serde.Selector{Subject: paymentsSubject, LogicalTypes: "text"})
	return &cashier{cluster: cluster, encoder: encoder}, err
}

// run produces until ctx is canceled. An injected fault can leave a transaction's outcome unknown,
// so after any error a new producer takes over, which aborts what is still open.
func (c *cashier) run(ctx context.Context) {
	for sleep(ctx, tick) {
		attempt, cancel := context.WithCancel(ctx)
		producer, err := connect(attempt, c.cluster, "cashier", kgo.TransactionalID("cashier"))
		for n := 1; err == nil; n++ {
			err = c.transact(attempt, producer, n%abortInterval != 0)
		}
		cancel()
	}
}

func (c *cashier) transact(ctx context.Context, producer *kgo.Client, commits kgo.TransactionEndTry) error {
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	for range paymentsPerTransaction {
		c.sent++
		customer := fmt.Sprint("customer-", c.sent*37%101)
		value, err := c.encoder.Encode(fmt.Appendf(nil, `{"payment":%d,"customer":%q,"amount":%d.95}`, c.sent, customer, c.sent*7%60))
		if err != nil {
			return err
		}
		payment := &kgo.Record{Topic: paymentsTopic, Key: []byte(customer), Value: value}
		if err := producer.ProduceSync(ctx, payment).FirstErr(); err != nil {
			return err
		}
		if !sleep(ctx, tick) {
			return ctx.Err()
		}
	}
	return producer.EndTransaction(ctx, commits)
}
