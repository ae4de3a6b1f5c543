package raft

import (
	"flag"
	"os"
	"strings"
	"testing"

	"barnabas/core/protocol"
	"barnabas/fuzz/explore"
	"barnabas/fuzz/sample"
)

var exploreMaxStates = flag.Int("explore.most", 0, "let more happen in the small worlds, and visit at most so many states of each")

// bootstrappedDisks returns disks that all hold the first record.
func bootstrappedDisks() (disks [3]modelDisk) {
	for i := range disks {
		disks[i] = modelDisk{state: State{Epoch: 1, LeaderID: NoVoter, VotedID: NoVoter}, log: []modelRecord{{epoch: 1}}}
	}
	return disks
}

// disksWithVotersRecord returns disks whose first record lists the voters with their directory IDs.
func disksWithVotersRecord() (disks [3]modelDisk) {
	first := modelRecord{epoch: 1}
	for i := range disks {
		first.voters[i] = Voter{int32(explore.A + i), protocol.UUID{byte(explore.A + i)}}
	}
	for i := range disks {
		disks[i] = modelDisk{state: State{Epoch: 1, LeaderID: NoVoter, VotedID: NoVoter}, log: []modelRecord{first}}
	}
	return disks
}

// emptyDisks returns the disks of a cluster that has not been bootstrapped.
func emptyDisks() (disks [3]modelDisk) {
	for i := range disks {
		disks[i].state = Initial()
	}
	return disks
}

// In every order of messages, crashes and timeouts: each epoch has one leader, the leader has all
// earlier commits, committed records survive, votes are durable, and logs match.
//
// If the voter set has no directory IDs, a disk is lost only during bootstrap. A voter that loses
// its disk later also forgets its epoch, and could then support the leader of an older one.
func TestSmallQuorums(t *testing.T) {
	if testing.Short() {
		t.Skip("it visits 100,000 states")
	}
	for i, c := range sample.Every(t, 8, []struct {
		name  string
		disks [3]modelDisk
		rules modelConfig
		left  eventBudget
		more  eventBudget
	}{
		{"elections", bootstrappedDisks(), modelConfig{maxEpoch: 3, preVotes: true}, eventBudget{Timeouts: 3}, eventBudget{Timeouts: 4, Crashes: 1}},
		{"records", bootstrappedDisks(), modelConfig{maxEpoch: 3}, eventBudget{Timeouts: 2, Records: 1, Crashes: 1}, eventBudget{Timeouts: 3, Records: 2, Crashes: 1}},
		{"three epochs", bootstrappedDisks(), modelConfig{maxEpoch: 4}, eventBudget{Timeouts: 3, Records: 1}, eventBudget{Timeouts: 3, Records: 2, Crashes: 1}},
		{"late answers", bootstrappedDisks(), modelConfig{maxEpoch: 3, delayedResponses: true}, eventBudget{Timeouts: 2, AbandonedFetches: 1}, eventBudget{Timeouts: 2, Records: 2, AbandonedFetches: 1}},
		{"slow disks", bootstrappedDisks(), modelConfig{maxEpoch: 2, slowDisks: true}, eventBudget{Timeouts: 2, Records: 1, Crashes: 1}, eventBudget{Timeouts: 3, Records: 2, Crashes: 1}},
		{"voters change", bootstrappedDisks(), modelConfig{maxEpoch: 3}, eventBudget{Timeouts: 2, Changes: 1}, eventBudget{Timeouts: 3, Changes: 2}},
		{"a lost disk", disksWithVotersRecord(), modelConfig{maxEpoch: 3}, eventBudget{Timeouts: 2, Crashes: 1, Disks: 1}, eventBudget{Timeouts: 2, Changes: 2, Crashes: 1, Disks: 1}},
		{"founded", emptyDisks(), modelConfig{maxEpoch: 2, preVotes: true}, eventBudget{Timeouts: 2, Crashes: 1, Disks: 1}, eventBudget{Timeouts: 3, Crashes: 1, Disks: 1}},
	}) {
		t.Run(c.name, func(t *testing.T) {
			if i%3 != 0 && *exploreMaxStates == 0 {
				if os.Getenv("TEST_FULL") != "1" {
					t.Skip("runs only with TEST_FULL=1")
				}
			}
			most := 100_000
			if *exploreMaxStates > 0 {
				most, c.left = *exploreMaxStates, c.more
			}
			r := explore.Walk(newModel(&c.rules, c.left, c.disks), most)
			t.Log(r)
			if r.Err != nil || !r.Complete && *exploreMaxStates == 0 {
				t.Fail()
			}
		})
	}
}

// Each of these bugs once existed in a Raft implementation. The smallest model in which it does
// harm must find it.
func TestSmallQuorumsFindBugs(t *testing.T) {
	for _, c := range sample.Every(t, 6, []struct {
		name  string
		bug   bug
		rules modelConfig
		left  eventBudget
		want  string
	}{
		{"a vote is told before it is durable", voteSentBeforeSync, modelConfig{maxEpoch: 2, slowDisks: true}, eventBudget{Timeouts: 2, Crashes: 1}, "comes back"},
		{"nobody looks at votes", voteSentBeforeSync, modelConfig{maxEpoch: 2, slowDisks: true, skipDurabilityCheck: true}, eventBudget{Timeouts: 2, Crashes: 1}, "has the leaders"},
		{"replicas are counted for an older epoch", olderEpochCounted, modelConfig{maxEpoch: 5}, eventBudget{Timeouts: 4}, "is committed"},
		{"a pre-vote is given to anybody", preVoteUnchecked, modelConfig{maxEpoch: 3, preVotes: true}, eventBudget{Timeouts: 3}, "says that it would vote"},
		{"a voter votes with a new disk", noBug, modelConfig{maxEpoch: 3}, eventBudget{Timeouts: 2, Crashes: 1, Disks: 1}, "is committed"},
		{"voters change again before that is committed", votersChangedTwice, modelConfig{maxEpoch: 3}, eventBudget{Timeouts: 2, Changes: 2}, "committed"},
	}) {
		t.Run(c.name, func(t *testing.T) {
			c.rules.bug = c.bug
			r := explore.Walk(newModel(&c.rules, c.left, bootstrappedDisks()), 100_000)
			t.Log(r)
			if r.Err == nil || !strings.Contains(r.Err.Error(), c.want) {
				t.Errorf("expected %q", c.want)
			}
		})
	}
}
