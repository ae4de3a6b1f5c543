package load

import (
	"time"

	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// Result is what a load has measured besides its rows.
type Result struct {
	// These cover the time of the load.
	ProduceRequests, ProducedBatches, ProducedRecords int // with retries
	CrossZoneBytes                                    int64
	// The utilizations are those of the busiest disk, link and member, in percent. That of a link is 0 if
	// its bandwidth has no limit.
	DiskBandwidthUtilization, DiskIOPSUtilization, LinkUtilization, MemberUtilization int

	// Steady describes the planned batches that were acknowledged before the first fault of a node.
	Steady Latencies

	// These include the time after the load, in which the clients finish.
	TimedOutRequests   int // Produce and Fetch
	ExpiredRecords     int // given up at the delivery timeout
	ReprocessedRecords int // each further time that a group has processed a record
	// A partition is paused while no member of a group owns it. PausedTime is the mean of the partitions'
	// totals.
	LongestPause, PausedTime time.Duration
}

// Latencies divides the total latency of some planned batches by its causes. Round trips and transfers
// are computed from the hardware. The disks get the remainder, because nothing else takes time.
type Latencies struct {
	Count   int
	Longest time.Duration

	Linger     time.Duration // in the producer, up to linger.ms, or until the commit of a transaction
	Window     time.Duration // in the producer beyond that, behind its requests in flight
	RoundTrips time.Duration
	Transfers  time.Duration
	Disks      time.Duration
}

// meter collects the Result.
type meter struct {
	result       Result
	isRunning    bool
	firstFaultAt time.Duration
	linkBytes    map[[2]int]int64   // by the IDs of the sender and the receiver
	busiestLink  int64              // in bytes
	diskTimes    [][2]time.Duration // by node, when the load began
}

func (r *Run) startMeter() {
	m := &r.meter
	m.isRunning, m.firstFaultAt, m.linkBytes = true, r.firstFaultAt(), make(map[[2]int]int64)
	for _, b := range r.cluster.Brokers {
		bandwidth, iops := b.Disk.DeviceTime()
		m.diskTimes = append(m.diskTimes, [2]time.Duration{bandwidth, iops})
	}
	r.cluster.Network.OnSent = func(from, to *kernel.Node, bytes int) {
		link := [2]int{from.ID, to.ID}
		m.linkBytes[link] += int64(bytes)
		m.busiestLink = max(m.busiestLink, m.linkBytes[link])
		if r.zoneOfNode[from.ID] != r.zoneOfNode[to.ID] {
			m.result.CrossZoneBytes += int64(bytes)
		}
	}
}

// End ends the measurements that cover the time of the load.
func (r *Run) End() {
	m, result := &r.meter, &r.meter.result
	m.isRunning, r.cluster.Network.OnSent = false, nil
	percent := func(busy time.Duration) int { return int(min(100, 100*busy/(r.cluster.Plan.Virtual-r.spec.From))) }
	for i, b := range r.cluster.Brokers {
		bandwidth, iops := b.Disk.DeviceTime()
		result.DiskBandwidthUtilization = max(result.DiskBandwidthUtilization, percent(bandwidth-m.diskTimes[i][0]))
		result.DiskIOPSUtilization = max(result.DiskIOPSUtilization, percent(iops-m.diskTimes[i][1]))
	}
	result.LinkUtilization = percent(r.transferTime(m.busiestLink))
	for _, g := range r.groups {
		for _, s := range g.slots {
			result.MemberUtilization = max(result.MemberUtilization, percent(s.busy))
		}
	}
}

// Result ends the pauses that still last, and returns the measurements.
func (r *Run) Result() *Result {
	for _, g := range r.groups {
		for partition, owners := range g.owners {
			if owners == 0 {
				g.endPause(int32(partition))
			}
		}
	}
	return new(r.meter.result)
}

// transferTime returns how long the bytes occupy a link.
func (r *Run) transferTime(bytes int64) time.Duration {
	bandwidth := r.cluster.Plan.Network.BytesPerSecond
	if bandwidth == 0 {
		return 0
	}
	return time.Duration(bytes*1_000_000/bandwidth) * time.Microsecond
}

func (m *meter) onProduce(batches []sentBatch) {
	if !m.isRunning {
		return
	}
	m.result.ProduceRequests++
	for _, b := range batches {
		m.result.ProducedBatches++
		m.result.ProducedRecords += b.records
	}
}

// onAcknowledged divides the latency of one row of a batch.
func (m *meter) onAcknowledged(p *producer, b sentBatch, due time.Duration, sentAt task.Instant) {
	r, l := p.run, &m.result.Steady
	if r.now() > m.firstFaultAt {
		return
	}
	replicas := r.replicas[b.partition]
	leaderZone := zoneOf(r.cluster.Plan, replicas[0])
	roundTrips, transfers := 2*r.zoneDelay(p.zone, leaderZone), r.transferTime(int64(b.bytes))
	if r.spec.Acks == -1 && len(replicas) > 1 {
		var farthest time.Duration
		for _, follower := range replicas[1:] {
			farthest = max(farthest, r.zoneDelay(leaderZone, zoneOf(r.cluster.Plan, follower)))
		}
		// On average, a batch waits half a round trip for the follower's next fetch.
		roundTrips, transfers = roundTrips+3*farthest, 2*transfers
	}
	queued, inFlight := time.Duration(sentAt)-due, p.now().Sub(sentAt)
	lingered := min(queued, r.clients.Linger)
	if p.txn != nil {
		lingered = queued + r.clients.TransactionLength/2
	}
	l.Count, l.Longest = l.Count+1, max(l.Longest, r.now()-due)
	l.Linger, l.Window = l.Linger+lingered, l.Window+max(0, queued-lingered)
	l.RoundTrips, l.Transfers = l.RoundTrips+min(roundTrips, inFlight), l.Transfers+transfers
	l.Disks += max(0, inFlight-roundTrips-transfers)
}
