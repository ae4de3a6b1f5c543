package api

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/coordinator"
	"barnabas/core/event"
	"barnabas/core/internal/adaptive"
	"barnabas/core/internal/history"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/txn"
	"barnabas/core/wire"
)

// transactionsTopic stores the state of transactions.
var transactionsTopic = protocol.TransactionState.String()

// TransactionOptions configures the transaction coordinator.
type TransactionOptions struct {
	Coordinator  coordinator.Options[*txn.Transactions] // this package sets Topic, Name and the functions
	Transactions txn.Options                            // Version and WriteMarkers are set by this package
	Topic        InternalTopic
}

// txnCoordinator hosts the transactions of the __transaction_state partitions that this broker
// leads.
type txnCoordinator struct {
	*coordinator.Coordinator[*txn.Transactions]
	handlers          *Handlers
	topic             internalTopic
	markers           markerSender
	hanging           hangingTxnDetector
	peers             peerPool // for the search for hanging transactions
	verifications     *peerBatcher
	loggedUnsupported bool // the reason why transactions are unavailable has been logged

	localVerifyTimeout adaptive.Timeout // for this broker's own coordinator

	hold    commitHold
	commits int64 // the commit requests that have reached a state machine (rule T20)
}

func newTxnCoordinator(h *Handlers) *txnCoordinator {
	t := &txnCoordinator{handlers: h, markers: markerSender{handlers: h}, peers: peerPool{handlers: h, clientID: wire.ClientTransactions}}
	t.markers.batcher = h.newPeerBatcher(wire.ClientTransactions, protocol.KeyWriteTxnMarkers, markerTimeout)
	t.localVerifyTimeout.Base = verifyTxnTimeout
	t.verifications = h.newPeerBatcher(wire.ClientTransactions, protocol.KeyAddPartitionsToTxn, verifyTxnTimeout)
	t.topic = internalTopic{handlers: h, options: &h.options.Transactions.Topic, name: transactionsTopic, usedBy: "transactions"}
	o := h.options.Transactions.Coordinator
	o.Topic, o.OnLoaded, o.Audit = transactionsTopic, h.options.OnCoordinatorLoaded, (*txn.Transactions).Audit
	o.New = func(s *coordinator.Shard[*txn.Transactions]) *txn.Transactions {
		options := h.options.Transactions.Transactions
		options.Budget = h.options.Budget.ForPartition(transactionsTopic, s.Partition(), s.Epoch())
		options.Version = func() int16 { return h.image().Features.At(metadata.FeatureTransaction) }
		options.FirstProducerID = h.firstProducerID
		options.WriteMarkers = func(end txn.Marker, done func()) { t.markers.write(s, end, done) }
		return txn.New(s, options)
	}
	o.Name = "transactions"
	t.Coordinator = coordinator.New(h.env, o)
	t.hanging.handlers, t.hanging.scanNow = h, task.NewSignal(h.env.Loop)
	h.env.Loop.Go("late transactions", t.hanging.run)
	return t
}

// firstProducerID returns the lowest producer ID that may write a transaction (rule S50).
func (h *Handlers) firstProducerID() int64 {
	if mutant.On(mutant.RecoveryKeepsProducers) {
		return 0
	}
	return history.FirstProducerID.Of(h.image())
}

// checkSupported checks that all brokers support transactions, because one that does not would
// serve aborted records as committed. transaction.version only selects the protocol that clients
// use. Errors: COORDINATOR_NOT_AVAILABLE.
func (t *txnCoordinator) checkSupported() error {
	for id, b := range t.handlers.image().Brokers.All {
		if !slices.ContainsFunc(b.Features, func(f protocol.BrokerFeature) bool { return f.Name == metadata.FeatureTransaction }) {
			return fmt.Errorf("%w: broker %d runs a release without transaction support", protocol.ErrCoordinatorNotAvailable, id)
		}
	}
	return nil
}

// logUnsupported logs once why transactions are unavailable, because most clients retry forever
// without showing the error message.
func (t *txnCoordinator) logUnsupported(err error) {
	if !t.loggedUnsupported {
		t.loggedUnsupported = true
		event.TransactionUnavailable.Logf(t.handlers.env.Log, "transactions are unavailable: %v", err)
	}
}

// shardOf authorizes the operation and returns the shard that holds the transactional ID. It fails
// if the client is denied, this broker is not the coordinator, or the shard is still loading.
func (t *txnCoordinator) shardOf(r *wire.Request, o Operation, id string) (*coordinator.Shard[*txn.Transactions], error) {
	if err := t.handlers.check(r, o, ResourceTransactionalID, id); err != nil {
		return nil, err
	}
	if err := t.checkSupported(); err != nil {
		return nil, err
	}
	topic := t.handlers.image().Topics.At(transactionsTopic)
	if !t.handlers.coordinates(r, topic, id) {
		return nil, protocol.ErrNotCoordinator
	}
	return t.Find(PartitionOf(id, topic.Partitions.Len()))
}

// decide runs a request that may append records on the transaction state machine. It calls reject
// with a Kafka error if the transactional ID is not loaded here or nothing can be appended.
func (t *txnCoordinator) decide(r *wire.Request, o Operation, id string, bytes int, decide func(*txn.Transactions), reject func(error)) {
	shard, err := t.shardOf(r, o, id)
	if err != nil {
		reject(err)
		return
	}
	shard.Decide(bytes, func() { decide(shard.Machine()) }, func(err error) { reject(coordinatorError(err)) })
}

// read runs a request that appends nothing on the state machine of the transactional ID. It calls
// reject with a Kafka error if the ID is not loaded here.
func (t *txnCoordinator) read(r *wire.Request, o Operation, id string, decide func(*txn.Transactions), reject func(error)) {
	shard, err := t.shardOf(r, o, id)
	if err != nil {
		reject(err)
		return
	}
	shard.Read(func() { decide(shard.Machine()) })
}

// txnErrorCode returns the error code for a transactional request. Versions before since get
// INVALID_PRODUCER_EPOCH instead of PRODUCER_FENCED.
func txnErrorCode(err error, version, since int16) protocol.Error {
	code, _ := errorCode(coordinatorError(err))
	if err == nil {
		return protocol.ErrNone
	}
	if code == protocol.ErrProducerFenced && version < since {
		return protocol.ErrInvalidProducerEpoch
	}
	return code
}

// withProducerID calls decide without a spare producer ID (-1) first. If that fails with
// txn.ErrNeedsID, it allocates one and calls decide again.
func (h *Handlers) withProducerID(decide func(unused int64, reply func(producer int64, epoch int16, err error)), reply func(producer int64, epoch int16, err error)) {
	decide(-1, func(producer int64, epoch int16, err error) {
		if !errors.Is(err, txn.ErrNeedsID) {
			reply(producer, epoch, err)
			return
		}
		h.nextProducerID(func(unused int64, err error) {
			if err != nil {
				reply(-1, -1, protocol.ErrCoordinatorLoadInProgress) // as for idempotent producers
				return
			}
			decide(unused, reply)
		})
	})
}

// producerFencedSince is the first version that supports PRODUCER_FENCED, for most transactional
// APIs.
const producerFencedSince = 2
