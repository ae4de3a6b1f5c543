package replica

import (
	"fmt"

	"barnabas/core/internal/clientstate"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// checkProducerLimit rejects the batch of a producer that is new to the partition, if the broker
// has producer.state.max.entries or more (rule A6), or no memory for it (rule A11). Only leaders check
// it, and they exempt markers and internal topics, so that transactions and replication always complete.
//
// The error is not retriable. The condition can last until entries expire, and clients would report
// a timeout instead of the cause.
func (p *Partition) checkProducerLimit(h *record.Header) error {
	limitOf := p.manager.options.ProducerEntriesMax
	if h.ProducerID == record.NoProducer || h.Attributes.IsControl() || limitOf == nil {
		return nil
	}
	entries, limit := int64(p.manager.directory.ProducerEntries()), limitOf()
	budget := p.manager.options.Budget
	if entries < limit && !budget.IsLimited() || protocol.IsInternal(p.Topic) {
		return nil
	}
	isKnown := p.Log.HasProducer(h.ProducerID)
	if mutant.On(mutant.ProducerLimitRejectsKnown) {
		isKnown = false
	}
	if isKnown {
		return nil
	}
	if entries < limit {
		return budget.Admit(clientstate.Producers)
	}
	return fmt.Errorf("%w: producer %d is new to %s-%d, and broker %d already tracks %d producer entries "+
		"(producer.state.max.entries=%d): reuse producers, raise the limit or lower producer.id.expiration.ms",
		protocol.ErrPolicyViolation, h.ProducerID, p.Topic, p.ID, p.manager.self, entries, limit)
}
