package tier

import (
	"errors"
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

func TestQueuedRetryReportsItsOldFailureOnlyWhileTheStoreFails(t *testing.T) {
	b := newTestBroker(t, 1)
	b.advance(2 * failureGrace)
	for _, failure := range []error{env.ErrStoreUnavailable, env.ErrStoreDenied, errWrongBytes} {
		for failures := range 2 {
			b.tier.store.health.backoffs[opGet].failures = failures
			e := &cacheEntry{partition: b.partition(0), state: entryQueued, loadFailure: loadFailure{err: failure}}
			err := b.tier.waitError(e)
			if got, want := errors.Is(err, protocol.ErrKafkaStorageError), failures > 0; got != want {
				t.Errorf("%v, with %d recent failures of the store: the reader got %v", failure, failures, err)
			}
		}
	}
}
