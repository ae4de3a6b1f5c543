package workload

import (
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// attemptCounter counts the requests of one type that clients have written. The client library
// retries unseen, and a rejection is definite only if no earlier attempt can have succeeded.
type attemptCounter struct {
	key kmsg.Key
	atomic.Int64
}

// OnBrokerWrite implements kgo.HookBrokerWrite.
func (c *attemptCounter) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	if key == c.key.Int16() {
		c.Add(1)
	}
}

var (
	// sendRejections precede the append. The list omits the errors that the client library may also
	// take from a Metadata response, such as TOPIC_AUTHORIZATION_FAILED.
	sendRejections = []error{
		kerr.CorruptMessage, kerr.InvalidRecord, kerr.InvalidTimestamp, kerr.MessageTooLarge, kerr.RecordListTooLarge,
	}
	// commitRejections precede the coordinator's decision.
	commitRejections = []error{kerr.InvalidTxnState, kerr.InvalidProducerEpoch, kerr.ProducerFenced}
)

func isAnyOf(err error, targets []error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
