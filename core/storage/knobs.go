package storage

import (
	"barnabas/core/simhook"
)

// knobs caches the limits that hot paths read. Each is documented at its simhook.Knob.
type knobs struct {
	readBytes, sequentialReadBytes                        int
	largeWriteBytes, largeWriteBatches, largePendingBytes int
	manyLogs, ageQueueScan, syncAllLogs                   int
	largeStateBytes, indexPrefixBytes                     int
	logsPerStep, batchesPerStep                           int
}

func newKnobs(l simhook.Knobs) knobs {
	return knobs{
		readBytes: l.Of(simhook.KnobRead), sequentialReadBytes: l.Of(simhook.KnobSequentialRead),
		largeWriteBytes: l.Of(simhook.KnobDirectWrite), largeWriteBatches: l.Of(simhook.KnobDirectRows),
		largePendingBytes: l.Of(simhook.KnobDirectPending),
		manyLogs:          l.Of(simhook.KnobManyLogs), ageQueueScan: l.Of(simhook.KnobAgingScan),
		syncAllLogs:     l.Of(simhook.KnobSyncAllLogs),
		largeStateBytes: l.Of(simhook.KnobLargeState), indexPrefixBytes: l.Of(simhook.KnobIndexPrefix),
		logsPerStep: l.Of(simhook.KnobWalkLogs), batchesPerStep: l.Of(simhook.KnobWalkRows),
	}
}

func (l *Log) scanBytes() int { return l.directory.env.Knobs.Of(simhook.KnobScanBytes) }
