package plan

import (
	"time"

	"barnabas/sim/simdisk"
)

const (
	minBandwidth   = 4096 // bytes per second, of a disk or a link
	maxDiskLatency = time.Minute
)

// diskLimitWords returns the words for the limits that are set.
func diskLimitWords(l simdisk.Limits) (words []any) {
	if l.BytesPerSecond != 0 {
		words = append(words, "bandwidth", l.BytesPerSecond)
	}
	if l.IOPS != 0 {
		words = append(words, "iops", l.IOPS)
	}
	if l.Latency != 0 {
		words = append(words, "latency", l.Latency)
	}
	return words
}

func (l *lineScanner) diskLimits() (limits simdisk.Limits) {
	limits.BytesPerSecond = l.optionalNumber("bandwidth", minBandwidth)
	limits.IOPS = l.optionalNumber("iops", 1)
	if l.accept("latency") {
		limits.Latency = l.duration()
	}
	if limits.Latency > maxDiskLatency {
		l.failf("latency must be at most %v", maxDiskLatency)
	}
	if limits == (simdisk.Limits{}) {
		l.failf("want at least one of bandwidth, iops and latency, in this order")
	}
	return limits
}
