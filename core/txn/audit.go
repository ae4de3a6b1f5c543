package txn

import "barnabas/core/assert"

// Audit checks that every open transaction will eventually end. Requires: the log has been
// replayed, and no decision is pending.
func (s *Transactions) Audit(a *assert.Audit) {
	var bytes int64
	for id, t := range s.byID.All {
		bytes += int64(t.memoryBytes())
		switch {
		case t.id != id:
			a.Failf("transactional ID %q is indexed under %q", t.id, id)
		case t.state == ongoing && !t.timer.IsSet():
			a.Failf("the transaction of %q is ongoing, but has no timeout timer", id)
		case t.state != ongoing && t.timer.IsSet():
			a.Failf("the transaction of %q is in state %s, but its timeout timer is running", id, t.state)
		case a.Quiet && t.state.isPrepared():
			a.Failf("the transaction of %q is still in state %s", id, t.state)
		}
	}
	if bytes != s.memoryBytes {
		a.Failf("transactional IDs take %d bytes, but the counter is %d", bytes, s.memoryBytes)
	}
}
