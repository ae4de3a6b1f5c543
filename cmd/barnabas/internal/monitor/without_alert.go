package monitor

import "slices"

// withoutAlert lists the families that no rule of package/alerts.yml uses, by the reason that
// docs/METRICS.md gives. TestDocsNameTheAlertOfEachMetric requires either a rule or an entry here.
var withoutAlert = map[string][]*registeredFamily{
	"describes the cluster": {
		metricBuildInfo, metricBrokers, metricTopics, metricPartitions, metricReplicas, metricLeaderReplicas,
		metricStartOffset, metricEndOffset, metricRemoteBytes, metricPartitionRemoteBytes,
	},
	"measures load": {
		metricConnectionsAccepted, metricReceivedBytes, metricSentBytes, metricJournalWritten, metricCheckpointWritten,
		metricDiskIOBytes, metricDiskIOOperations, metricDiskIOWait, metricDiskBandwidth,
		metricSegmentReads, metricProducedBytes, metricProducedBatches, metricFetchedBytes,
		metricReplicatedBytes, metricRemoteRequests, metricUploadedBytes, metricDownloadedBytes, metricRemoteCache,
		metricShareOpen, metricShareAcquired,
	},
	"the threshold depends on your latency target": {metricRequestTime, metricLoopBusy, metricShareOldestLock},
	"one client can raise it, and harms only itself": {
		metricConnectionsClosed, metricAuthentications, metricUnsentBytes, metricUnsentLimitHits,
		metricThrottledResponses, metricThrottleTime,
	},
	"rises during routine maintenance": {
		metricRequestErrors, metricQuorumEpoch, metricElections, metricISRChanges, metricReassigning, metricNotPreferred,
	},
	"alerts use sums or the worst series": {metricSeriesOmitted},

	"covered by BarnabasDown and BarnabasNotReady": {metricFencedBrokers},
	"covered by BarnabasBlocked":                   {metricMetadataEndOffset},
	"covered by BarnabasUnderReplicated":           {metricAtMinISR, metricMaxFollowerLag},
	"covered by BarnabasRecordsLost":               {metricDataLoss},
	"covered by BarnabasDiskFillsUp":               {metricLogBytes, metricPartitionLocalBytes},
	"covered by BarnabasGroupFallsBehind":          {metricGroupLag},
	"covered by BarnabasUploadsStalled":            {metricRemoteErrors, metricRemoteUnlisted},
	"covered by BarnabasUploadsFallBehind":         {metricPartitionUploadLag},
}

func noAlertReason(f *registeredFamily) string {
	for reason, families := range withoutAlert {
		if slices.Contains(families, f) {
			return reason
		}
	}
	return ""
}
