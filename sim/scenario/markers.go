package scenario

import (
	"fmt"
	"strings"

	"barnabas/core/protocol"
)

// AwaitMarkersRecorded waits until the coordinator of a transactional ID has committed that the
// markers of its last ended transaction are written. After an earlier failover they would be
// written again, and take another offset.
func (r *Run) AwaitMarkersRecorded(transactionalID string) {
	request := &protocol.DescribeTransactionsRequest{TransactionalIds: []string{transactionalID}}
	r.Within(RecoveryTimeout, func() string {
		response := CallCoordinator[*protocol.DescribeTransactionsResponse](r, TransactionCoordinator, transactionalID, request, 0)
		if state := response.TransactionStates[0].TransactionState; strings.HasPrefix(state, "Prepare") {
			return "the transaction is in state " + state
		}
		for p := range r.Process(r.Coordinator(TransactionCoordinator, transactionalID)).Replicas().All {
			if p.Topic == protocol.TransactionState.String() && p.IsLeader() && p.HighWatermark() < p.Log.End() {
				return fmt.Sprintf("%s has uncommitted records", p.Log.Name)
			}
		}
		return ""
	})
}
