// Package load has the clients, zones and faults of a plan with a load line, which measures a cluster
// instead of testing it.
//
// The clients of package client provoke bugs: they resend early, switch connections and give up. Those
// of this package behave like the production clients of library.go. Likewise, package nemesis withholds
// a fault if the cluster's state makes it too harmful, whereas here each fault happens at its planned
// time. Plans that differ only in their configs or hardware therefore get the same rows and faults.
//
// A row is what the plan calls a batch: the records that the application sends at once. A producer
// merges and splits rows into record batches. Consumers receive a row with its last record.
package load

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// Run is the load of one simulation.
type Run struct {
	Rows     []*ledger.Outcome // by due time
	Requests uint64            // sent so far
	Err      error             // why the cluster cannot take this load

	cluster     *machine.Cluster
	spec        *plan.Load
	clients     plan.LoadClients
	library     library
	topic       string
	replicas    [][]int32 // by partition
	isDestroyed map[int32]bool
	partitions  int
	zoneOfNode  map[int]int
	producers   []*producer
	groups      []*group
	backlog     *consumer // nil without a backlog reader
	finalReader *consumer
	unfinished  int // rows that were neither acknowledged nor given up
	meter       meter
}

// The first key of each use of rng.StreamLoad.
const (
	keyDue = iota
	keyProducer
	keyPartition
	keyBackoff
	keyHot
	keySticky
)

// Start starts the brokers and the clients of a cluster that was just built, and schedules the faults.
func Start(c *machine.Cluster) *Run {
	r := &Run{
		cluster: c, spec: c.Plan.Load, topic: c.Plan.Topics[0], partitions: int(planinfo.PartitionsPerTopic(c.Plan)),
		zoneOfNode: make(map[int]int), unfinished: c.Plan.Load.Batches, isDestroyed: make(map[int32]bool), clients: clientsOf(c.Plan.Load),
	}
	r.library = libraries[r.clients.Library]
	r.replicas = assignReplicas(c.Plan, c.DataBrokerIDs(), r.partitions, int(c.Config().Int(machine.ReplicationFactorConfig)))
	r.planBatches()
	c.Network.LinkDelay = r.linkDelay
	for _, b := range c.Brokers {
		r.zoneOfNode[b.Node.ID] = zoneOf(c.Plan, b.ID)
		b.RunningConfig, b.Disk.IsMeasured = b.Config, true
		b.Open(b.Start())
	}
	for i := range r.spec.Producers {
		r.producers = append(r.producers, startProducer(r.newClient(r.newHost(i))))
	}
	r.startConsumers()
	r.scheduleFaults()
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
		partition := int(random(int64(r.partitions), keyPartition, i)) // without keys, the producer replaces it
		if random(100, keyHot, i) < uint64(r.spec.HotKeyPercent) {
			partition = 0
		}
		r.Rows = append(r.Rows, &ledger.Outcome{
			Client: 1 + random(int64(r.spec.Producers), keyProducer, i), Partition: r.partition(partition),
			Records: r.spec.Records, Acks: r.spec.Acks, Due: due, Offset: -1, Epoch: -1,
		})
	}
}

func (r *Run) startConsumers() {
	receipts := make([]int, len(r.Rows))
	for i := range r.spec.Groups {
		r.groups = append(r.groups, r.startGroup(i, func(row int) {
			receipts[row]++
			if receipts[row] == r.spec.Groups {
				r.Rows[row].Consumed = r.now()
			}
		}))
	}
	if r.spec.BacklogAt > 0 {
		r.backlog = startReader(r.newClient(r.newHost(0)), r.spec.BacklogAt, func(row int) {
			r.Rows[row].Replayed = cmp.Or(r.Rows[row].Replayed, r.now())
		})
	}
}

func (r *Run) now() time.Duration { return time.Duration(r.cluster.Now()) }

func (r *Run) partition(index int) ledger.Partition {
	return ledger.Partition{Topic: r.topic, Index: int32(index)}
}

// Begin starts the measurements. It sets Err unless all clients are ready, because the load would
// otherwise measure the first start.
func (r *Run) Begin() {
	r.startMeter()
	isReady := !slices.ContainsFunc(r.producers, func(p *producer) bool { return !p.isReady }) &&
		!slices.ContainsFunc(r.groups, func(g *group) bool { return !g.isBalanced() })
	if r.Err == nil && !isReady {
		r.Err = fmt.Errorf("the cluster or a group is not ready when the load begins at %v; it needs a longer warm-up", r.spec.From)
	}
}

// EndFunc returns the log end offset of a partition's leader, or -1 if it has no leader.
type EndFunc func(ledger.Partition) int64

// IsDrained reports whether the producers have finished all rows, and all consumers are at the end.
func (r *Run) IsDrained(endOf EndFunc) bool {
	return r.unfinished == 0 && (r.backlog == nil || r.backlog.isAtEnd(endOf)) &&
		!slices.ContainsFunc(r.groups, func(g *group) bool { return !g.isAtEnd(endOf) })
}

// StartFinalRead replaces all clients with one that reads every partition from its start.
func (r *Run) StartFinalRead() {
	r.cluster.KillClients()
	r.clients.FetchMinBytes = 1 // no more records will come
	r.finalReader = startReader(r.newClient(r.newHost(0)), 0, func(row int) {
		r.Rows[row].IsInFinalRead = r.finalReader.recordCounts[row] >= r.spec.Records
	})
	r.finalReader.recordCounts = make([]int, len(r.Rows))
}

// FinalRead returns the positions of the final reader, and whether it is at the end.
func (r *Run) FinalRead(endOf EndFunc) (positions map[ledger.Partition]int64, isDone bool) {
	positions = make(map[ledger.Partition]int64)
	for i, p := range r.finalReader.positions {
		positions[r.partition(i)] = p.offset
	}
	return positions, r.finalReader.isAtEnd(endOf)
}
