package precondition

import (
	"fmt"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/violation"
)

// This file checks that a fetch acknowledges only what its sender has (rules S1, S2, S27, S28 and
// S34), and what it was allowed to append (rules S8 and S33).

// following is what a follower has received in one leader epoch.
type following struct {
	fetchedIn     record.LeaderEpoch
	fetchedOn     *peerConnection // the responses of an earlier leader arrive on another one
	matchedOn     *peerConnection // on which the leader has last accepted its position
	endAtResponse record.Offset   // its log end offset then
	copyPurges    int64           // the leader's count of purges when its copy began or resumed, or -1
	missesPurge   bool            // it must not append the records of that response
	source        copySource      // what that response says about the leader's compaction
}

// checkFetch checks a fetch that this node sends.
func (p *Process) checkFetch(connection *peerConnection, m *protocol.FetchRequest) {
	for i := range m.Topics {
		for k := range m.Topics[i].Partitions {
			row := &m.Topics[i].Partitions[k]
			key := view.LogKey{Topic: m.Topics[i].TopicId, Partition: row.Partition}
			log := p.broker.Log(key)
			if log == nil {
				continue
			}
			claim := ""
			if row.FetchOffset > int64(log.DurableEnd()) {
				claim = fmt.Sprintf("the offsets below %d, but its durable end is %d (rule S2)", row.FetchOffset, log.DurableEnd())
			} else if r := p.broker.Replica(key); r != nil {
				claim = p.falseClaim(connection, r, row)
			}
			if !p.require(unjustifiedReplicaStep, claim == "") {
				p.reportf(unjustifiedReplicaStep, "fetches %s and acknowledges %s", violation.Partition(log.Name), claim)
			}
		}
	}
}

// falseClaim describes what a row of a fetch wrongly says about a partition's replica, or returns "".
func (p *Process) falseClaim(connection *peerConnection, r *replica.Partition, row *protocol.FetchPartition) string {
	log, s, epoch := r.Log, p.stateOf(r), record.LeaderEpoch(row.CurrentLeaderEpoch)
	if s.fetchedIn != epoch {
		s.following = following{fetchedIn: epoch, endAtResponse: log.End(), copyPurges: -1}
	}
	s.fetchedOn = connection
	p.checkCopiedEnds(r)
	hasAppended := log.End() > s.endAtResponse && log.LocalStart() < log.End()
	switch {
	case hasAppended && log.Epochs().Latest() > epoch:
		return fmt.Sprintf("a batch of leader epoch %d that it has fetched in epoch %d (rule S8)", log.Epochs().Latest(), epoch)
	case hasAppended && s.missesPurge:
		return fmt.Sprintf("batches from offset %d on, although it may lack what its leader has purged (rule S33)", s.endAtResponse)
	case row.LogStartOffset > int64(log.DurableStart()):
		return fmt.Sprintf("log start offset %d, but the durable one is %d (rule S1)", row.LogStartOffset, log.DurableStart())
	case row.StartBySize > int64(log.LocalStart()) &&
		log.BytesFrom(record.Offset(row.StartBySize)) < log.Config().CleanupLimits().RetentionBytes:
		return fmt.Sprintf("a deletion below offset %d, which would leave it less than retention.bytes (rule S28)",
			row.StartBySize)
	case row.NeedsEpochStart:
		return ""
	case log.LocalStart() < log.End() && s.matchedOn != connection:
		return "records that it has not compared with the leader's in this epoch and on this connection (rule S34)"
	case epoch == 0:
		return ""
	case log.DurableCaughtUpEpoch() < epoch:
		return fmt.Sprintf("leader epoch %d, but has stored only %d (rule S27)", epoch, log.DurableCaughtUpEpoch())
	}
	leaderID, _ := r.Leader()
	if leader := p.run.leaderIn(leaderID, view.KeyOfLog(log), epoch); leader != nil {
		if log.DurableEnd() < leader.EpochStart() {
			return fmt.Sprintf("leader epoch %d, which starts at offset %d, but its durable end is %d (rule S27)",
				epoch, leader.EpochStart(), log.DurableEnd())
		}
	}
	return ""
}

// leaderIn returns the broker's replica if it leads in the epoch, or nil.
func (c *Checker) leaderIn(broker int32, key view.LogKey, epoch record.LeaderEpoch) *replica.Partition {
	b := c.env.Broker(broker)
	if b == nil {
		return nil
	}
	if r := b.Replica(key); r != nil && r.IsLeader() && epochOf(r) == epoch {
		return r
	}
	return nil
}

func epochOf(r *replica.Partition) record.LeaderEpoch {
	_, epoch := r.Leader()
	return epoch
}

// recordMatches notes the partitions whose position a leader has accepted. A comparison cannot end
// without such a response.
func (p *Process) recordMatches(connection *peerConnection, m *protocol.FetchResponse) {
	for i := range m.Responses {
		for k := range m.Responses[i].Partitions {
			row := &m.Responses[i].Partitions[k]
			r := p.broker.Replica(view.LogKey{Topic: m.Responses[i].TopicId, Partition: row.PartitionIndex})
			if r == nil || p.stateOf(r).fetchedOn != connection || row.ErrorCode != protocol.ErrNone || row.DivergingEpoch.EndOffset >= 0 {
				continue
			}
			p.checkCopiedEnds(r) // against the previous response
			s, end, purges := p.stateOf(r), r.Log.End(), row.Purges
			s.source = copySourceOf(r.Log, row)
			if r.Log.Start() == end || int64(end) < purges.EndOffset && row.CleanEnd.ConfirmedOffset >= purges.EndOffset {
				s.copyPurges = purges.Count
			}
			s.matchedOn, s.endAtResponse, s.missesPurge = connection, end, int64(end) < purges.EndOffset &&
				s.copyPurges != purges.Count
		}
	}
}
