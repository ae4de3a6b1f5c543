package swarm

import (
	"time"

	"barnabas/sim/internal/nemesis"
	"barnabas/sim/internal/rng"
	"barnabas/sim/simdisk"
)

// genThrottles limits the disks of one node or of all, in some runs.
func (g *generator) genThrottles(noFaults bool) {
	rnd := g.sequence(rng.StreamThrottles)
	if noFaults || g.profile.fast || g.profile.reliableDisks {
		return
	}
	before := len(g.Faults)
	if rnd.oneIn(8) {
		for at := range g.randomTimes(rnd, rnd.between(4*time.Second, 16*time.Second)) {
			g.addFault(&nemesis.ThrottledDisk{
				Header: on(pick(rnd, 0, g.anyNode(rnd)), at), Limits: randomDiskLimits(rnd, time.Second),
				For: rnd.between(500*time.Millisecond, 6*time.Second),
			})
		}
	}
	if len(g.Faults) > before {
		g.sortAndNumberFaults()
	}
}

// randomDiskLimits returns a disk that is slow, or that the small generated workloads can saturate.
func randomDiskLimits(rnd *sequence, maxLatency time.Duration) simdisk.Limits {
	if rnd.oneIn(2) {
		return simdisk.Limits{Latency: rnd.between(maxLatency/8, maxLatency)}
	}
	return simdisk.Limits{BytesPerSecond: 1 << 20 << rnd.below(4), IOPS: 100 << rnd.below(4), Latency: time.Millisecond}
}
