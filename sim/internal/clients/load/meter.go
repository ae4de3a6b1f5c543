package load

import (
	"cmp"
	"time"

	"barnabas/core/task"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/kernel"
	"barnabas/sim/simdisk"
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
	// SteadyEndToEnd is the longest end-to-end latency before the first fault of a node or a member.
	SteadyEndToEnd time.Duration
	// These mean that a backlog has kept growing: that of the producers, or that of the consumers and of the
	// followers that no fault hits.
	ProducersFallBehind, ReadersFallBehind bool

	// These include the time after the load, in which the clients finish.
	TimedOutRequests   int // Produce and Fetch
	ExpiredRecords     int // given up at the delivery timeout
	ReprocessedRecords int // each further time that a group has processed a record
	// A partition is paused while no member of a group owns it. PausedTime is the mean of the partitions'
	// totals.
	LongestPause, PausedTime time.Duration
}

// Latencies divides the total latency of some planned batches by its causes. Round trips are computed
// from the hardware. Only links and disks take the rest of a request's time, so they share it in
// proportion to the measured delay of the links and the time of one write.
type Latencies struct {
	Count   int
	Longest time.Duration

	Linger     time.Duration // in the producer, up to linger.ms, or until the commit of a transaction
	Window     time.Duration // in the producer beyond that, behind its requests in flight
	RoundTrips time.Duration
	Transfers  time.Duration
	Disks      time.Duration

	FetchRoundTrips time.Duration // between the leader and the farthest zone
	FetchWait       time.Duration // after the acknowledgment, while a fetch waits for fetch.min.bytes
}

// meter collects the Result.
type meter struct {
	result       Result
	isRunning    bool
	firstFaultAt time.Duration
	links        map[[2]int]link    // by the IDs of the sender and the receiver
	diskTimes    [][2]time.Duration // by node, when the load began
	diskLimits   []simdisk.Limits

	producerBacklog, readerBacklog backlog
}

func (r *Run) startMeter() {
	m := &r.meter
	m.isRunning, m.firstFaultAt, m.links = true, r.firstFaultAt(), make(map[[2]int]link)
	for _, b := range r.cluster.Brokers {
		bandwidth, iops := b.Disk.DeviceTime()
		m.diskTimes = append(m.diskTimes, [2]time.Duration{bandwidth, iops})
	}
	for _, f := range r.cluster.Plan.Faults {
		if isHardware(f) {
			m.diskLimits = append(m.diskLimits, nemesis.Decode(f).(*nemesis.ThrottledDisk).Limits)
		}
	}
	r.cluster.Network.OnSent = func(from, to *kernel.Node, bytes int) {
		if ends := [2]int{from.ID, to.ID}; from != to {
			m.links[ends] = m.links[ends].after(r.now(), r.transferTime(int64(bytes)))
		}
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
	for _, l := range m.links {
		result.LinkUtilization = max(result.LinkUtilization, percent(l.busy))
	}
	for _, g := range r.groups {
		for _, s := range g.slots {
			result.MemberUtilization = max(result.MemberUtilization, percent(s.busy))
		}
	}
	result.ProducersFallBehind, result.ReadersFallBehind = m.producerBacklog.isGrowing(), m.readerBacklog.isGrowing()
	r.measureConsumers()
}

// measureConsumers describes the rows that precede the first fault of a node or a member.
func (r *Run) measureConsumers() {
	result, firstFaultAt := &r.meter.result, r.meter.firstFaultAt
	for _, f := range r.spec.Faults {
		firstFaultAt = min(firstFaultAt, f.At)
	}
	waitsForBytes := r.spec.Groups > 0 && r.clients.FetchMinBytes > 1
	var processing time.Duration
	if r.spec.Members != nil {
		processing = time.Duration(r.spec.Records) * r.spec.Members.Processing
	}
	for _, row := range r.Rows {
		if row.Consumed <= firstFaultAt {
			result.SteadyEndToEnd = max(result.SteadyEndToEnd, row.Consumed-row.Due)
		}
		if waitsForBytes && row.Acked > 0 && row.Acked <= firstFaultAt {
			wait := min(cmp.Or(row.Consumed, firstFaultAt), firstFaultAt) - row.Acked - processing
			result.Steady.FetchWait += max(0, min(wait, r.clients.FetchWait))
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
	return time.Duration(bytes) * time.Second / time.Duration(bandwidth)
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
	leaderNode := r.cluster.Broker(replicas[0]).Node.ID
	roundTrips, transfers := 2*r.zoneDelay(p.zone, leaderZone), m.exchangeTime(p.node, leaderNode)
	if r.spec.Acks == -1 && len(replicas) > 1 {
		var farthest, slowest time.Duration
		for _, follower := range replicas[1:] {
			farthest = max(farthest, r.zoneDelay(leaderZone, zoneOf(r.cluster.Plan, follower)))
			slowest = max(slowest, m.exchangeTime(leaderNode, r.cluster.Broker(follower).Node.ID))
		}
		// On average, a batch waits for half of the follower's previous fetch.
		roundTrips, transfers = roundTrips+3*farthest, transfers+slowest*3/2
	}
	queued, inFlight := time.Duration(sentAt)-due, p.now().Sub(sentAt)
	lingered := min(queued, r.clients.Linger)
	if p.txn != nil {
		lingered = queued + r.clients.TransactionLength/2
	}
	l.Count, l.Longest = l.Count+1, max(l.Longest, r.now()-due)
	l.Linger, l.Window = l.Linger+lingered, l.Window+max(0, queued-lingered)
	var farthestZone time.Duration
	for zone := range r.spec.Zones {
		farthestZone = max(farthestZone, r.zoneDelay(leaderZone, zone))
	}
	l.FetchRoundTrips += 2 * farthestZone
	rest := max(0, inFlight-roundTrips)
	onLinks := time.Duration(float64(rest) * float64(transfers) / float64(max(1, transfers+r.writeTime(b.bytes))))
	l.RoundTrips, l.Transfers, l.Disks = l.RoundTrips+inFlight-rest, l.Transfers+onLinks, l.Disks+rest-onLinks
}

// writeTime returns how long the slowest disk needs for one write, or 0 if no disk has limits.
func (r *Run) writeTime(bytes int) (longest time.Duration) {
	timeOf := func(amount int, perSecond int64) time.Duration {
		if perSecond == 0 {
			return 0
		}
		return time.Duration(amount) * time.Second / time.Duration(perSecond)
	}
	for _, limits := range r.meter.diskLimits {
		longest = max(longest, limits.Latency+max(timeOf(bytes, limits.BytesPerSecond), timeOf(1, limits.IOPS)))
	}
	return longest
}
