package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// voterStatus is the state of one voter of the controller quorum.
type voterStatus struct {
	Voter  int32  `json:"voter"`
	LogEnd int64  `json:"log_end"` // end offset of its metadata log; -1 if unknown
	Lag    int64  `json:"behind"`
	State  string `json:"state"` // voterLeader, voterFollower or voterUnresponsive

	sinceFetch time.Duration // 0 if unknown
}

const (
	voterLeader       = "leads"
	voterFollower     = "follows"
	voterUnresponsive = "silent"
)

// voterFetchTimeout is how long after its last fetch a voter is shown as unresponsive. An idle
// voter fetches twice a second.
const voterFetchTimeout = 5 * time.Second

// voterPollInterval separates the DescribeQuorum requests that wait for a fetch.
const voterPollInterval = 100 * time.Millisecond

// describeQuorum is readQuorum, repeated until each dedicated controller has fetched again or is
// unresponsive. An earlier fetch may be that of a process which a rolling restart has just stopped.
func (v *clusterStatus) describeQuorum(a *client.Conn) {
	started := time.Now()
	for {
		elapsed := time.Since(started)
		v.readQuorum(a)
		if !v.awaitsFetchWithin(elapsed) {
			return
		}
		time.Sleep(voterPollInterval)
	}
}

// awaitsFetchWithin reports whether the last fetch of a dedicated controller that seems to follow is
// older than age. The state of a broker shows whether its own voter is running.
func (v *clusterStatus) awaitsFetchWithin(age time.Duration) bool {
	return slices.ContainsFunc(v.voters, func(x voterStatus) bool {
		isBroker := slices.ContainsFunc(v.brokers, func(b brokerStatus) bool { return b.Broker == x.Voter })
		return !isBroker && x.State == voterFollower && x.sinceFetch > age
	})
}

// readQuorum fills in the voters and the active controller. Metadata responses name an
// arbitrary broker as the controller, so only DescribeQuorum identifies it. If the request is
// unsupported or not authorized, the ID from the metadata is kept. Any other error makes the
// cluster unhealthy.
func (v *clusterStatus) readQuorum(a *client.Conn) {
	v.voters = nil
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
			v.observers = activeObservers(row)
			v.recordFencedBrokers(row)
		}
	}
	if code != protocol.ErrNone && code != protocol.ErrClusterAuthorizationFailed {
		v.Controller, v.quorumError = -1, code.Error()
	}
}

func newVoterStatuses(row *protocol.DescribeQuorumResponsePartitionData) (all []voterStatus) {
	end, now := int64(0), int64(0) // the leader's values; its last fetch time is the current time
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
		// A node with a new disk fetches as an observer, and cannot vote yet.
		isReplaced := slices.ContainsFunc(row.Observers, func(o protocol.DescribeQuorumReplicaState) bool {
			return o.ReplicaId == r.ReplicaId && o.LastFetchTimestamp > r.LastFetchTimestamp
		})
		switch {
		case r.ReplicaId == row.LeaderId:
			view.State = voterLeader
		case r.LogEndOffset < 0 || view.sinceFetch > voterFetchTimeout || isReplaced:
			view.State = voterUnresponsive
		}
		all = append(all, view)
	}
	slices.SortFunc(all, func(a, b voterStatus) int { return cmp.Compare(a.Voter, b.Voter) })
	return all
}

// dependsOnSingleVoter reports whether several brokers depend on one voter.
func (v *clusterStatus) dependsOnSingleVoter() bool { return len(v.voters) == 1 && len(v.brokers) > 1 }

// writeVoters writes the quorum's warnings, and a table of voters if there are several.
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
