package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/core/protocol"
)

// voterStatus is a node that takes part in electing the controller.
type voterStatus struct {
	Voter  int32  `json:"voter"`
	LogEnd int64  `json:"log_end"` // how far it has the metadata; -1: not known
	Lag    int64  `json:"behind"`
	State  string `json:"state"` // leads, follows, silent

	sinceFetch time.Duration // 0 if unknown
}

const (
	voterLeader       = "leads"
	voterFollower     = "follows"
	voterUnresponsive = "silent"
)

// voterFetchTimeout is how long a voter may not have fetched before it is called silent. One that has nothing to fetch asks again twice a second.
const voterFetchTimeout = 5 * time.Second

// describeQuorum has a broker ask the controller who votes. The metadata that clients get name any broker as the controller, so this is the way
// to learn which it is. A cluster without the request, or which keeps the answer to itself, is taken at its word; one without a controller is in trouble.
func (v *clusterStatus) describeQuorum(a *client.Conn) {
	if _, served := a.MaxVersions[protocol.KeyDescribeQuorum]; !served {
		return
	}
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{
		TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}},
	}}
	message, err := a.Request(request)
	if err != nil {
		v.Controller, v.quorumError = -1, err.Error()
		return
	}
	response := message.(*protocol.DescribeQuorumResponse)
	code := response.ErrorCode
	if code == protocol.ErrNone && len(response.Topics) == 1 && len(response.Topics[0].Partitions) == 1 {
		row := &response.Topics[0].Partitions[0]
		if code = row.ErrorCode; code == protocol.ErrNone {
			v.Controller, v.voters = row.LeaderId, newVoterStatuses(row)
			v.recordFencedBrokers(row)
		}
	}
	if code != protocol.ErrNone && code != protocol.ErrClusterAuthorizationFailed {
		v.Controller, v.quorumError = -1, code.Error()
	}
}

func newVoterStatuses(row *protocol.DescribeQuorumResponsePartitionData) (all []voterStatus) {
	end, now := int64(0), int64(0) // of the leader, which has always just fetched from itself
	for _, r := range row.CurrentVoters {
		if r.ReplicaId == row.LeaderId {
			end, now = r.LogEndOffset, r.LastFetchTimestamp
		}
	}
	for _, r := range row.CurrentVoters {
		view := voterStatus{Voter: r.ReplicaId, LogEnd: r.LogEndOffset, Lag: end - max(r.LogEndOffset, 0), State: voterFollower}
		if r.LastFetchTimestamp >= 0 {
			view.sinceFetch = time.Duration(now-r.LastFetchTimestamp) * time.Millisecond
		}
		switch {
		case r.ReplicaId == row.LeaderId:
			view.State = voterLeader
		case r.LogEndOffset < 0 || view.sinceFetch > voterFetchTimeout:
			view.State = voterUnresponsive
		}
		all = append(all, view)
	}
	slices.SortFunc(all, func(a, b voterStatus) int { return cmp.Compare(a.Voter, b.Voter) })
	return all
}

// isQuorumHealthy says whether somebody leads the voters, and all others follow.
func (v *clusterStatus) isQuorumHealthy() bool {
	return v.quorumError == "" && !slices.ContainsFunc(v.voters, func(x voterStatus) bool { return x.State == voterUnresponsive })
}

// dependsOnSingleVoter says whether several brokers depend on one voter.
func (v *clusterStatus) dependsOnSingleVoter() bool { return len(v.voters) == 1 && len(v.brokers) > 1 }

// recommendedVoters is how many voters a cluster has that can do without any one of them.
const recommendedVoters = 3

// suggestedVoters returns the brokers to add to the voters, so that the cluster can do without any one.
func (v *clusterStatus) suggestedVoters() (ids []int32) {
	for _, b := range v.brokers {
		votes := slices.ContainsFunc(v.voters, func(x voterStatus) bool { return x.Voter == b.Broker })
		if !votes && b.Error == "" && len(v.voters)+len(ids) < recommendedVoters {
			ids = append(ids, b.Broker)
		}
	}
	return ids
}

// writeQuorumAdvice says what one node still carries alone, and which commands change that.
func (v *clusterStatus) writeQuorumAdvice(b *strings.Builder) {
	if len(v.brokers) < 2 || len(v.voters) == 0 || len(v.voters) >= recommendedVoters {
		return
	}
	if len(v.voters) == 1 {
		fmt.Fprintf(b, "\nnode %d is the only voter: while it is down, partitions whose leader fails have none, and nothing can be changed\n", v.voters[0].Voter)
	} else {
		fmt.Fprintf(b, "\nthere are 2 voters: while one of them is down, partitions whose leader fails have none, and nothing can be changed\n")
	}
	next := v.suggestedVoters()
	for _, id := range next {
		fmt.Fprintf(b, "  have node %d vote too: barnabas cluster voter add %d\n", id, id)
	}
	if len(v.voters)+len(next) < recommendedVoters {
		fmt.Fprintf(b, "  %d voters can do without one: start another node\n", recommendedVoters)
	}
}

// writeVoters adds a table of them. A single one needs none: it is the broker above.
func (v *clusterStatus) writeVoters(b *strings.Builder) {
	v.writeQuorumAdvice(b)
	if v.quorumError != "" {
		fmt.Fprintf(b, "\nno controller: %s\n", v.quorumError)
	}
	if len(v.voters) < 2 {
		return
	}
	b.WriteString("\n")
	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "VOTER\tMETADATA\tBEHIND\tSTATE")
	for _, x := range v.voters {
		fmt.Fprintf(table, "%d\t%s\t%d\t%s\n", x.Voter, cli.NumberOr(x.LogEnd, "-"), x.Lag, x.State)
	}
	_ = table.Flush()
}
