package sim

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/task"
	"barnabas/sim/client"
)

// settleTime is how long after the last fault everything must have settled.
const settleTime = 30 * time.Second

// standstill is how long a consumer may go without a record it could have before it counts as stuck.
const standstill = 5 * time.Second

// settle runs until everything has settled, or until that takes too long, which is a violation.
func (w *world) settle(deadline task.Instant, unsettled func() string) {
	for !w.over() {
		w.runUntil(w.kernel.Now().Add(100 * time.Millisecond))
		why := unsettled()
		if why == "" {
			return
		}
		if w.kernel.Now() >= deadline && !w.isReading() {
			invariant := "Liveness"
			if why == w.idleTasks() {
				invariant = "TaskIdle"
			}
			w.violate(invariant, fmt.Sprintf("%v after the last fault: %s%s",
				w.elapsed()-w.plan.Virtual, why, w.describe()))
			return
		}
	}
}

// isReading says whether consumers moved in the last seconds, or replicas that copy a partition: one that asked for little at a time over
// a slow network may take longer than the rest, as long as it does not stand still.
func (w *world) isReading() bool {
	total := int64(0)
	for _, c := range append(slices.Clone(w.clients), w.auditor) {
		if c != nil {
			for _, consumer := range c.Consumers {
				total += consumer.Position()
			}
			for _, m := range c.Members {
				total += m.Read()
			}
		}
	}
	if w.cluster != nil {
		total += w.cluster.copied()
	}
	if total != w.positions {
		w.positions, w.movedAt = total, w.kernel.Now()
	}
	return w.kernel.Now().Sub(w.movedAt) < standstill && w.kernel.Now() < task.Instant(0).Add(w.plan.Virtual+2*auditTime)
}

// unsettled says what is not as it should be yet, or nothing.
func (w *world) unsettled() string {
	for _, b := range w.brokers {
		if !b.up {
			return fmt.Sprintf("broker %d is not up", b.id)
		}
		if w.formerOf(b.id) != nil && w.plan.Keeps(int(b.id)) { // one that only votes may go on with its own folder
			return fmt.Sprintf("a former process of broker %d has not ended", b.id)
		}
	}
	if w.cluster != nil {
		if why := w.cluster.unsettled(); why != "" {
			return why
		}
	}
	for _, c := range w.clients {
		for _, p := range c.Producers {
			if !p.Settled() {
				return p.Pending()
			}
		}
		for _, churn := range c.Churns {
			if !churn.Settled() {
				return churn.Pending()
			}
		}
		for _, consumer := range c.Consumers {
			if consumer.Over() {
				continue
			}
			if why := w.behind(consumer, "consumer"); why != "" && !consumer.MayWait(w.ledger.End(consumer.Partition())) {
				return why
			}
		}
	}
	if why := w.unsettledTransactions(); why != "" {
		return why
	}
	if why := w.unsettledQueues(); why != "" {
		return why
	}
	if why := w.unsettledGroups(); why != "" {
		return why
	}
	if why := w.unsettledAdministrators(); why != "" {
		return why
	}
	if why := w.idleTasks(); why != "" {
		return why
	}
	return w.misledThreads()
}

func (w *world) behind(c *client.Consumer, who string) string {
	if end := w.ledger.End(c.Partition()); c.Position() < end {
		return fmt.Sprintf("%s of %s is at offset %d of %d", who, c.Partition(), c.Position(), end)
	}
	return ""
}
