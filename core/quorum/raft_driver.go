package quorum

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/raft"
	"barnabas/core/record"
	"barnabas/core/wire"
)

// raftLog adapts the storage log and the snapshots to raft.Log.
type raftLog struct{ q *Quorum }

func (l raftLog) Start() record.Offset      { return l.q.log.Start() }
func (l raftLog) End() record.Offset        { return l.q.log.End() }
func (l raftLog) DurableEnd() record.Offset { return l.q.log.DurableEnd() }

func (l raftLog) LastEpoch() record.LeaderEpoch {
	if latest := l.q.log.Epochs().Latest(); latest >= 0 {
		return latest
	}
	return l.EpochBeforeStart()
}

func (l raftLog) EpochBeforeStart() record.LeaderEpoch {
	if epoch := l.q.log.Epochs().Before(); epoch >= 0 {
		return epoch
	}
	for _, s := range l.q.snapshots.retained {
		if s.End == l.Start() && s.End > 0 {
			return s.Epoch
		}
	}
	if s := l.q.snapshots.discardedAtStart; s.End == l.Start() && s.End > 0 {
		return s.Epoch
	}
	return -1
}

func (l raftLog) EpochEnd(epoch record.LeaderEpoch) (record.LeaderEpoch, record.Offset) {
	return l.q.log.Epochs().EndOf(epoch, l.End())
}

// tickInterval is the unit of the Raft node's timeouts.
const tickInterval = 100 * time.Millisecond

func (q *Quorum) raftOptions() raft.Options {
	o := raft.Options{
		ID: q.options.Self, Directory: q.directory.Identity.Directory, Random: q.env.Random,
		FetchTicks: max(2, int(q.options.FetchTimeout/tickInterval)), ElectionTicks: max(2, int(q.options.ElectionTimeout/tickInterval)),
		Committed: q.applied, IsCopy: q.directory.IsCopy,
	}
	e := q.voterHistory.current()
	o.Voters, o.VotersEnd = e.voters(), e.end
	if c := q.voterHistory; len(c) > 1 {
		o.WasVoter = slices.ContainsFunc(c[len(c)-2].voters(), func(v raft.Voter) bool { return v.Is(o.ID, o.Directory) })
	}
	return o
}

// scheduleTick ticks the node periodically. A stall of the loop counts as one tick.
func (q *Quorum) scheduleTick() {
	q.env.Loop.At(q.env.Loop.Now().Add(tickInterval), func() {
		if !q.isShutDown() {
			if !q.diskWaits.pausesTicks(q.env.Loop.Now()) {
				q.node.Tick()
			}
			q.announceToDisconnected()
			q.trackJournalStall()
			q.processNodeOutput()
			q.scheduleTick()
		}
	})
}

// The request versions used between voters, as in Kafka 4.3.
const (
	voteVersion          = 2
	beginEpochVersion    = 1
	endEpochVersion      = 1
	fetchVersion         = 18
	fetchSnapshotVersion = 1
	describeVersion      = 2

	addVoterVersion    = 1
	removeVoterVersion = 0
	updateVoterVersion = 0
)

// sendRequests sends the node's queued requests once its election state is durable.
func (q *Quorum) sendRequests() {
	for _, r := range q.node.TakeRequests() {
		if q.isShutDown() {
			return
		}
		q.whenDurable(func() { q.send(r) })
	}
}

func (q *Quorum) send(r raft.Request) {
	message, version := q.encodeRequest(r)
	p := q.peerOf(r.To)
	if p == nil {
		return // the voter's address is not known yet
	}
	sentAt := q.env.Loop.Now()
	p.rpcClient.Send(message, version, q.requestTimeout(r)).Then(func(reply *wire.Reply, err error) {
		p.lastErr = err
		defer func() { q.onPeerResult(p, p.lastErr) }() // the response may still turn out to be an error
		if r.Vote != nil {
			q.observeVote(p, r.Vote, sentAt, err)
		}
		if r.Vote != nil && r.To == q.Leader() && p.isRefusing && errors.Is(err, env.ErrRefused) && !q.isShutDown() {
			// Count the dead leader as a rejection, so that a lost pre-vote need not time out.
			q.node.HandleVoteResponse(r.Vote, r.To, raft.Response{Epoch: r.Vote.Epoch, Leader: r.To})
			q.processNodeOutput()
		}
		if err != nil || q.isShutDown() {
			return
		}
		a, err := decodeResponse(reply.Message)
		reply.Release()
		switch {
		case errors.Is(err, protocol.ErrInconsistentClusterId):
			p.lastErr = errOtherCluster
			return
		case err != nil:
			p.lastErr = err
			return
		case r.Vote != nil:
			q.node.HandleVoteResponse(r.Vote, r.To, a)
		default:
			q.node.HandleEpochResponse(a)
		}
		q.processNodeOutput()
	})
}

// encodeRequest converts a Raft request to a Kafka protocol message.
func (q *Quorum) encodeRequest(r raft.Request) (protocol.Message, int16) {
	cluster := protocol.String(q.directory.Identity.ClusterID)
	switch {
	case r.Vote != nil:
		m := protocol.NewVoteRequest()
		m.ClusterId, m.VoterId = cluster, r.To
		m.Topics = []protocol.VoteRequestTopicData{{TopicName: topicName, Partitions: []protocol.VoteRequestPartitionData{{
			ReplicaEpoch: r.Vote.Epoch, ReplicaId: r.Vote.Candidate, ReplicaDirectoryId: r.Vote.Directory, VoterDirectoryId: r.Vote.VoterDirectory,
			LastOffsetEpoch: int32(r.Vote.LastEpoch), LastOffset: int64(r.Vote.End), PreVote: r.Vote.PreVote,
		}}}}
		return m, voteVersion
	case r.Begin != nil:
		m := protocol.NewBeginQuorumEpochRequest()
		m.ClusterId, m.VoterId = cluster, r.To
		m.Topics = []protocol.BeginQuorumEpochRequestTopicData{{
			TopicName: topicName, Partitions: []protocol.BeginQuorumEpochRequestPartitionData{{
				LeaderId: r.Begin.Leader, LeaderEpoch: r.Begin.Epoch,
			}},
		}}
		if q.KRaftVersion() > 0 {
			for _, e := range q.endpoints(q.options.Address) {
				m.LeaderEndpoints = append(m.LeaderEndpoints, protocol.BeginQuorumEpochLeaderEndpoint(e))
			}
		}
		return m, beginEpochVersion
	default:
		m := protocol.NewEndQuorumEpochRequest()
		m.ClusterId = cluster
		row := protocol.EndQuorumEpochRequestPartitionData{LeaderId: r.End.Leader, LeaderEpoch: r.End.Epoch}
		for _, id := range r.End.Successors {
			row.PreferredCandidates = append(row.PreferredCandidates, protocol.ReplicaInfo{CandidateId: id})
		}
		m.Topics = []protocol.EndQuorumEpochRequestTopicData{{
			TopicName: topicName, Partitions: []protocol.EndQuorumEpochRequestPartitionData{row},
		}}
		return m, endEpochVersion
	}
}

// decodeResponse converts a voter's response. FENCED_LEADER_EPOCH is not an error here, because it
// carries the newer epoch.
func decodeResponse(m protocol.Message) (a raft.Response, err error) {
	code := protocol.ErrUnknownServerError
	switch m := m.(type) {
	case *protocol.VoteResponse:
		if code = m.ErrorCode; len(m.Topics) == 1 && len(m.Topics[0].Partitions) == 1 {
			row := m.Topics[0].Partitions[0]
			code, a = row.ErrorCode, raft.Response{Epoch: row.LeaderEpoch, Leader: row.LeaderId, Granted: row.VoteGranted}
		}
	case *protocol.BeginQuorumEpochResponse:
		if code = m.ErrorCode; len(m.Topics) == 1 && len(m.Topics[0].Partitions) == 1 {
			row := m.Topics[0].Partitions[0]
			code, a = row.ErrorCode, raft.Response{Epoch: row.LeaderEpoch, Leader: row.LeaderId}
		}
	case *protocol.EndQuorumEpochResponse:
		if code = m.ErrorCode; len(m.Topics) == 1 && len(m.Topics[0].Partitions) == 1 {
			row := m.Topics[0].Partitions[0]
			code, a = row.ErrorCode, raft.Response{Epoch: row.LeaderEpoch, Leader: row.LeaderId}
		}
	}
	if code != protocol.ErrNone && code != protocol.ErrFencedLeaderEpoch {
		return a, code
	}
	return a, nil
}

// clusterIDAdvice is for a node that its peers reject with errOtherCluster.
const clusterIDAdvice = "if all other nodes are healthy and have the cluster's records, cluster.id in this node's " +
	"meta.properties may be corrupt: correct it, or give this node an empty directory"

// superUserAdvice is for a node whose requests its peers deny.
const superUserAdvice = "add this node's principal to super.users on all nodes; on a listener without " +
	"authentication it is User:ANONYMOUS, which every client of such a listener shares"

// addressAdvice is for a node that reaches another node at a voter's address.
const addressAdvice = "this node keeps dialing; if that lasts, correct the DNS records or controller.quorum.voters"

// errOtherCluster is recorded for a peer whose data directory has another cluster ID.
var errOtherCluster = errors.New("it belongs to another cluster")

// A node that finds no leader logs the reason after a delay, and then periodically.
const (
	noLeaderFirstWarning    = 10 * time.Second
	noLeaderWarningInterval = time.Minute
)

// DescribeNoLeader explains why this node has not found a leader.
func (q *Quorum) DescribeNoLeader() string {
	if err := q.oldPeerError(); err != nil {
		return err.Error()
	}
	text := "no leader of the metadata quorum found yet"
	isRejected, isDenied, isMisdirected := false, false, false
	for _, p := range q.peers {
		if p.voter.ID == raft.NoVoter && q.node.IsVoter() && !q.avoidsVoter() {
			continue
		} else if p.voter.ID == raft.NoVoter {
			text += "; " + p.voter.Address + ": "
		} else {
			text += fmt.Sprintf("; node %d at %s: ", p.voter.ID, p.voter.Address)
		}
		if p.lastErr != nil {
			text += p.lastErr.Error()
		} else {
			text += "reached"
		}
		isRejected = isRejected || errors.Is(p.lastErr, errOtherCluster)
		isDenied = isDenied || errors.Is(p.lastErr, protocol.ErrClusterAuthorizationFailed)
		isMisdirected = isMisdirected || errors.Is(p.lastErr, protocol.ErrRebootstrapRequired)
	}
	if isDenied {
		return text + "; " + superUserAdvice
	}
	if isMisdirected {
		return text + "; " + addressAdvice
	}
	if isRejected {
		text += "; " + clusterIDAdvice
	}
	if q.avoidsVoter() {
		return text + "; " + q.movedAdvice()
	}
	if unheard := q.node.UnheardVoters(); len(unheard) > 0 {
		return fmt.Sprintf("%s; this node's data directory is a copy, so it votes only once the voters %d are running, "+
			"or a leader has admitted it; only if they are lost for good, %s", text, unheard, recoveryAdvice)
	}
	if q.node.State().IsNewVoter {
		text += "; this node's data directory is new: it votes once all nodes of a new cluster are running, " +
			"or once it has replicated the metadata from a leader; only if a majority of the voters has lost its directories, " +
			recoveryAdvice
	} else if q.log.End() > 0 {
		text += "; start the voters, and check their addresses and the network; " +
			"only if a majority of the voters is lost for good or was restored from a backup, " + recoveryAdvice
	}
	return text
}
