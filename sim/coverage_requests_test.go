package sim

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/api"
	"barnabas/core/protocol"
	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// groupMemberAPIs are the APIs whose versions are not chosen independently. Group members send them
// in the combinations that old, intermediate and recent clients use.
var groupMemberAPIs = []int16{
	protocol.KeyOffsetCommit, protocol.KeyOffsetFetch, protocol.KeyFindCoordinator, protocol.KeyJoinGroup, protocol.KeyHeartbeat, protocol.KeyLeaveGroup,
	protocol.KeySyncGroup, protocol.KeyDescribeGroups, protocol.KeyListGroups, protocol.KeyDeleteGroups, protocol.KeyOffsetDelete,
	protocol.KeyConsumerGroupHeartbeat, protocol.KeyConsumerGroupDescribe,
}

// A newly served API needs a simulated client that sends it and checks the response.
func TestEveryServedRequestIsSentInTheSwarm(t *testing.T) {
	sample.Skip(t)
	missing := make(map[string]bool)
	for _, row := range api.Table() {
		missing[requestProbe(row.Key)] = true
	}
	probes, sent := Probes(), make(map[[2]int16]bool)
	// unsent returns the API versions that have not been sent yet.
	unsent := func() (all []string) {
		for _, row := range api.Table() {
			described, _ := protocol.APIByKey(row.Key)
			for version := described.Min; version <= described.Max && !slices.Contains(groupMemberAPIs, row.Key); version++ {
				if !sent[[2]int16{row.Key, version}] {
					all = append(all, fmt.Sprintf("%s %d", described.Name, version))
				}
			}
		}
		return all
	}
	for seed := uint64(900); seed < 950 && len(missing)+len(unsent()) > 0; seed++ {
		profile := "no-faults"
		if seed%2 == 0 {
			profile = "topic-configs"
		}
		if !slices.ContainsFunc(unsent(), func(request string) bool { return !strings.Contains(request, "Share") }) {
			profile = "share-groups" // few seeds of the others have one
		}
		p := Generate(Options{Seed: seed, Virtual: 10 * time.Second, Profile: profile, Brokers: 1})
		if seed == 901 { // one client sends what the API checkers of many seeds would
			q := plan.Inquiry{Topic: p.Topics[0]}
			for i, what := range slices.Repeat(plan.InquiryRequests(), 30) {
				q.Requests = append(q.Requests, plan.Action{ID: uint64(i), Kind: what})
			}
			p.Clients, p.Virtual = []plan.Client{p.Clients[0], {ID: 1 << 20, FetchVersion: 13, Inquiries: []plan.Inquiry{q}}}, time.Minute
		}
		r := RunPlan(p, Options{sentVersions: sent})
		for _, name := range r.ProbesHit {
			delete(missing, name)
		}
	}
	for _, version := range unsent() {
		t.Errorf("no simulated client sends %s, but real clients do", version)
	}
	for name := range missing {
		t.Errorf("%s: no simulated client sends it; see apiChecks in sim/internal/clients/workload", name)
	}
	if len(slices.Compact(slices.Sorted(slices.Values(probes)))) != len(probes) {
		t.Errorf("%d coverage probes: names are not unique", len(probes))
	}
}
