package budget

import (
	"slices"
	"strings"
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/checks/view/viewtest"
	"barnabas/sim/simdisk"
)

// testCase is a healthy cluster under durability=replicated, and an effect on one of its nodes.
type testCase struct {
	*Budget
	effect Effect
	p      *metadata.Partition
}

func (c *testCase) damage(broker, keeper int32) {
	c.AddDamage(&Damage{Broker: c.Broker(broker), Keeper: c.Broker(keeper), Key: view.KeyOf(c.p), Name: "orders-0", CommittedTo: 1, To: 1})
}

func (c *testCase) fakeSync(id int32) { c.Broker(id).FalseSyncs = []*simdisk.Injection{{Fired: 1}} }

// Each effect is allowed until one thing changes, and is then vetoed for the expected reason.
func TestEachReason(t *testing.T) {
	const voter, follower = 1, 4
	seen := make(map[Reason]bool)
	for _, test := range []struct {
		reason string // a part of it
		harm   Harm
		node   int32
		change func(*testCase)
	}{
		{"cannot forget", DropsAllUnsynced, 0, func(c *testCase) { c.ToleratesLostRecords = false }},
		{"is down or has lost data", NeedsDirectories, 0, func(c *testCase) { c.Broker(5).Up = false }},
		{"single replica", NeedsPeers, 0, func(c *testCase) { c.p.Removing = []int32{4, 5} }},
		{"later mistake", MovesReplicas, 0, func(c *testCase) { c.Planned = Misconfigures }},
		{"not verified yet", RewindsLogs, follower, func(c *testCase) { c.Rewind(c.Broker(5)) }},
		{"may lose more", EndsProcess, follower, func(c *testCase) { c.Rewind(c.Broker(5)) }},
		{"not whole yet", MovesReplicas, 0, func(c *testCase) { c.DamageDirectory(c.Broker(5), "", true) }},
		{"operator's action", DropsUnsynced, follower, func(c *testCase) { c.Reserved = TakesDirectory }},
		{"final outage", AddsVoter, follower, func(c *testCase) { c.InOutage = true }},
		{"another fault", RewindsLogs, follower, func(c *testCase) { c.Causes.Record(excuse.SlowDisk, c.Broker(5).Place(), task.Never) }},
		{"another fault", DuplicatesNode, follower, func(c *testCase) { c.NetworkPartitions = 1 }},
		{"unclean election is in progress", RisksCommitted, 0, func(c *testCase) { c.UncleanElectionUntil = task.Never }},
		{"not ready", FailsSync, follower, func(c *testCase) { c.Broker(follower).Up = false }},
		{"voter change is pending", RemovesVoter, voter, func(c *testCase) { c.VoterChangeDeadline = task.Never }},
		{"its current disk", RemovesVoter, voter, func(c *testCase) { c.LoseDisk(c.Broker(2)) }},
		{"a voter is down", RemovesVoter, voter, func(c *testCase) { c.Broker(2).Up = false }},
		{"too few", RisksDisk, voter, func(c *testCase) { c.VoterSet = c.VoterSet[:2] }},
		{"lack a majority", DestroysDisk, voter, func(c *testCase) { c.LoseDisk(c.Broker(2)) }},
		{"metadata or votes", RewindsVotes, follower, func(c *testCase) {
			c.effect.Broker = c.Broker(voter)
			c.Promise(c.effect.Broker, view.MetadataKey, c.Image.End+1)
		}},
		{"vote as one voter", LeavesZombie, voter, func(c *testCase) { c.VoterSet = nil }},
		{"legally replace", DuplicatesNode, follower, func(c *testCase) { c.Plan.Network.LossIn = 100 }},
		{"could shrink", MayFence, 0, func(c *testCase) { c.LoseRegisteredDisk(c.Broker(5)) }},
		{"could shrink", EndsProcess, follower, func(c *testCase) { c.LosePower(c.Broker(5)) }},
		{"only former", DropsUnsynced, follower, func(c *testCase) {
			c.Plan.Compound, c.p.ISR = true, []int32{6}
			c.LoseRegisteredDisk(c.Broker(6))
		}},
		{"another broker has lost", DropsUnsynced, follower, func(c *testCase) { c.LosePower(c.Broker(5)) }},
		{"certain to keep", DropsUnsynced, follower, func(c *testCase) { c.Broker(5).Up, c.Broker(6).Stopping = false, true }},
		{"certain to keep", DropsUnsynced, follower, func(c *testCase) { c.effect.Together = []int32{5, 6} }},
		// A replica outside the ISR may be about to become the only one.
		{"certain to keep", DropsUnsynced, follower, func(c *testCase) { c.p.ISR, c.p.Removing = []int32{5, 6}, []int32{5, 6} }},
		{"syncs were faked", DropsUnsynced, follower, func(c *testCase) { c.fakeSync(follower) }},
		{"a blackout has hit", DestroysTail, voter, func(c *testCase) { c.effect.FollowsBlackout = true }},
		{"synced copies are unknown", DropsAllUnsynced, 0, func(c *testCase) { c.fakeSync(5) }},
		{"no other verified", RewindsLogs, follower, func(c *testCase) { c.p.ISR = []int32{follower} }},
		{"canceled reassignment", DamagesDirectory, follower, func(c *testCase) { c.p.Adding = []int32{5, 6} }},
		{"a new topic", DamagesDirectory, follower, func(c *testCase) { c.Plan.Set("default.replication.factor", "1") }},
		{"not moved on", DestroysTail, voter, func(c *testCase) { c.effect.MetadataEnd = c.Image.End }},
		{"not moved on", DestroysDisk, voter, func(c *testCase) { c.effect.Broker = c.Broker(follower) }},
		{"election loses", DropsCommitted, 0, func(c *testCase) { c.p.ELR = []int32{6} }},
		{"may have the last intact copy", RisksDisk, follower, func(c *testCase) { c.damage(5, follower) }},
		{"new replicas lack", MovesReplicas, 0, func(c *testCase) { c.damage(follower, 5) }},
		{"can keep the batches", DamagesDirectory, follower, func(c *testCase) { c.damage(5, follower) }},
		{"can keep the batches", DamagesBatches, voter, func(c *testCase) { c.effect.Damage.To = 1 }},
	} {
		s, p := viewtest.New(t, "durability", "replicated", "min.insync.replicas", "1")
		c := &testCase{&Budget{Obligations: NewObligations(s), Causes: excuse.New(s.Now), ToleratesLostRecords: true}, Effect{
			Harm: test.harm, Broker: s.Broker(test.node), Partition: ledger.Partition{Topic: p.Topic}, Replicas: []int32{follower},
			Damage: &Damage{Broker: s.Broker(test.node), Key: view.MetadataKey},
		}, p}
		if test.harm == DropsCommitted {
			p.ISR = nil
		}
		if got := c.Check(c.effect); got != "" {
			t.Errorf("%s: before the change: vetoed because %s", test.reason, got)
		}
		test.change(c)
		got := c.Check(c.effect)
		if !strings.Contains(string(got), test.reason) {
			t.Errorf("reason: got %q, want one with %q", got, test.reason)
		}
		seen[got] = true
	}
	for _, r := range slices.Concat(rulesOfAnyRun, rulesOfClusters) {
		if !seen[r.reason] {
			t.Errorf("no case is vetoed because %s", r.reason)
		}
	}
}

func TestRestartsWaitForNoRecoveredBroker(t *testing.T) {
	s, _ := viewtest.New(t, "durability", "replicated", "min.insync.replicas", "1")
	u := &Budget{Obligations: NewObligations(s), Causes: excuse.New(s.Now)}
	restart := Effect{Harm: EndsProcess, Broker: s.Broker(4)}
	u.LosePower(s.Broker(5))
	s.Healed = true
	if u.Check(restart) == "" {
		t.Error("the restart is allowed before broker 5 has registered again")
	}
	s.Broker(5).LostAckedDataInEpoch = 0
	if reason := u.Check(restart); reason != "" {
		t.Errorf("the restart is vetoed because %s", reason)
	}
}
