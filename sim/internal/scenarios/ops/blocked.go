package ops

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/scenario"
)

// This file lets scenarios act as an operator who reads "barnabas cluster status" (rule S32).

func find(r *scenario.Run, broker int32, state string) []protocol.DescribeLogDirsBlocked {
	request := &protocol.DescribeLogDirsRequest{Topics: []protocol.DescribableLogDirTopic{}}
	response := scenario.Call[*protocol.DescribeLogDirsResponse](r.To(broker), request, scenario.Latest)
	r.Expect(response)
	return slices.DeleteFunc(response.Results[0].Blocked, func(b protocol.DescribeLogDirsBlocked) bool { return b.State != state })
}

// AwaitBlocked waits until the broker reports the state, and returns its occurrences.
func AwaitBlocked(r *scenario.Run, broker int32, state string) (rows []protocol.DescribeLogDirsBlocked) {
	r.Within(scenario.RecoveryTimeout, func() string {
		if rows = find(r, broker, state); len(rows) == 0 {
			return fmt.Sprintf("broker %d does not report the state %s", broker, state)
		}
		return ""
	})
	return rows
}

// AwaitUnblocked waits until the broker no longer reports the state.
func AwaitUnblocked(r *scenario.Run, broker int32, state string) {
	r.Within(2*scenario.RecoveryTimeout, func() string {
		if rows := find(r, broker, state); len(rows) > 0 {
			return fmt.Sprintf("broker %d stays in the state %s: %s", broker, state, rows[0].Cause)
		}
		return ""
	})
}

// AcceptLoss sends the request of "barnabas cluster accept-loss".
func AcceptLoss(r *scenario.Run, broker int32, row protocol.DescribeLogDirsBlocked) {
	request := protocoltest.DeleteRecords(row.Topic, row.Partition, -2, time.Second)
	request.Topics[0].Partitions[0].Loss = (*protocol.DeleteRecordsLoss)(row.Loss)
	r.Expect(scenario.Call[protocol.Message](r.To(broker), request, scenario.Latest))
}
