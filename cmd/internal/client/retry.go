package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
)

const (
	minBackoff = 100 * time.Millisecond
	maxBackoff = time.Second
)

// failoverErrors are what brokers respond while a leader or a coordinator moves or loads.
var failoverErrors = []error{
	kerr.NotLeaderForPartition, kerr.FencedLeaderEpoch, kerr.UnknownLeaderEpoch, kerr.OffsetNotAvailable,
	kerr.CoordinatorLoadInProgress, kerr.NotCoordinator,
}

// IsFailingOver reports whether the cluster is expected to overcome err on its own: a broker that it
// still lists does not respond, or a leader is moving. That excludes a partition without a leader. No
// replica can take that over, so it stays offline until a broker returns or an operator acts.
func IsFailingOver(err error) bool {
	return IsUnavailable(err) || slices.ContainsFunc(failoverErrors, func(e error) bool { return errors.Is(err, e) })
}

// Retry repeats a request without side effects while the cluster is failing over, until the timeout
// or the context ends. It returns the result of the last attempt that the context did not cut short.
func Retry[T any](ctx context.Context, timeout time.Duration, attempt func() (T, error)) (T, error) {
	result, err := attempt()
	// The timeout counts from the first failure, which a frozen broker can delay beyond its own fencing.
	deadline := time.Now().Add(timeout)
	for backoff := minBackoff; IsFailingOver(err) && time.Now().Before(deadline); backoff = min(2*backoff, maxBackoff) {
		select {
		case <-ctx.Done():
			return result, err
		case <-time.After(min(backoff, time.Until(deadline))):
		}
		next, nextErr := attempt()
		if nextErr != nil && ctx.Err() != nil {
			break
		}
		result, err = next, nextErr
	}
	return result, err
}

// RetryAtCoordinator is Retry for requests to coordinators that may be repeated, with the timeout of
// the Admin. franz-go gives up a batched request at the first refused connection, and remembers the
// coordinator for as long as it knows that broker. So the brokers are listed again between attempts.
func RetryAtCoordinator[T any](ctx context.Context, a *Admin, attempt func() (T, error)) (T, error) {
	isRepeat := false
	return Retry(ctx, a.Timeout, func() (T, error) {
		if isRepeat {
			_, _ = a.ListBrokers(ctx) // the attempt reports a failure
		}
		isRepeat = true
		return attempt()
	})
}
