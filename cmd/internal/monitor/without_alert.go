package monitor

import "slices"

// withoutAlert lists the families that no rule of package/alerts.yml uses, by the reason that
// docs/METRICS.md gives. TestDocsNameTheAlertOfEachMetric requires either a rule or an entry here.
var withoutAlert = map[string][]*registeredFamily{
	"describes the cluster": {
		metricTopics, metricPartitions, metricReplicas, metricLeaderReplicas,
		metricStartOffset, metricEndOffset, metricRemoteBytes, metricPartitionRemoteBytes,
	},
	"measures load": {
		metricConnectionsAccepted, metricReceivedBytes, metricSentBytes, metricJournalWritten, metricCheckpointWritten,
		metricDiskIOBytes, metricDiskIOOperations, metricDiskIOWait, metricDiskBandwidth,
		metricSegmentReads, metricProducedRecords, metricProducedBytes, metricProducedBatches, metricFetchedBytes,
		metricReplicatedBytes, metricRemoteRequests, metricUploadedBytes, metricDownloadedBytes, metricRemoteCache,
		metricShareOpen, metricShareAcquired,
	},
	"the threshold depends on your latency target":                     {metricRequestTime},
	"a quota or limit works as intended":                               {metricUnsentBytes, metricUnsentLimitHits, metricThrottledResponses, metricThrottleTime},
	"brokers restore it, unless `auto.leader.rebalance.enable` is off": {metricNotPreferred},
	"alerts use sums or the worst series":                              {metricSeriesOmitted},

	"covered by BarnabasRejectsRequests":   {metricRequestErrors},
	"covered by BarnabasClusterUnstable":   {metricElections},
	"covered by BarnabasGroupStalled":      {metricShareOldestLock},
	"covered by BarnabasBlocked":           {metricMetadataEndOffset},
	"covered by BarnabasUnderReplicated":   {metricAtMinISR, metricMaxFollowerLag},
	"covered by BarnabasRecordsLost":       {metricDataLoss},
	"covered by BarnabasDiskFillsUp":       {metricLogBytes, metricPartitionLocalBytes},
	"covered by BarnabasGroupFallsBehind":  {metricGroupLag},
	"covered by BarnabasUploadsStalled":    {metricRemoteErrors, metricRemoteUnlisted},
	"covered by BarnabasUploadsFallBehind": {metricPartitionUploadLag},
}

func noAlertReason(f *registeredFamily) string {
	for reason, families := range withoutAlert {
		if slices.Contains(families, f) {
			return reason
		}
	}
	return ""
}
