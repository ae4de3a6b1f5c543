package replica

import (
	"fmt"
	"slices"

	"barnabas/core/internal/clientstate"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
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
	if mutant.On(mutant.ProducerLimitExceeded) {
		limit++
	}
	if entries < limit && !p.manager.options.Budget.MayReject() || protocol.IsInternal(p.Topic) {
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
		return p.admitProducer(h)
	}
	return fmt.Errorf("%w: producer %d is new to %s-%d, and broker %d already tracks %d producer entries "+
		"(producer.state.max.entries=%d): reuse producers, raise the limit or lower producer.id.expiration.ms",
		protocol.ErrPolicyViolation, h.ProducerID, p.Topic, p.ID, p.manager.self, entries, limit)
}

// admitProducer asks the budget for the entry of a producer that is new to the partition. That is no
// new client if the producer has written elsewhere, or if a coordinator has admitted its
// transactional ID.
func (p *Partition) admitProducer(h *record.Header) error {
	budget := p.manager.options.Budget.ForPartition(p.Topic, p.ID, int32(p.epoch))
	switch {
	case budget.HasRoom(clientstate.Producers):
		return nil
	case h.Attributes.IsTransactional() || p.isProducerKnownNearby(h.ProducerID):
		return budget.AdmitGrowth(clientstate.Producers)
	}
	return budget.Admit(clientstate.Producers)
}

// maxSearchedReplicas keeps the search for a producer to about a millisecond (rule T2).
const maxSearchedReplicas = 4096

// producerSearch is the result of a search, which the other batches of a request reuse.
type producerSearch struct {
	producer int64
	step     task.Instant
	isKnown  bool
}

// isProducerKnownNearby reports whether another replica on this broker has state for the producer.
// If there are too many, it searches those that were created next to this one, as the other
// partitions of its topic were.
func (p *Partition) isProducerKnownNearby(producer int64) bool {
	m := p.manager
	if m.lastSearch.producer == producer && m.lastSearch.step == m.env.Loop.Now() {
		return m.lastSearch.isKnown
	}
	numbers := m.byNumber.Keys()
	at, _ := slices.BinarySearch(numbers, p.Log.Number)
	from := max(min(at-maxSearchedReplicas/2, len(numbers)-maxSearchedReplicas), 0)
	isKnown := false
	for _, n := range numbers[from:min(from+maxSearchedReplicas, len(numbers))] {
		isKnown = isKnown || m.byNumber.At(n).Log.HasProducer(producer)
	}
	m.lastSearch = producerSearch{producer, m.env.Loop.Now(), isKnown}
	return isKnown
}
