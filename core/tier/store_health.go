package tier

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
)

// Bounds of the delay after a failed request.
const (
	minBackoff = 500 * time.Millisecond
	maxBackoff = 30 * time.Second
)

// outageGap separates outages in the log. A failure after this much time without one is logged even
// if no request has succeeded since. Within this time after a recovery, only repeated failures are.
const outageGap = 2 * time.Minute

// storeHealth tracks and logs the failures of the object store. All partitions share its backoffs.
// Each operation has its own, so that a store that rejects writes still serves readers.
type storeHealth struct {
	env        env.Env
	backoffs   [numOperations]storeBackoff
	isReported bool         // an outage was logged, and its end was not
	failedAt   task.Instant // the last failure of any operation
	quietUntil task.Instant // until then a single failure is not logged
}

type storeBackoff struct {
	failures int // consecutive rounds of failed requests
	failedAt task.Instant
	delay    time.Duration
	err      error // the last failure, or nil after a success
}

// awaitRetry waits until the operation's backoff has passed, or limit since its last failure.
func (h *storeHealth) awaitRetry(t *task.Task, op operation, limit time.Duration) {
	b := &h.backoffs[op]
	if until := b.failedAt.Add(min(b.delay, limit)); b.failures > 0 && until > h.env.Loop.Now() {
		t.Sleep(until)
	}
}

// pendingFailure returns the operation's last failure while its backoff lasts, and otherwise nil.
func (h *storeHealth) pendingFailure(op operation) error {
	if b := &h.backoffs[op]; b.failedAt.Add(b.delay) > h.env.Loop.Now() {
		return b.err
	}
	return nil
}

// failed records the failure of a request that was sent after the given number of failures.
// Requests that were in flight together lengthen the backoff only once.
func (h *storeHealth) failed(op operation, failuresBefore int, err error) {
	b, now := &h.backoffs[op], h.env.Loop.Now()
	if b.err = err; b.failures == 0 || b.failures == failuresBefore {
		least := minBackoff
		for i := 0; i < b.failures && least < maxBackoff/2; i++ {
			least = min(2*least, maxBackoff/2)
		}
		jitter := h.env.Random.Below(uint64(least), env.StreamElection, uint64(op), uint64(now))
		b.failures, b.failedAt, b.delay = b.failures+1, now, least+time.Duration(jitter)
	}
	isNewOutage := !h.isReported || now.Sub(h.failedAt) > outageGap
	if h.failedAt = now; isNewOutage && (now >= h.quietUntil || b.failures > 1) {
		h.isReported = true
		event.TierStoreUnavailable.With(err).Logf(h.env.Log, "%s", outageLine(err))
	}
}

func outageLine(err error) string {
	line := "tiered storage: " + err.Error() + "; retrying, and keeping local segments until they are uploaded"
	if errors.Is(err, env.ErrStoreDenied) {
		line += "; check the permissions, remote.log.storage.url and the remote.log.storage.s3.* configs " +
			"(endpoint, region, credentials, access.key.id, secret.access.key)"
	}
	return line
}

func (h *storeHealth) succeeded(op operation) {
	if h.backoffs[op].failures > 0 && h.isReported {
		h.isReported, h.quietUntil = false, h.env.Loop.Now().Add(outageGap)
		event.TierStoreAvailable.Logf(h.env.Log, "tiered storage: the object store is available again")
	}
	h.backoffs[op] = storeBackoff{}
}
