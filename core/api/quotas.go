package api

import (
	"fmt"
	"math"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/wire"
)

// quotaManager holds back clients that do more than they may: an answer leaves at once and says how long the client should wait, and as long nothing
// more is read from the connection (KIP-219). Brokers are never held back, or they would fall out of sync.
type quotaManager struct {
	handlers  *Handlers
	usage     quota.Tracker
	mutations quota.Tracker // of partitions, whose windows are others
	throttled [quota.NumKinds]ThrottleStats
}

// ThrottleStats is how often clients were held back, and for how long in all.
type ThrottleStats struct {
	Answers int64
	Time    time.Duration
}

func newQuotaManager(h *Handlers) *quotaManager {
	q := &quotaManager{handlers: h, usage: quota.Tracker{Window: h.options.QuotaWindow}, mutations: quota.Tracker{Window: h.options.MutationWindow}}
	q.mutations.Window.Count++ // these may be saved up for all windows, the others for all but one
	return q
}

// Throttled returns that for one kind of quota.
func (h *Handlers) Throttled(kind quota.Kind) ThrottleStats { return h.quotas.throttled[kind] }

// isEnabled says whether anybody has such a quota.
func (q *quotaManager) isEnabled(kind quota.Kind) bool {
	return q.handlers.image().Kept.Limits.Has(kind)
}

// record notes in a book what the client of a request has done, and returns how long it should wait.
func (q *quotaManager) record(b *quota.Tracker, r *wire.Request, kind quota.Kind, n quota.Amount) time.Duration {
	return b.Record(&q.handlers.image().Kept.Limits, q.handlers.env.Loop.Now(), kind, userOf(r), r.Header.ClientId.Value, n)
}

func userOf(r *wire.Request) string { return r.Connection().Principal().Name }

// throttle has the client of a request wait, from the answer on.
func (q *quotaManager) throttle(r *wire.Request, kind quota.Kind, wait time.Duration) {
	if wait > 0 {
		r.Throttle(wait)
		q.throttled[kind].Answers++
		q.throttled[kind].Time += wait
	}
}

// recordProduce counts a request with records.
func (q *quotaManager) recordProduce(r *wire.Request) {
	if q.isEnabled(quota.Produce) {
		q.throttle(r, quota.Produce, q.record(&q.usage, r, quota.Produce, quota.Of(r.Bytes())))
	}
}

// fetchAllowance returns how many bytes of records a consumer may be sent now. It is 0 if it had too many, and then wait says how long it should ask
// for none.
func (q *quotaManager) fetchAllowance(r *wire.Request) (bytes int, wait time.Duration) {
	if !q.isEnabled(quota.Consume) {
		return math.MaxInt, 0
	}
	left, wait := q.usage.Remaining(&q.handlers.image().Kept.Limits, q.handlers.env.Loop.Now(), quota.Consume, userOf(r), r.Header.ClientId.Value)
	if wait > 0 {
		return 0, wait
	}
	return max(left.Whole(), 1), 0
}

// recordFetch counts records that a consumer is sent.
func (q *quotaManager) recordFetch(r *wire.Request, bytes int) {
	if q.isEnabled(quota.Consume) {
		q.record(&q.usage, r, quota.Consume, quota.Of(bytes))
	}
}

// throttle ends a fetch without records. A session stays as it is, and none begins.
func (f *fetchOp) throttle(wait time.Duration) {
	f.handlers.quotas.throttle(f.request, quota.Consume, wait)
	f.response = protocol.FetchResponse{}
	if f.context.incremental {
		f.response.SessionId = f.context.session.id
	}
	f.isReading = false
	f.complete(nil)
}

// maxMutatedPartitions is more than the controller changes with one request.
const maxMutatedPartitions = 10_000

// applyMutationQuota counts partitions that a client wants to be made or deleted. From one version on a request is refused that comes too early, and older
// ones are taken, and their clients wait.
func (h *Handlers) applyMutationQuota(r *wire.Request, strictFrom int16, partitions int) error {
	q := h.quotas
	if !q.isEnabled(quota.Mutations) || partitions > maxMutatedPartitions {
		return nil
	}
	if r.Header.RequestApiVersion >= strictFrom {
		wait, err := q.admitMutation(r, partitions)
		q.throttle(r, quota.Mutations, wait)
		return err
	}
	q.throttle(r, quota.Mutations, q.record(&q.mutations, r, quota.Mutations, quota.Of(partitions)))
	return nil
}

// admitMutation counts partitions that are created or deleted, unless the client is over its quota.
// Then it returns how long the client has to wait, and an error.
func (q *quotaManager) admitMutation(r *wire.Request, partitions int) (time.Duration, error) {
	if !q.isEnabled(quota.Mutations) || partitions > maxMutatedPartitions {
		return 0, nil
	}
	if wait := q.record(&q.mutations, r, quota.Mutations, 0); wait > 0 {
		return wait, fmt.Errorf("%w: controller_mutation_rate is exceeded; retry in %v",
			protocol.ErrThrottlingQuotaExceeded, wait)
	}
	q.record(&q.mutations, r, quota.Mutations, quota.Of(partitions))
	return 0, nil
}

// HasRequestQuotas says whether it matters how long requests take.
func (h *Handlers) HasRequestQuotas() bool { return h.quotas.isEnabled(quota.Requests) }

// OnRespond counts the time that a request took. Nobody waits for that longer than one window, as in Kafka.
func (h *Handlers) OnRespond(r *wire.Request) {
	q := h.quotas
	if !q.isEnabled(quota.Requests) || r.Facts.Err != nil || isInterBroker(r) {
		return
	}
	q.throttle(r, quota.Requests, min(q.record(&q.usage, r, quota.Requests, quota.OfTime(r.HandlerTime())), q.usage.Window.Size))
}
