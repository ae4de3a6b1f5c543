package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// quorum is a sample of the controller quorum. Metadata responses name an arbitrary broker as the
// controller, so only DescribeQuorum identifies it.
type quorum struct {
	Controller int32   `json:"controller"` // -1 if unknown
	Voters     []voter `json:"voters"`     // without a controller, the last ones known
	Error      string  `json:"error"`
	IsDenied   bool    `json:"denied"` // or unsupported; Error says nothing about the quorum's health
	IsLost     bool    `json:"lost"`   // no majority of the voters responds

	epoch          int32     // the last one known, or 0
	confirmedAt    time.Time // when a controller last responded and had a majority; zero if never
	awaitsRecovery bool      // no controller has responded since the quorum was lost
}

const metadataTopic = "__cluster_metadata"

type voter struct {
	ID             int32 `json:"id"`
	Lag            int64 `json:"lag"` // metadata records; -1 if unknown
	IsUnresponsive bool  `json:"unresponsive"`
}

const (
	// voterFetchTimeout is how long after its last fetch a voter is unresponsive, as in "cluster
	// status".
	voterFetchTimeout = 5 * time.Second
	// downVoterTimeout replaces voterFetchTimeout for a voter that the console cannot reach either,
	// and requestTimeout if that is true of a majority.
	downVoterTimeout = time.Second
)

func (c *console) loadQuorum(previous *quorum) (*quorum, time.Duration) {
	t := c.topology.get()
	previous = cmp.Or(previous, &quorum{})
	q := &quorum{Controller: -1, epoch: previous.epoch, confirmedAt: previous.confirmedAt}
	for _, id := range c.knownVoters(t, previous) { // a dedicated controller is not in the topology
		q.Voters = append(q.Voters, voter{ID: id, Lag: -1, IsUnresponsive: t.broker(id) != nil && t.isDown(id)})
	}
	timeout := requestTimeout
	if q.lacksMajority() {
		timeout = downVoterTimeout
	}
	state, err := c.describeQuorum(t, timeout)
	switch {
	case err == nil:
		if q.epoch != 0 && state.LeaderEpoch > q.epoch {
			c.events.add(time.Now(), kindElection, levelInfo,
				fmt.Sprintf("Node %d was elected controller in epoch %d", state.LeaderID, state.LeaderEpoch))
		}
		q.Controller, q.epoch, q.Voters = state.LeaderID, state.LeaderEpoch, describeVoters(t, state)
	case errors.Is(err, kerr.ClusterAuthorizationFailed) || strings.Contains(err.Error(), "does not support"):
		q.Error, q.IsDenied, q.Voters = client.BrokerError(err, "").Error(), true, nil
	default:
		q.Error = client.BrokerError(err, "").Error()
	}
	if q.IsLost = q.lacksMajority(); q.IsLost {
		q.Controller = -1 // it cannot commit, and is about to resign
	}
	if q.Controller >= 0 {
		q.confirmedAt = time.Now()
	}
	switch q.awaitsRecovery = q.Controller < 0 && (q.IsLost || previous.awaitsRecovery); {
	case q.awaitsRecovery && !previous.awaitsRecovery:
		c.events.add(time.Now(), kindElection, levelError, "The controller quorum is lost: "+q.countResponsive())
	case q.Controller >= 0 && previous.awaitsRecovery:
		c.events.add(time.Now(), kindElection, levelOK, "The controller quorum is restored")
	}
	return q, t.refresh
}

// knownVoters returns the voters of the previous sample. A console that starts during an outage has
// none, and takes those in a broker's config.
func (c *console) knownVoters(t *topology, previous *quorum) (ids []int32) {
	for _, v := range previous.Voters {
		ids = append(ids, v.ID)
	}
	isDegraded := slices.ContainsFunc(t.brokers, func(b *broker) bool { return b.Error != "" })
	if ids != nil || previous.IsDenied || !isDegraded || t.err != nil {
		return ids
	}
	configs, _ := c.describeConfigs(t.source, kmsg.ConfigResourceTypeBroker, fmt.Sprint(t.source.ID), "controller.quorum.voters")
	for _, config := range configs {
		for entry := range strings.SplitSeq(client.StringOrEmpty(config.Value), ",") {
			var id int32
			if _, err := fmt.Sscanf(entry, "%d@", &id); err == nil {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

func describeVoters(t *topology, state *kmsg.DescribeQuorumResponseTopicPartition) (voters []voter) {
	var end, now int64 // the leader's last fetch time is its current time
	for _, v := range state.CurrentVoters {
		if v.ReplicaID == state.LeaderID {
			end, now = v.LogEndOffset, v.LastFetchTimestamp
		}
	}
	for _, v := range state.CurrentVoters {
		isDown, timeout := t.broker(v.ReplicaID) != nil && t.isDown(v.ReplicaID), voterFetchTimeout
		if isDown {
			timeout = downVoterTimeout
		}
		// A new controller does not know the position of a voter before its first fetch.
		row := voter{ID: v.ReplicaID, Lag: -1, IsUnresponsive: isDown || state.HighWatermark >= 0}
		if v.LogEndOffset >= 0 {
			row.Lag, row.IsUnresponsive = end-v.LogEndOffset, now-v.LastFetchTimestamp > timeout.Milliseconds()
		}
		voters = append(voters, row)
	}
	slices.SortFunc(voters, func(a, b voter) int { return cmp.Compare(a.ID, b.ID) })
	return voters
}

func (q *quorum) responsiveVoters() (n int) {
	for _, v := range q.Voters {
		if !v.IsUnresponsive {
			n++
		}
	}
	return n
}

func (q *quorum) lacksMajority() bool {
	return len(q.Voters) > 0 && 2*q.responsiveVoters() <= len(q.Voters)
}

func (q *quorum) countResponsive() string {
	return fmt.Sprintf("%d of %s unresponsive", len(q.Voters)-q.responsiveVoters(), cli.Pluralize(len(q.Voters), "voter"))
}

// outage says why the metadata is stale: without a controller, it does not reflect failures.
type outage struct {
	Reason string `json:"reason"`
	Since  int64  `json:"since"` // when the metadata was last known to be current; 0 if never
}

// currentOutage returns nil if the latest samples show none.
func (c *console) currentOutage() *outage {
	t, q := c.topology.peek(), cmp.Or(c.quorum.peek(), &quorum{})
	o, since := &outage{}, q.confirmedAt
	switch {
	case t == nil || t.at.IsZero():
		return nil
	case t.err != nil:
		if o.Reason = "no broker responds"; q.IsDenied || q.epoch == 0 {
			since = t.at
		}
	case q.IsLost:
		o.Reason = "the controller quorum is lost: " + q.countResponsive()
	case q.Error != "" && !q.IsDenied:
		o.Reason = "no controller responds: " + q.Error
	default:
		return nil
	}
	if !since.IsZero() {
		o.Since = since.UnixMilli()
	}
	return o
}

func (c *console) describeQuorum(t *topology, timeout time.Duration) (*kmsg.DescribeQuorumResponseTopicPartition, error) {
	if t.err != nil {
		return nil, errors.New("no broker responds")
	}
	response, err := sendWithin[*kmsg.DescribeQuorumResponse](c, t.source, &kmsg.DescribeQuorumRequest{
		Topics: []kmsg.DescribeQuorumRequestTopic{
			{Topic: metadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}},
		},
	}, timeout)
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
