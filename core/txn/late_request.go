package txn

import "barnabas/core/internal/txnfence"

// Admit reports whether a producer's AddPartitionsToTxn, AddOffsetsToTxn or EndTxn may take effect, or
// must be retried because it may belong to an earlier transaction (rule S35). It admits the request of
// a fenced or unknown producer, which then fails.
func (s *Transactions) Admit(id string, producer int64, r *txnfence.Request) bool {
	t := s.byID.At(id)
	if t == nil || t.producerID != producer || t.epoch != r.Epoch {
		return true
	}
	if !t.fence.Admit(r, s.host.Now()) {
		return false
	}
	t.fence.Accept(r, s.host.Now())
	return true
}
