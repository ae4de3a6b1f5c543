package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/client"
)

// quorum is a sample of the controller quorum. Metadata responses name an arbitrary broker as the
// controller, so only DescribeQuorum identifies it.
type quorum struct {
	Controller int32   `json:"controller"` // -1 if unknown
	Voters     []voter `json:"voters"`
	Error      string  `json:"error"`
	IsDenied   bool    `json:"denied"` // Error says nothing about the quorum's health

	epoch int32 // the last one known, or 0
}

type voter struct {
	ID             int32 `json:"id"`
	Lag            int64 `json:"lag"` // metadata records; -1 if unknown
	IsUnresponsive bool  `json:"unresponsive"`
}

// voterFetchTimeout is how long after its last fetch a voter is unresponsive, as in "cluster
// status".
const voterFetchTimeout = 5 * time.Second

func (c *console) loadQuorum(previous *quorum) (*quorum, time.Duration) {
	t := c.topology.get()
	q := &quorum{Controller: -1}
	if previous != nil {
		q.epoch = previous.epoch
	}
	state, err := c.describeQuorum(t)
	if err != nil {
		q.Error, q.IsDenied = client.BrokerError(err, "").Error(), errors.Is(err, kerr.ClusterAuthorizationFailed)
		return q, t.refresh
	}
	if q.epoch != 0 && state.LeaderEpoch > q.epoch {
		c.events.add(time.Now(), kindElection, levelInfo,
			fmt.Sprintf("Node %d was elected controller in epoch %d", state.LeaderID, state.LeaderEpoch))
	}
	q.Controller, q.epoch = state.LeaderID, state.LeaderEpoch
	var end, now int64 // the leader's last fetch time is its current time
	for _, v := range state.CurrentVoters {
		if v.ReplicaID == state.LeaderID {
			end, now = v.LogEndOffset, v.LastFetchTimestamp
		}
	}
	for _, v := range state.CurrentVoters {
		row := voter{ID: v.ReplicaID, Lag: -1, IsUnresponsive: true}
		if v.LogEndOffset >= 0 {
			row.Lag, row.IsUnresponsive = end-v.LogEndOffset, now-v.LastFetchTimestamp > voterFetchTimeout.Milliseconds()
		}
		q.Voters = append(q.Voters, row)
	}
	slices.SortFunc(q.Voters, func(a, b voter) int { return cmp.Compare(a.ID, b.ID) })
	return q, t.refresh
}

func (c *console) describeQuorum(t *topology) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	if t.err != nil {
		return nil, errors.New("no broker responds")
	}
	response, err := send[*kmsg.DescribeQuorumResponse](c, t.source, &kmsg.DescribeQuorumRequest{
		Topics: []kmsg.DescribeQuorumRequestTopic{
			{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
		},
	})
	switch {
	case err != nil:
		return nil, err
	case response.ErrorCode != 0:
		return nil, kerr.ErrorForCode(response.ErrorCode)
	case len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1:
		return nil, errors.New("the DescribeQuorum response has no metadata partition")
	}
	state := &response.Topics[0].Partitions[0]
	return state, kerr.ErrorForCode(state.ErrorCode)
}
