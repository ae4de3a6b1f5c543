package api

import (
	"fmt"
	"math"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/quota"
	"barnabas/core/wire"
)

// quotaManager enforces client quotas. The response to a client over its quota is sent immediately
// with a throttle time, and the connection is muted for that long (KIP-219). Brokers are never
// throttled, because followers would fall out of the ISR.
type quotaManager struct {
	handlers  *Handlers
	usage     quota.Tracker
	mutations quota.Tracker // controller_mutation_rate, which has its own quota window
	throttled [quota.NumKinds]ThrottleStats
}

// ThrottleStats counts throttled responses and their total throttle time.
type ThrottleStats struct {
	Responses int64
	Time      time.Duration
}

func newQuotaManager(h *Handlers) *quotaManager {
	q := &quotaManager{handlers: h, usage: quota.Tracker{Window: h.options.QuotaWindow}, mutations: quota.Tracker{Window: h.options.MutationWindow}}
	q.mutations.Window.Count++ // the mutation burst covers all quota windows, while other quotas cover all but one
	return q
}

// Throttled returns the throttle statistics for one kind of quota.
func (h *Handlers) Throttled(kind quota.Kind) ThrottleStats { return h.quotas.throttled[kind] }

// isEnabled reports whether any entity has a quota of this kind.
func (q *quotaManager) isEnabled(kind quota.Kind) bool {
	return q.handlers.image().Auxiliary.Limits.Has(kind)
}

// record charges n to the request's client and returns the resulting throttle time.
func (q *quotaManager) record(b *quota.Tracker, r *wire.Request, kind quota.Kind, n quota.Amount) time.Duration {
	return b.Record(&q.handlers.image().Auxiliary.Limits, q.handlers.env.Loop.Now(), kind, userOf(r), r.Header.ClientId.Value, n)
}

func userOf(r *wire.Request) string { return r.Connection().Principal().Name }

// throttle applies a throttle time to the request and counts it.
func (q *quotaManager) throttle(r *wire.Request, kind quota.Kind, wait time.Duration) {
	if wait > 0 {
		r.Throttle(wait)
		q.throttled[kind].Responses++
		q.throttled[kind].Time += wait
	}
}

// recordProduce charges the request's size to the produce quota.
func (q *quotaManager) recordProduce(r *wire.Request) {
	if q.isEnabled(quota.Produce) {
		q.throttle(r, quota.Produce, q.record(&q.usage, r, quota.Produce, quota.Of(r.Bytes())))
	}
}

// fetchAllowance returns how many record bytes a consumer may fetch now. If it is over its quota,
// bytes is 0 and wait is the throttle time.
func (q *quotaManager) fetchAllowance(r *wire.Request) (bytes int, wait time.Duration) {
	if !q.isEnabled(quota.Consume) {
		return math.MaxInt, 0
	}
	left, wait := q.usage.Remaining(&q.handlers.image().Auxiliary.Limits, q.handlers.env.Loop.Now(), quota.Consume, userOf(r), r.Header.ClientId.Value)
	if wait > 0 {
		return 0, wait
	}
	return max(left.Whole(), 1), 0
}

// recordFetch charges fetched bytes to the consume quota.
func (q *quotaManager) recordFetch(r *wire.Request, bytes int) {
	if q.isEnabled(quota.Consume) {
		q.record(&q.usage, r, quota.Consume, quota.Of(bytes))
	}
}

// throttle completes the fetch with an empty response. An existing session is left unchanged, and
// no new one is created.
func (f *fetchOp) throttle(wait time.Duration) {
	f.handlers.quotas.throttle(f.request, quota.Consume, wait)
	f.response = protocol.FetchResponse{}
	if f.context.incremental {
		f.response.SessionId = f.context.session.id
	}
	f.complete(nil)
}

// maxMutatedPartitions is the controller's limit per request. Larger changes are not charged,
// because the controller rejects them.
const maxMutatedPartitions = 10_000

// applyMutationQuota charges partitions that are created or deleted to controller_mutation_rate.
// From version strictFrom on, a client over its quota is rejected. Older versions are accepted and
// throttled.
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

// HasRequestQuotas reports whether any request_percentage quota is set, which requires timing the
// handlers.
func (h *Handlers) HasRequestQuotas() bool { return h.quotas.isEnabled(quota.Requests) }

// chargeRequestQuota charges the handler's time to the request quota. As in Kafka, the throttle time
// is capped at one window.
func (h *Handlers) chargeRequestQuota(r *wire.Request) {
	q := h.quotas
	if !q.isEnabled(quota.Requests) || r.Facts.Err != nil || isInterBroker(r) {
		return
	}
	q.throttle(r, quota.Requests, min(q.record(&q.usage, r, quota.Requests, quota.OfTime(r.HandlerTime())), q.usage.Window.Size))
}
