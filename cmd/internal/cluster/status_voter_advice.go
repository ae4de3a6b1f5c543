package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// recommendedVoters is the smallest quorum that tolerates one failure.
const recommendedVoters = 3

// voterCandidate is a running node that may become a voter.
type voterCandidate struct {
	id       int32
	listener string // the value for --listener, which only a dedicated controller needs
}

// needsVoters reports whether several brokers depend on a quorum that tolerates no failure.
func (v *clusterStatus) needsVoters() bool {
	return len(v.brokers) > 1 && len(v.voters) > 0 && len(v.voters) < recommendedVoters
}

// activeObservers returns the observers that are fetching the metadata.
func activeObservers(row *protocol.DescribeQuorumResponsePartitionData) (ids []int32) {
	leader, _ := findReplica(row.CurrentVoters, row.LeaderId) // its last fetch time is the current time
	for _, r := range row.Observers {
		if time.Duration(leader.LastFetchTimestamp-r.LastFetchTimestamp)*time.Millisecond <= voterFetchTimeout {
			ids = append(ids, r.ReplicaId)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// findVoterCandidates asks the brokers for their roles. A broker that does not tell is no candidate.
func (v *clusterStatus) findVoterCandidates(f *client.ClusterFlags) {
	if !v.needsVoters() {
		return
	}
	configs := make(map[int32]map[string]string)
	for _, b := range v.brokers {
		if b.Error != "" {
			continue
		}
		if conn, err := f.ConnectTo(b.Address); err == nil {
			configs[b.Broker], _ = describeBrokerConfigs(conn, b.Broker, "process.roles", "controller.quorum.voters")
			conn.Close()
		}
	}
	v.candidates = v.voterCandidates(configs)
}

// voterCandidates returns the observers with the controller role. configs are those of the brokers.
// An observer that is no broker is a dedicated controller, whose address they may have.
func (v *clusterStatus) voterCandidates(configs map[int32]map[string]string) (all []voterCandidate) {
	addresses := make(map[int32]string)
	for _, b := range v.brokers {
		for entry := range strings.SplitSeq(configs[b.Broker]["controller.quorum.voters"], ",") {
			number, address, _ := strings.Cut(strings.TrimSpace(entry), "@")
			if id, err := cli.ParseID(number); err == nil {
				addresses[id] = address
			}
		}
	}
	for _, id := range v.observers {
		isVoter := slices.ContainsFunc(v.voters, func(x voterStatus) bool { return x.Voter == id })
		isBroker := slices.ContainsFunc(v.brokers, func(b brokerStatus) bool { return b.Broker == id })
		switch {
		case isVoter:
		case !isBroker:
			all = append(all, voterCandidate{id, cmp.Or(addresses[id], "HOST:PORT")})
		case strings.Contains(configs[id]["process.roles"], "controller"):
			all = append(all, voterCandidate{id: id})
		}
	}
	return all
}

// writeQuorumAdvice warns if the quorum tolerates no failure, and lists the commands that add
// voters.
func (v *clusterStatus) writeQuorumAdvice(b *strings.Builder) {
	if !v.needsVoters() {
		return
	}
	if len(v.voters) == 1 {
		fmt.Fprintf(b, "\nnode %d is the only voter: while it is down, there is no leader failover and no metadata change\n", v.voters[0].Voter)
	} else {
		fmt.Fprintf(b, "\nthere are only 2 voters: while either is down, there is no leader failover and no metadata change\n")
	}
	missing := recommendedVoters - len(v.voters)
	for _, c := range v.candidates[:min(missing, len(v.candidates))] {
		if c.listener == "" {
			fmt.Fprintf(b, "  add node %d as a voter: barnabas cluster voter add %[1]d\n", c.id)
		} else {
			fmt.Fprintf(b, "  if node %d is a dedicated controller, add it: barnabas cluster voter add %[1]d --listener %s\n",
				c.id, cli.EscapeControls(c.listener))
		}
	}
	if len(v.candidates) < missing {
		fmt.Fprintf(b, "  %d voters tolerate one failure: start another node with controller in process.roles\n", recommendedVoters)
	}
}
