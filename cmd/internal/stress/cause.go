package stress

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/cmd/internal/stress/workload"
	"barnabas/linearizability"
)

// setup is what a run knows about the configs of its clients and topics.
type setup struct {
	workload.Options
	configs map[string]string
}

var (
	// lossAnomalies are those that the truncation of a partition can cause.
	lossAnomalies = []linearizability.Anomaly{
		linearizability.InconsistentOffsets, linearizability.LostWrite, linearizability.Unseen, linearizability.RegisterLost,
	}
	// markerAnomalies are those that a misplaced or missing transaction marker can cause.
	markerAnomalies = []linearizability.Anomaly{linearizability.AbortedRead, linearizability.TornTransaction, linearizability.LostWrite}
)

// explain returns the config that permits a finding, or "". It infers that from the kind of the
// finding and from what the run has observed, so it is a hint and never changes the verdict.
func (r *result) explain(f *linearizability.Finding) string {
	s := r.setup
	isIn := func(topic string) bool { return strings.HasPrefix(f.Where, topic+"-") }
	hasTransactions := isIn(workload.Transactions) || isIn(workload.Compaction) || isIn(workload.ExactlyOnce)
	isLoss := slices.Contains(lossAnomalies, f.Anomaly) && (hasTransactions || isIn(workload.Producers))
	isMarker := slices.Contains(markerAnomalies, f.Anomaly) && hasTransactions
	retentionMs, err := strconv.ParseFloat(s.configs["delete.retention.ms"], 64)
	mayMissDeletions := err == nil && retentionMs < 1000*r.Seconds && r.ISRShrinks > 0 && isIn(workload.Compaction)
	hasBrokerFailed := r.LeaderChanges > 0 || r.FailedDials > 0
	switch {
	case isLoss && hasBrokerFailed && s.LeaderAcks && isIn(workload.Producers):
		return "acks=1 acknowledges records that only the leader has; use acks=all"
	case (isLoss || isMarker) && s.configs["unclean.leader.election.enable"] == "true" && r.LeaderChanges > 0:
		return "unclean.leader.election.enable=true elects replicas that lack acknowledged records"
	case mayMissDeletions && (isMarker || f.Anomaly == linearizability.RegisterLost):
		return fmt.Sprintf("delete.retention.ms=%.0f lets a replica that is down for longer miss tombstones and transaction markers", retentionMs)
	case isMarker && s.LegacyTransactions && r.RetriedEnds > 0:
		return "without KIP-890, a delayed EndTxn can end the next transaction (KAFKA-17754); " +
			"use transaction.version=2, and clients that support it"
	case isLoss && hasBrokerFailed && s.ReplicationFactor == 1:
		return "a replication factor of 1 loses the records that a failed broker has not synced"
	case isLoss && hasBrokerFailed && s.configs["min.insync.replicas"] == "1" && r.ISRShrinks > 0:
		return "min.insync.replicas=1 acknowledges records that only one replica has"
	}
	return ""
}
