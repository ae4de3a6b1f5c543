package check

import (
	"fmt"
	"slices"
	"strconv"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/linearizability/replication"
	"barnabas/sim/internal/checks/view"
)

// Replication records the steps of a cluster's controller and replicas, which History
// checks against the replication model (docs/internals/DESIGN.md). It knows nothing of the injected
// faults: what a disk has lost shows when the next process opens its logs.
type Replication struct {
	env    *Env
	events []replication.Event
	// image has the committed topics and configs. Unlike the cluster's, it is read after each record.
	image      metadata.Image
	partitions map[view.LogKey]*recordedPartition
	replicas   map[*replica.Partition]*recordedReplica
	unused     []replication.ReplicaState // allocated in bulk
	compared   map[comparisonKey][]int32  // the members that took part in each log comparison
}

// comparisonKey identifies the result of a log comparison.
type comparisonKey struct {
	log                    view.LogKey
	partitionEpoch, leader int32
}

// recordedPartition is a partition's name in the history, and what was last recorded of it.
type recordedPartition struct {
	name     string
	metadata *metadata.Partition
	minISR   int32
}

// recordedReplica is the same for a replica.
type recordedReplica struct {
	name  string
	state *replication.ReplicaState
}

func newReplication(e *Env) *Replication {
	return &Replication{
		env: e, partitions: make(map[view.LogKey]*recordedPartition), replicas: make(map[*replica.Partition]*recordedReplica),
		compared: make(map[comparisonKey][]int32),
	}
}

func (r *Replication) add(partition string, step replication.Step) {
	r.events = append(r.events, replication.Event{Time: int64(r.env.Now()), Partition: partition, Step: step})
}

// RecordMetadata records a committed metadata batch. The caller reports an invalid one.
func (r *Replication) RecordMetadata(batch []byte) {
	var err error
	for _, decoded := range metadataRecords(batch) {
		switch m := decoded.Message.(type) {
		case *protocol.RegisterBrokerRecord:
			r.add("-", &replication.Registration{Broker: m.BrokerId, BrokerEpoch: m.BrokerEpoch})
			err = r.image.Apply(decoded, 0)
		case *protocol.TopicRecord, *protocol.RemoveTopicRecord, *protocol.ConfigRecord, *protocol.ClearElrRecord:
			err = r.image.Apply(decoded, 0)
		case *protocol.PartitionRecord:
			err = r.image.Apply(decoded, 0)
			r.recordPartition(r.image.Partition(m.TopicId, m.PartitionId))
		case *protocol.PartitionChangeRecord:
			r.recordPartition(r.image.Partition(m.TopicId, m.PartitionId)) // its ELR may have been cleared
			err = r.image.Apply(decoded, 0)
			r.recordPartition(r.image.Partition(m.TopicId, m.PartitionId))
		}
		if err != nil {
			break
		}
	}
	// A change of min.insync.replicas and the ELRs that it clears take effect together.
	changed := r.image.TakeChanged()
	if r.image.TakeBrokersChanged() {
		for _, t := range r.image.Topics.All {
			changed = append(changed, t.ID)
		}
	}
	for _, p := range view.PartitionsOf(&r.image, changed) {
		r.recordPartition(p)
	}
}

// recordPartition records a partition's metadata, if that has changed.
func (r *Replication) recordPartition(p *metadata.Partition) {
	if p == nil {
		return
	}
	key, minISR := view.KeyOf(p), r.minISR(p)
	last := r.partitions[key]
	if last == nil {
		last = &recordedPartition{name: fmt.Sprintf("%s-%d/%s", p.Topic, p.ID, p.TopicID)}
		r.partitions[key] = last
	}
	if last.metadata == p && last.minISR == minISR {
		return
	}
	last.metadata, last.minISR = p, minISR
	r.add(last.name, &replication.PartitionState{
		Epoch: p.PartitionEpoch, Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: p.Replicas, Adding: p.Adding,
		ISR: p.ISR, ELR: p.ELR, Unverified: p.Unverified(), MinISR: minISR, Recovering: p.Recovering,
		Compared: r.compared[comparisonKey{key, p.PartitionEpoch, p.Leader}],
	})
}

// RecordComparison notes the members of a log comparison, for when its result commits. If several
// controllers reach the same result, only the members that all of them compared are certain.
func (r *Replication) RecordComparison(after *metadata.Partition, members []int32) {
	key := comparisonKey{view.KeyOf(after), after.PartitionEpoch, after.Leader}
	if earlier, ok := r.compared[key]; ok {
		members = slices.DeleteFunc(members, func(id int32) bool { return !slices.Contains(earlier, id) })
	}
	r.compared[key] = members
}

// minISR returns a lower bound on the leader's min.insync.replicas: the value in the metadata, or
// else the default, unless the leader has registered with less (rule S41).
func (r *Replication) minISR(p *metadata.Partition) int32 {
	const name = "min.insync.replicas"
	text, given := r.image.Setting(p.Topic, name)
	if !given {
		text, given = r.image.BrokerSetting("", name)
	}
	n, _ := strconv.Atoi(text)
	if leader := r.image.Brokers.At(p.Leader); !given && leader != nil {
		n = min(leader.StaticConfig(name), view.UnsetMinISR(&r.image, len(p.Before())))
	}
	return int32(max(n, 1))
}

// replicaObserver records the steps of a broker's replicas.
type replicaObserver struct {
	r *Replication
	b *view.Broker
}

// Observe records the replica's state, if that has changed.
func (o replicaObserver) Observe(p *replica.Partition) {
	// A recovering leader truncates its log and restarts it at a higher offset in one step, and a crash
	// may leave only the truncation (rule R12).
	if p.Recovery() != nil {
		o.r.env.Obligations.Retract(o.b, view.KeyOfLog(p.Log), p.Log.End())
	}
	o.observe(p)
}

func (o replicaObserver) observe(p *replica.Partition) *recordedReplica {
	r, log := o.r, p.Log
	last := r.replicas[p]
	if last == nil {
		last = &recordedReplica{r.partitions[view.KeyOfLog(log)].name, &replication.ReplicaState{
			Broker: replication.None, BrokerEpoch: o.b.Process.Image().Brokers.At(o.b.ID).Epoch,
		}}
		r.replicas[p] = last
	}
	leader, epoch := p.Leader()
	s := replication.ReplicaState{
		Broker: o.b.ID, BrokerEpoch: last.state.BrokerEpoch, Epoch: p.PartitionEpoch(), Leader: leader, LeaderEpoch: int32(epoch),
		Start: int64(log.Start()), End: int64(log.End()), DurableEnd: int64(log.DurableEnd()), LastEpoch: replication.None,
		HighWatermark: int64(p.HighWatermark()), Corrupt: len(log.CorruptRanges()) > 0,
	}
	if epoch < 0 {
		s.Epoch = replication.None
	}
	if s.Start < s.End {
		s.LastEpoch = int32(log.Epochs().At(log.End() - 1))
	}
	if p.IsLeader() {
		s.ISR, s.Pending = p.ISR(), slices.Clone(p.PendingISR())
	}
	if isSameReplicaState(&s, last.state) {
		return last
	}
	if len(r.unused) == 0 {
		r.unused = make([]replication.ReplicaState, 128)
	}
	last.state, r.unused = &r.unused[0], r.unused[1:]
	*last.state = s
	r.add(last.name, last.state)
	return last
}

func isSameReplicaState(a, b *replication.ReplicaState) bool {
	return a.Broker == b.Broker && a.Epoch == b.Epoch && a.Start == b.Start && a.End == b.End && a.DurableEnd == b.DurableEnd &&
		a.HighWatermark == b.HighWatermark && a.Corrupt == b.Corrupt && slices.Equal(a.ISR, b.ISR) && slices.Equal(a.Pending, b.Pending)
}

// Requested records an AlterPartition request.
func (o replicaObserver) Requested(p *replica.Partition, request *protocol.AlterPartitionRequestPartitionData) {
	last := o.observe(p)
	step := &replication.AlterPartition{
		Broker: o.b.ID, BrokerEpoch: last.state.BrokerEpoch, Epoch: request.PartitionEpoch, LeaderEpoch: request.LeaderEpoch,
	}
	for _, member := range request.NewIsrWithEpochs {
		step.ISR, step.BrokerEpochs = append(step.ISR, member.BrokerId), append(step.BrokerEpochs, member.BrokerEpoch)
	}
	o.r.add(last.name, step)
}

// Responded records an AlterPartition response.
func (o replicaObserver) Responded(p *replica.Partition, code protocol.Error) {
	last := o.observe(p)
	o.r.add(last.name, &replication.AlterResponse{
		Broker: o.b.ID, BrokerEpoch: last.state.BrokerEpoch, Accepted: code == protocol.ErrNone,
	})
}
