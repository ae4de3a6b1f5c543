package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"barnabas/core/protocol"
)

// voterView is a node that takes part in electing the controller.
type voterView struct {
	Voter  int32  `json:"voter"`
	LogEnd int64  `json:"log_end"` // how far it has the metadata; -1: not known
	Behind int64  `json:"behind"`
	State  string `json:"state"` // leads, follows, silent

	sinceFetch time.Duration // 0 if unknown
}

const (
	voterLeads   = "leads"
	voterFollows = "follows"
	voterSilent  = "silent"
)

// voterPatience is how long a voter may not have fetched before it is called silent. One that has nothing to fetch asks again twice a second.
const voterPatience = 5 * time.Second

// askVoters has a broker ask the controller who votes. The metadata that clients get name any broker as the controller, so this is the way
// to learn which it is. A cluster without the request, or which keeps the answer to itself, is taken at its word; one without a controller is in trouble.
func (v *clusterView) askVoters(a *asker) {
	if _, served := a.versions[protocol.KeyDescribeQuorum]; !served {
		return
	}
	request := protocol.NewDescribeQuorumRequest()
	request.Topics = []protocol.DescribeQuorumRequestTopicData{{
		TopicName: "__cluster_metadata", Partitions: []protocol.DescribeQuorumRequestPartitionData{{}},
	}}
	message, err := a.ask(request)
	if err != nil {
		v.Controller, v.quorumError = -1, err.Error()
		return
	}
	answer := message.(*protocol.DescribeQuorumResponse)
	code := answer.ErrorCode
	if code == protocol.ErrNone && len(answer.Topics) == 1 && len(answer.Topics[0].Partitions) == 1 {
		row := &answer.Topics[0].Partitions[0]
		if code = row.ErrorCode; code == protocol.ErrNone {
			v.Controller, v.voters = row.LeaderId, viewOfVoters(row)
			v.noteGone(row)
		}
	}
	if code != protocol.ErrNone && code != protocol.ErrClusterAuthorizationFailed {
		v.Controller, v.quorumError = -1, code.Error()
	}
}

func viewOfVoters(row *protocol.DescribeQuorumResponsePartitionData) (all []voterView) {
	end, now := int64(0), int64(0) // of the leader, which has always just fetched from itself
	for _, r := range row.CurrentVoters {
		if r.ReplicaId == row.LeaderId {
			end, now = r.LogEndOffset, r.LastFetchTimestamp
		}
	}
	for _, r := range row.CurrentVoters {
		view := voterView{Voter: r.ReplicaId, LogEnd: r.LogEndOffset, Behind: end - max(r.LogEndOffset, 0), State: voterFollows}
		if r.LastFetchTimestamp >= 0 {
			view.sinceFetch = time.Duration(now-r.LastFetchTimestamp) * time.Millisecond
		}
		switch {
		case r.ReplicaId == row.LeaderId:
			view.State = voterLeads
		case r.LogEndOffset < 0 || view.sinceFetch > voterPatience:
			view.State = voterSilent
		}
		all = append(all, view)
	}
	slices.SortFunc(all, func(a, b voterView) int { return cmp.Compare(a.Voter, b.Voter) })
	return all
}

// votersAreWell says whether somebody leads the voters, and all others follow.
func (v *clusterView) votersAreWell() bool {
	return v.quorumError == "" && !slices.ContainsFunc(v.voters, func(x voterView) bool { return x.State == voterSilent })
}

// hasOneForSeveral says whether several brokers depend on one voter.
func (v *clusterView) hasOneForSeveral() bool { return len(v.voters) == 1 && len(v.brokers) > 1 }

// votersMeant is how many voters a cluster has that can do without any one of them.
const votersMeant = 3

// nextVoters returns the brokers to add to the voters, so that the cluster can do without any one.
func (v *clusterView) nextVoters() (ids []int32) {
	for _, b := range v.brokers {
		votes := slices.ContainsFunc(v.voters, func(x voterView) bool { return x.Voter == b.Broker })
		if !votes && b.Error == "" && len(v.voters)+len(ids) < votersMeant {
			ids = append(ids, b.Broker)
		}
	}
	return ids
}

// showSteps says what one node still carries alone, and which commands change that.
func (v *clusterView) showSteps(b *strings.Builder) {
	if len(v.brokers) < 2 || len(v.voters) == 0 || len(v.voters) >= votersMeant {
		return
	}
	if len(v.voters) == 1 {
		fmt.Fprintf(b, "\nnode %d is the only voter: while it is down, partitions whose leader fails have none, and nothing can be changed\n", v.voters[0].Voter)
	} else {
		fmt.Fprintf(b, "\nthere are 2 voters: while one of them is down, partitions whose leader fails have none, and nothing can be changed\n")
	}
	next := v.nextVoters()
	for _, id := range next {
		fmt.Fprintf(b, "  have node %d vote too: barnabas cluster voter add %d\n", id, id)
	}
	if len(v.voters)+len(next) < votersMeant {
		fmt.Fprintf(b, "  %d voters can do without one: start another node\n", votersMeant)
	}
}

// showVoters adds a table of them. A single one needs none: it is the broker above.
func (v *clusterView) showVoters(b *strings.Builder) {
	v.showSteps(b)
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
		fmt.Fprintf(table, "%d\t%s\t%d\t%s\n", x.Voter, numberOr(x.LogEnd, "-"), x.Behind, x.State)
	}
	_ = table.Flush()
}
