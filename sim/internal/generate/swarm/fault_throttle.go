package swarm

import (
	"strconv"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/faults/outage"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
	"barnabas/sim/simdisk"
)

// genThrottles limits the links, or the disks of one node or of all, in some runs. A disk is throttled
// for a while, to the end of the run, or in a liveness round.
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
	if rnd.oneIn(12) {
		// The workloads' timeouts are fixed, so slower disks are left to the liveness rounds.
		limits := randomDiskLimits(rnd, client.RequestTimeout/excuse.WaitsPerRequest)
		g.addFault(&nemesis.ThrottledDisk{Header: on(pick(rnd, 0, g.anyNode(rnd)), rnd.upTo(g.Virtual)), Limits: limits})
		g.extendLoopTimeouts(limits.Latency)
		g.letFollowersKeepUp(limits.Latency)
	}
	if len(g.Rounds) > 0 {
		r := plan.Round{ID: uint64(len(g.Rounds)) + 1, Broker: pick(rnd, 0, g.anyNode(rnd))}
		r.Fault = pick(rnd, outage.SlowDisk, outage.Down, pick(rnd, outage.Kinds()...))
		r.Limits = randomDiskLimits(rnd, time.Second)
		g.Rounds = append(g.Rounds, r)
		g.letFollowersKeepUp(r.Limits.Latency)
	}
	if rnd.oneIn(8) {
		g.Network.BytesPerSecond = 1 << 20 << rnd.below(8)
	}
	for i := before; i < len(g.Faults); i++ {
		if f := nemesis.Decode(g.Faults[i]).(*nemesis.ThrottledDisk); f.Limits.IOPS == 0 && rnd.oneIn(2) {
			f.SparesReads = true
			g.Faults[i] = nemesis.Encode(f)
		}
	}
	if len(g.Faults) > before {
		g.sortAndNumberFaults()
	}
}

// extendLoopTimeouts lets the consume-transform-produce loops commit on a disk with the given latency.
// They must finish their input, which is impossible if every transaction exceeds its timeout.
func (g *generator) extendLoopTimeouts(latency time.Duration) {
	for _, c := range g.Clients {
		for i := range c.Transactors {
			if a := &c.Transactors[i]; a.Chain {
				a.Timeout = max(a.Timeout, 2*excuse.WaitsPerRequest*latency)
			}
		}
	}
}

// letFollowersKeepUp raises the configs with which no follower stays in sync at the given disk latency.
// Between two fetches, a follower may wait for a segment and then for the journal, each behind an
// earlier write, and so may its leader. With one batch per fetch, or a new segment file for each batch
// of a liveness round, it is no faster than a producer.
func (g *generator) letFollowersKeepUp(latency time.Duration) {
	raise := func(name string, minimum int64) {
		if value, err := strconv.ParseInt(g.Value(name), 10, 64); err == nil && value < minimum {
			g.Set(name, strconv.FormatInt(minimum, 10))
		}
	}
	const waitsPerFetch = 8
	raise("replica.lag.time.max.ms", waitsPerFetch*latency.Milliseconds())
	raise("replica.fetch.max.bytes", 4096)
	if g.Value("large.append.bytes") == "1" && len(g.Rounds) > 0 {
		raise("large.append.bytes", 4096)
	}
}

// randomDiskLimits returns a disk that is slow, or that the small generated workloads can saturate.
func randomDiskLimits(rnd *sequence, maxLatency time.Duration) simdisk.Limits {
	if rnd.oneIn(2) {
		return simdisk.Limits{Latency: rnd.between(maxLatency/8, maxLatency)}
	}
	return simdisk.Limits{BytesPerSecond: 1 << 20 << rnd.below(4), IOPS: 100 << rnd.below(4), Latency: time.Millisecond}
}
