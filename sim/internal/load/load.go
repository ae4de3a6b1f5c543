// Package load has the clients, zones and faults of a plan with a load line, which measures a cluster
// instead of testing it.
//
// The clients of package client provoke bugs: they resend early, switch connections and give up. Those
// of this package behave like production clients. Likewise, package nemesis withholds a fault if the
// cluster's state makes it too harmful, whereas here each fault happens at its planned time. Plans that
// differ only in their configs or hardware therefore get the same batches and the same faults.
package load

import (
	"fmt"
	"slices"
	"time"

	"barnabas/sim/internal/machine"
	"barnabas/sim/internal/outcome"
	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
)

// Run is the load of one simulation.
type Run struct {
	Rows     []*outcome.Row // by due time
	Requests uint64         // sent so far
	Err      error          // why the cluster cannot take this load

	cluster     *machine.Cluster
	spec        *plan.Load
	topic       string
	partitions  int
	zoneOfNode  map[int]int
	producers   []*producer
	consumers   []*consumer
	finalReader *consumer
	unacked     int
}

// The first key of each use of rng.StreamLoad.
const (
	keyDue = iota
	keyProducer
	keyPartition
	keyBackoff
)

// Start starts the brokers and the clients of a cluster that was just built, and schedules the faults.
func Start(c *machine.Cluster) *Run {
	r := &Run{
		cluster: c, spec: c.Plan.Load, topic: c.Plan.Topics[0], partitions: int(planinfo.PartitionsPerTopic(c.Plan)),
		zoneOfNode: make(map[int]int), unacked: c.Plan.Load.Batches,
	}
	r.planBatches()
	c.Network.LinkDelay = r.linkDelay
	for _, b := range c.Brokers {
		r.zoneOfNode[b.Node.ID] = zoneOf(c.Plan, b.ID)
		b.RunningConfig, b.Disk.IsMeasured = b.Config, true
		b.Open(b.Start())
	}
	for i := range r.spec.Producers {
		r.producers = append(r.producers, startProducer(r.newClient(i)))
	}
	r.startConsumers()
	scheduleFaults(c)
	return r
}

// planBatches chooses independent, uniform times, which gives Poisson arrivals with an exact count.
func (r *Run) planBatches() {
	random := func(bound int64, key uint64, batch int) uint64 {
		return r.cluster.Kernel.Random.Below(uint64(bound), rng.StreamLoad, key, uint64(batch))
	}
	times := make([]time.Duration, r.spec.Batches)
	for i := range times {
		times[i] = r.spec.From + time.Duration(random(int64(r.cluster.Plan.Virtual-r.spec.From), keyDue, i))
	}
	slices.Sort(times)
	for i, due := range times {
		r.Rows = append(r.Rows, &outcome.Row{
			Client:    1 + random(int64(r.spec.Producers), keyProducer, i),
			Partition: r.partition(int(random(int64(r.partitions), keyPartition, i))),
			Records:   r.spec.Records, Acks: r.spec.Acks, Due: due, Offset: -1, Epoch: -1,
		})
	}
}

func (r *Run) startConsumers() {
	receipts := make([]int, len(r.Rows))
	for i := range r.spec.Groups {
		r.consumers = append(r.consumers, startConsumer(r.newClient(i), 0, func(row int) {
			receipts[row]++
			if receipts[row] == r.spec.Groups {
				r.Rows[row].Consumed = r.now()
			}
		}))
	}
	if r.spec.BacklogAt > 0 {
		onBatch := func(row int) { r.Rows[row].Replayed = r.now() }
		r.consumers = append(r.consumers, startConsumer(r.newClient(0), r.spec.BacklogAt, onBatch))
	}
}

func (r *Run) now() time.Duration { return time.Duration(r.cluster.Now()) }

func (r *Run) partition(index int) ledger.Partition {
	return ledger.Partition{Topic: r.topic, Index: int32(index)}
}

// CheckReady sets Err unless all producers can send. The load would measure the first start otherwise.
func (r *Run) CheckReady() {
	if r.Err == nil && slices.ContainsFunc(r.producers, func(p *producer) bool { return !p.isReady }) {
		r.Err = fmt.Errorf("the cluster is not ready when the load begins at %v; it needs a longer warm-up", r.spec.From)
	}
}

// EndFunc returns the log end offset of a partition's leader, or -1 if it has no leader.
type EndFunc func(ledger.Partition) int64

// IsDrained reports whether all batches are acknowledged, and all consumers are at the end.
func (r *Run) IsDrained(endOf EndFunc) bool {
	return r.unacked == 0 && !slices.ContainsFunc(r.consumers, func(c *consumer) bool { return !c.isAtEnd(endOf) })
}

// StartFinalRead replaces all clients with one that reads every partition from its start.
func (r *Run) StartFinalRead() {
	r.cluster.KillClients()
	r.finalReader = startConsumer(r.newClient(0), 0, func(row int) { r.Rows[row].IsInFinalRead = true })
}

// FinalRead returns the positions of the final reader, and whether it is at the end.
func (r *Run) FinalRead(endOf EndFunc) (positions map[ledger.Partition]int64, isDone bool) {
	positions = make(map[ledger.Partition]int64)
	for i, p := range r.finalReader.positions {
		positions[r.partition(i)] = p.offset
	}
	return positions, r.finalReader.isAtEnd(endOf)
}
