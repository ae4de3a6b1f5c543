package precondition

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks a leader's commits, ISR proposals and acknowledgements against the fetches that it
// has received (rules S3, S4, S27 and S37).

// replicaState is what has been observed of one replica of the process.
type replicaState struct {
	highWatermark, start record.Offset
	deletedIn            record.LeaderEpoch
	deletedBelow         int64 // the highest log start offset that it has confirmed in deletedIn
	term                 *term // of a coordinator's log
	hasLoaded            bool  // a coordinator has replayed the log, most recently in loadedIn
	loadedIn             record.LeaderEpoch
	progress             storedProgress

	following
}

func (p *Process) stateOf(r *replica.Partition) *replicaState {
	s := p.replicas[r]
	if s == nil {
		s = &replicaState{highWatermark: r.HighWatermark(), start: r.Log.Start(), following: following{fetchedIn: -1}}
		s.progress = progressOf(r.Log)
		p.replicas[r] = s
		delete(p.removals.logs, r.Log.Number) // the broker learns of the next reassignment in time
	}
	return s
}

// fetchKey identifies a follower in one leader epoch.
type fetchKey struct {
	log      view.LogKey
	follower int32
	epoch    record.LeaderEpoch
}

// fetchedBy is the most that one process of a follower has acknowledged.
type fetchedBy struct {
	brokerEpoch    int64
	start, end     int64
	hasStoredEpoch bool

	startBySize int64 // the start offset that retention.bytes would give its log
	omitsSize   bool  // in some fetch
}

// anyProcess is a broker epoch that matches all processes of a follower.
const anyProcess = -2

// recordFetch records a fetch that has arrived. A fetch session keeps its rows, so they may count
// later, when this broker has become the leader of their epoch.
func (p *Process) recordFetch(m *protocol.FetchRequest) {
	follower, brokerEpoch := max(m.ReplicaId, m.ReplicaState.ReplicaId), m.ReplicaState.ReplicaEpoch
	if follower < 0 {
		return
	}
	for i := range m.Topics {
		topic := &m.Topics[i]
		for k := range topic.Partitions {
			row := &topic.Partitions[k]
			log := view.LogKey{Topic: topic.TopicId, Partition: row.Partition}
			key := fetchKey{log, follower, record.LeaderEpoch(row.CurrentLeaderEpoch)}
			if key.log == view.MetadataKey {
				return
			}
			if topic.TopicId.IsZero() || key.epoch < 0 {
				r := p.replicaOf(topic.Topic, topic.TopicId, row.Partition)
				if r == nil {
					continue
				}
				key.log, key.epoch = view.KeyOfLog(r.Log), max(key.epoch, epochOf(r))
			}
			all := p.fetches[key]
			at := slices.IndexFunc(all, func(f fetchedBy) bool { return f.brokerEpoch == brokerEpoch })
			if at < 0 {
				at, all = len(all), append(all, fetchedBy{brokerEpoch: brokerEpoch})
				p.fetches[key] = all
			}
			f := &all[at]
			f.start, f.end = max(f.start, row.LogStartOffset), max(f.end, row.FetchOffset)
			f.hasStoredEpoch = f.hasStoredEpoch || !row.NeedsEpochStart
			f.startBySize, f.omitsSize = max(f.startBySize, row.StartBySize), f.omitsSize || row.StartBySize < 0
		}
	}
}

// fetched returns what a follower has acknowledged to a leader in its current epoch.
func (p *Process) fetched(r *replica.Partition, follower int32, brokerEpoch int64) fetchedBy {
	most := fetchedBy{start: -1, end: -1}
	for _, f := range p.fetches[fetchKey{view.KeyOfLog(r.Log), follower, epochOf(r)}] {
		if brokerEpoch == anyProcess || brokerEpoch == f.brokerEpoch {
			most.start, most.end = max(most.start, f.start), max(most.end, f.end)
			most.hasStoredEpoch = most.hasStoredEpoch || f.hasStoredEpoch
			most.startBySize, most.omitsSize = max(most.startBySize, f.startBySize), most.omitsSize || f.omitsSize
		}
	}
	return most
}

// shortfall describes why the follower does not count for the records below end, or returns "".
func (f fetchedBy) shortfall(end record.Offset) string {
	switch {
	case f.end < int64(end):
		return fmt.Sprintf("has fetched only up to offset %d in this epoch", f.end)
	case !f.hasStoredEpoch:
		return "has not confirmed that it has stored this leader epoch (rule S27)"
	}
	return ""
}

// replicaObserver passes the steps of the replicas to the process and to another observer.
type replicaObserver struct {
	replica.Observer
	process *Process
}

// ObserveReplicas returns an observer that checks each step, and then passes it to next.
func (p *Process) ObserveReplicas(next replica.Observer) replica.Observer {
	return replicaObserver{next, p}
}

func (o replicaObserver) Observe(r *replica.Partition) {
	o.process.checkStoredEpoch(r)
	o.process.checkHighWatermark(r)
	o.process.checkRetention(r)
	o.Observer.Observe(r)
}

func (o replicaObserver) Requested(r *replica.Partition, request *protocol.AlterPartitionRequestPartitionData) {
	o.process.checkProposal(r, request)
	o.Observer.Requested(r, request)
}

// checkHighWatermark checks that a leader commits only what its maximal ISR has acknowledged. Records
// below the local start offset were committed before they were evicted.
func (p *Process) checkHighWatermark(r *replica.Partition) {
	s, high := p.stateOf(r), r.HighWatermark()
	hasCommitted := r.IsLeader() && high > s.highWatermark && high > r.Log.LocalStart()
	s.highWatermark = high
	if !hasCommitted {
		return
	}
	_, replicas, _ := r.ReplicaCounts()
	if epoch := epochOf(r); epoch > 0 && replicas > 1 && r.Log.DurableCaughtUpEpoch() < epoch {
		p.reportf(unjustifiedReplicaStep, "commits %s up to offset %d before it has stored its leader epoch (rule S27)",
			violation.Partition(r.Log.Name), violation.Offset(high))
	}
	for _, members := range [][]int32{r.ISR(), r.PendingISR()} {
		for _, id := range members {
			if id == p.broker.ID {
				continue
			}
			if shortfall := p.fetched(r, id, anyProcess).shortfall(high); !p.require(unjustifiedReplicaStep, shortfall == "") {
				p.reportf(unjustifiedReplicaStep, "commits %s up to offset %d, but broker %d of its maximal ISR %s",
					violation.Partition(r.Log.Name), violation.Offset(high), id, shortfall)
			}
		}
	}
}

// checkProposal checks the replicas that a leader asks the controller to add or to verify.
func (p *Process) checkProposal(r *replica.Partition, request *protocol.AlterPartitionRequestPartitionData) {
	s, known := p.stateOf(r), p.image().Partition(r.Log.TopicID, r.ID)
	for _, member := range request.NewIsrWithEpochs {
		id := member.BrokerId
		if id == p.broker.ID || known == nil || known.IsInISR(id) && !known.IsUnverified(id) {
			continue
		}
		f := p.fetched(r, id, member.BrokerEpoch)
		shortfall := f.shortfall(max(r.HighWatermark(), r.EpochStart()))
		if !known.IsInISR(id) && s.deletedIn == epochOf(r) && max(f.start, 0) < s.deletedBelow {
			shortfall = fmt.Sprintf("has not applied the confirmed deletion below offset %d", s.deletedBelow)
		}
		if !p.require(unjustifiedReplicaStep, shortfall == "") {
			p.reportf(unjustifiedReplicaStep, "proposes broker %d for the ISR of %s, but its process with broker epoch %d %s",
				id, violation.Partition(r.Log.Name), member.BrokerEpoch, shortfall)
		}
	}
}

// checkProduce checks that each acknowledged batch is committed, or durable for acks=1. The response
// may have waited for another partition, so this broker need not lead any more.
func (p *Process) checkProduce(r *wire.Request, response *protocol.ProduceResponse) {
	m, obligations := r.Message.(*protocol.ProduceRequest), p.run.env.Obligations
	mayBeRecreated := p.topicsChangedAt >= r.Arrived || p.topicsEnd != int64(p.image().TopicsEnd)
	if mayBeRecreated || len(response.Responses) != len(m.TopicData) {
		return
	}
	batches := r.Facts.Records
	for i := range response.Responses {
		topic, rows := &m.TopicData[i], response.Responses[i].PartitionResponses
		for k := range min(len(rows), len(batches)) {
			local := p.replicaOf(topic.Name, topic.TopicId, rows[k].Index)
			if rows[k].ErrorCode != protocol.ErrNone || local == nil {
				continue
			}
			key, end := view.KeyOfLog(local.Log), record.Offset(rows[k].BaseOffset)+record.Offset(batches[k].LastOffsetDelta)+1
			reached, name := max(local.HighWatermark(), obligations.Committed(key)), "high watermark"
			if m.Acks == 1 {
				reached, name = local.Log.DurableEnd(), "durable end"
			}
			mayBeTruncated := obligations.HasLostCommitted(key) || m.Acks == 1 && !local.IsLeader()
			if !mayBeTruncated && !p.require(unjustifiedResponse, end <= reached) {
				p.reportf(unjustifiedResponse, "acknowledges %s through offset %d with acks=%d, but the %s is %d (rule S4)",
					violation.Partition(local.Log.Name), violation.Offset(end-1), m.Acks, name, reached)
			}
		}
		batches = batches[min(len(topic.PartitionData), len(batches)):]
	}
}

// leadershipsOf returns the leader epochs of the partitions in which a request deletes records.
func (p *Process) leadershipsOf(m *protocol.DeleteRecordsRequest) map[*replica.Partition]int32 {
	epochs := map[*replica.Partition]int32{}
	for _, topic := range m.Topics {
		for _, row := range topic.Partitions {
			if r := p.replicaOf(topic.Name, protocol.UUID{}, row.PartitionIndex); r != nil && r.IsLeader() && row.Loss == nil {
				epochs[r] = int32(epochOf(r))
			}
		}
	}
	return epochs
}

// checkDeleteRecords checks that every replica that may be elected has durably applied a confirmed deletion.
func (p *Process) checkDeleteRecords(response *protocol.DeleteRecordsResponse, leaderships map[*replica.Partition]int32) {
	for _, topic := range response.Topics {
		for _, row := range topic.Partitions {
			r := p.replicaOf(topic.Name, protocol.UUID{}, row.PartitionIndex)
			epoch, wasLeader := leaderships[r]
			if row.ErrorCode != protocol.ErrNone || !wasLeader || epoch != int32(epochOf(r)) {
				continue
			}
			s, known := p.stateOf(r), p.image().Partition(r.Log.TopicID, r.ID)
			s.deletedIn, s.deletedBelow = epochOf(r), row.LowWatermark
			for _, id := range slices.Concat(known.ISR, known.ELR, r.PendingISR()) {
				start := max(p.fetched(r, id, anyProcess).start, 0)
				if id == p.broker.ID {
					start = int64(r.Log.DurableStart())
				}
				if !p.require(unjustifiedResponse, start >= row.LowWatermark) {
					p.reportf(unjustifiedResponse,
						"confirms the deletion of %s below offset %d, but electable broker %d has confirmed only %d",
						violation.Partition(r.Log.Name), violation.Offset(row.LowWatermark), id, start)
				}
			}
		}
	}
}
