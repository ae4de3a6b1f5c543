package api

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/coordinator"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// transactionsTopic is where transactions are kept.
var transactionsTopic = protocol.TransactionState.String()

// TransactionOptions are the settings of transactions.
type TransactionOptions struct {
	Coordinator  coordinator.Options[*txn.Transactions] // New and Say are filled in here
	Transactions txn.Options                            // Version and Mark are, too
	Topic        InternalTopic
}

// transactions is the transactions that this broker coordinates.
type transactions struct {
	*coordinator.Coordinator[*txn.Transactions]
	handlers *Handlers
	topic    internalTopic
	markers  markers
	late     lateTransactions
	peers    peers
	told     bool // the operator knows that clients wait for transactions
}

func newTransactions(h *Handlers) *transactions {
	t := &transactions{handlers: h, markers: markers{handlers: h}, peers: peers{handlers: h, name: wire.ClientTransactions}}
	t.topic = internalTopic{handlers: h, options: &h.options.Transactions.Topic, name: transactionsTopic, waits: "transactions"}
	o := h.options.Transactions.Coordinator
	o.Topic = transactionsTopic
	o.New = func(s *coordinator.Shard[*txn.Transactions]) *txn.Transactions {
		options := h.options.Transactions.Transactions
		options.Version = func() int16 { return h.image().Features.At(metadata.FeatureTransaction) }
		options.Mark = func(end txn.End, done func()) { t.markers.write(s, end, done) }
		return txn.New(s, options)
	}
	o.Say = func(partition int32, text string) {
		h.env.Talk.Say(fmt.Sprintf("transactions in %s-%d: %s", transactionsTopic, partition, text))
	}
	t.Coordinator = coordinator.New(h.env, o)
	t.late.handlers = h
	h.env.Loop.Go("late transactions", t.late.watch)
	return t
}

// mayServe checks that all brokers support transactions, because one that does not would serve aborted
// records as committed. transaction.version only selects the protocol that clients use.
// Errors: COORDINATOR_NOT_AVAILABLE.
func (t *transactions) mayServe() error {
	for id, b := range t.handlers.image().Brokers.All {
		if !slices.ContainsFunc(b.Features, func(f protocol.BrokerFeature) bool { return f.Name == metadata.FeatureTransaction }) {
			return fmt.Errorf("%w: broker %d runs a version without transactions", protocol.ErrCoordinatorNotAvailable, id)
		}
	}
	return nil
}

// tell tells the operator, once, why clients wait for transactions: most of them show no text, and try again for ever.
func (t *transactions) tell(err error) {
	if !t.told {
		t.told = true
		t.handlers.env.Talk.Say("a client waits for transactions: " + err.Error())
	}
}

// shardOf returns where the transactional id is coordinated. Errors: those of a request that came to the wrong broker, or too early.
func (t *transactions) shardOf(r *wire.Request, o Operation, id string) (*coordinator.Shard[*txn.Transactions], error) {
	if err := t.handlers.check(r, o, ResourceTransactionalID, id); err != nil {
		return nil, err
	}
	if err := t.mayServe(); err != nil {
		return nil, err
	}
	topic := t.handlers.image().Topics.At(transactionsTopic)
	if topic == nil {
		return nil, protocol.ErrNotCoordinator
	}
	return t.Find(PartitionOf(id, topic.Partitions.Len()))
}

// decide has the state machine decide about a transactional id. refuse is called when there is no machine for it here, or nothing can be
// written; with Kafka's code for that.
func (t *transactions) decide(r *wire.Request, o Operation, id string, bytes int, decide func(*txn.Transactions), refuse func(error)) {
	shard, err := t.shardOf(r, o, id)
	if err != nil {
		refuse(err)
		return
	}
	shard.Decide(bytes, func() { decide(shard.Machine()) }, func(err error) { refuse(groupError(err)) })
}

// look is decide for what appends nothing.
func (t *transactions) look(r *wire.Request, o Operation, id string, decide func(*txn.Transactions), refuse func(error)) {
	shard, err := t.shardOf(r, o, id)
	if err != nil {
		refuse(err)
		return
	}
	shard.Look(func() { decide(shard.Machine()) })
}

// fenced returns the code of an error in a version of a request. Older ones know a replaced producer by another one.
func fenced(err error, version, since int16) protocol.Error {
	code, _ := codeOf(groupError(err))
	if err == nil {
		return protocol.ErrNone
	}
	if code == protocol.ErrProducerFenced && version < since {
		return protocol.ErrInvalidProducerEpoch
	}
	return code
}

// withID calls decide with no unused producer id, and again with one if that is what it needs.
func (h *Handlers) withID(decide func(unused int64, reply func(producer int64, epoch int16, err error)), reply func(producer int64, epoch int16, err error)) {
	decide(-1, func(producer int64, epoch int16, err error) {
		if !errors.Is(err, txn.ErrNeedsID) {
			reply(producer, epoch, err)
			return
		}
		h.takeProducerID(func(unused int64, err error) {
			if err != nil {
				reply(-1, -1, protocol.ErrCoordinatorLoadInProgress) // as for producers without transactions
				return
			}
			decide(unused, reply)
		})
	})
}

// fencedSince is the version of most requests about transactions from which on they know PRODUCER_FENCED.
const fencedSince = 2
