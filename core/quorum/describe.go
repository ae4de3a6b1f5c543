package quorum

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// topicName is the topic of the metadata log.
const topicName = "__cluster_metadata"

// handleDescribeQuorum handles DescribeQuorum from another node. Only the leader can respond.
//
// Key 55, versions 0–2 (flexible).
func (q *Quorum) handleDescribeQuorum(r *wire.Request, m *protocol.DescribeQuorumRequest) {
	if !q.isActiveLeader {
		answer := protocol.NewDescribeQuorumResponse()
		answer.ErrorCode = protocol.ErrNotController
		r.Respond(answer, nil)
		return
	}
	answer := q.Describe(m)
	if r.Header.RequestApiVersion < describeVersion {
		WithoutDirectories(answer)
	}
	r.Respond(answer, nil)
}

// WithoutDirectories clears the directory IDs, which versions 0 and 1 cannot carry.
func WithoutDirectories(m *protocol.DescribeQuorumResponse) {
	for i := range m.Topics {
		for k := range m.Topics[i].Partitions {
			row := &m.Topics[i].Partitions[k]
			for _, all := range [][]protocol.DescribeQuorumReplicaState{row.CurrentVoters, row.Observers} {
				for n := range all {
					all[n].ReplicaDirectoryId = protocol.UUID{}
				}
			}
		}
	}
}

// Describe returns the state of the metadata partition. Any other partition is reported as unknown.
func (q *Quorum) Describe(m *protocol.DescribeQuorumRequest) *protocol.DescribeQuorumResponse {
	response := protocol.NewDescribeQuorumResponse()
	for i := range m.Topics {
		topic := protocol.DescribeQuorumResponseTopicData{TopicName: m.Topics[i].TopicName}
		for _, asked := range m.Topics[i].Partitions {
			row := protocol.NewDescribeQuorumResponsePartitionData()
			row.PartitionIndex = asked.PartitionIndex
			switch {
			case topic.TopicName != topicName || asked.PartitionIndex != 0:
				row.ErrorCode, row.ErrorMessage = protocol.ErrUnknownTopicOrPartition, protocol.String("only "+LogName+" has a quorum")
			case q.failed != nil:
				row.ErrorCode, row.ErrorMessage = protocol.ErrKafkaStorageError, protocol.String(q.failed.Error())
			default:
				q.describePartition(&row)
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

// describePartition fills in the partition's response. The leader is always reported as caught up.
// Directory IDs are included only with kraft.version=1, because clients take them to mean a dynamic
// voter set (KIP-853).
func (q *Quorum) describePartition(row *protocol.DescribeQuorumResponsePartitionData) {
	row.LeaderEpoch, row.LeaderId = q.node.Epoch()
	if !q.isActiveLeader {
		row.ErrorCode = protocol.ErrNotLeaderOrFollower
		return
	}
	row.HighWatermark = int64(q.node.Committed())
	now := int64(q.env.Clock.Wall())
	for _, v := range q.node.Voters() {
		state := protocol.DescribeQuorumReplicaState{
			ReplicaId: v.ID, ReplicaDirectoryId: v.Directory, LogEndOffset: int64(q.log.End()), LastFetchTimestamp: now, LastCaughtUpTimestamp: now,
		}
		if v.ID != q.options.Self {
			seen := newReplicaProgress()
			if known, ok := q.voterProgress.Get(v.ID); ok {
				seen = known
			}
			state.LogEndOffset = int64(q.node.VoterEnd(v.ID))
			state.LastFetchTimestamp, state.LastCaughtUpTimestamp = q.timestampOf(seen.lastFetchArrival), q.timestampOf(seen.lastCaughtUp)
		}
		row.CurrentVoters = append(row.CurrentVoters, state)
	}
	for id, seen := range q.observerProgress.All {
		if now-q.timestampOf(seen.lastFetchArrival) < observerExpiryMs && !q.isVoter(id, seen.directory) {
			directory := seen.directory
			if q.KRaftVersion() == 0 {
				directory = protocol.UUID{}
			}
			row.Observers = append(row.Observers, protocol.DescribeQuorumReplicaState{
				ReplicaId: id, ReplicaDirectoryId: directory, LogEndOffset: int64(seen.endOffset),
				LastFetchTimestamp: q.timestampOf(seen.lastFetchArrival), LastCaughtUpTimestamp: q.timestampOf(seen.lastCaughtUp),
			})
		}
	}
}
