package txn

import "barnabas/core/assert"

// Audit checks that every open transaction will eventually end. Requires: the log has been
// replayed, and no decision is pending.
func (s *Transactions) Audit(a *assert.Audit) {
	for id, t := range s.byID.All {
		switch {
		case t.id != id:
			a.Failf("transactional id %q is found as %q", t.id, id)
		case t.state == ongoing && !t.timer.IsSet():
			a.Failf("the transaction of %q is open, and nobody ends it when its time is up", id)
		case t.state != ongoing && t.timer.IsSet():
			a.Failf("the transaction of %q is in state %s, and its time still runs", id, t.state)
		case a.Quiet && t.state.isPrepared():
			a.Failf("the transaction of %q is still in state %s", id, t.state)
		}
	}
}
