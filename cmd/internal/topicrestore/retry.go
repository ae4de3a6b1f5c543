package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/client"
)

const (
	firstBackoff = 10 * time.Millisecond
	maxBackoff   = time.Second
	// warningInterval is how long a step fails before a warning, and the time between two warnings.
	warningInterval = 5 * time.Second
)

// permanentError is an error that no retry can fix.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

func permanentf(format string, args ...any) error { return permanentError{fmt.Errorf(format, args...)} }

// isRetriable reports whether a step may succeed later. Errors without a Kafka error code are those
// of the network, or of a broker whose metadata is stale.
func isRetriable(err error) bool {
	var code *kerr.Error
	return !errors.As(err, new(permanentError)) && (!errors.As(err, &code) || code.Retriable)
}

// brokerError is an error code with the broker's message.
type brokerError struct {
	code    error
	message string
}

func (e brokerError) Error() string { return client.BrokerError(e.code, e.message).Error() }

func (e brokerError) Unwrap() error { return e.code }

// withMessage returns nil if code is nil.
func withMessage(code error, message string) error {
	if code == nil {
		return nil
	}
	return brokerError{code, message}
}

// retrier repeats the steps that involve the cluster. It is safe for concurrent use.
type retrier struct {
	timeout time.Duration
	logf    func(format string, args ...any)

	mu     sync.Mutex
	warned time.Time
}

// retry calls step until it succeeds, fails permanently, or the timeout has passed.
func (r *retrier) retry(parent context.Context, step func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(parent, r.timeout)
	defer cancel()
	var cause error
	for began, backoff := time.Now(), firstBackoff; ; backoff = min(2*backoff, maxBackoff) {
		err := step(ctx)
		if err == nil || !isRetriable(err) {
			return err
		}
		if cause == nil || ctx.Err() == nil { // the deadline's own error would hide the cause
			cause = err
		}
		if time.Since(began) >= warningInterval && ctx.Err() == nil {
			r.warn(cause)
		}
		select {
		case <-time.After(backoff):
		case <-ctx.Done():
			if parent.Err() != nil {
				return parent.Err()
			}
			return fmt.Errorf("no progress for %v (--timeout): %w", r.timeout, cause)
		}
	}
}

func (r *retrier) warn(cause error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.warned) >= warningInterval {
		r.warned = time.Now()
		r.logf("retrying: %v", cause)
	}
}
