package storage

import (
	"barnabas/core/env"
	"barnabas/core/internal/knob"
)

// knobs caches the limits that hot paths read. Each is documented at its env.Limit.
type knobs struct {
	readBytes, sequentialReadBytes                        int
	largeWriteBytes, largeWriteBatches, largePendingBytes int
	manyLogs, ageQueueScan, syncAllLogs                   int
	largeStateBytes, indexPrefixBytes                     int
	logsPerStep, batchesPerStep                           int
}

func newKnobs(l env.Limits) knobs {
	return knobs{
		readBytes: l.Of(env.LimitRead), sequentialReadBytes: l.Of(env.LimitSequentialRead),
		largeWriteBytes: l.Of(env.LimitDirectWrite), largeWriteBatches: l.Of(env.LimitDirectRows),
		largePendingBytes: l.Of(env.LimitDirectPending),
		manyLogs:          l.Of(env.LimitManyLogs), ageQueueScan: l.Of(env.LimitAgingScan),
		syncAllLogs:     l.Of(env.LimitSyncAllLogs),
		largeStateBytes: l.Of(env.LimitLargeState), indexPrefixBytes: l.Of(env.LimitIndexPrefix),
		logsPerStep: l.Of(env.LimitWalkLogs), batchesPerStep: l.Of(env.LimitWalkRows),
	}
}

func (l *Log) scanBytes() int { return knob.ScanBytes.Of(l.directory.env.Limits) }
