package sim

import (
	"slices"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// planProperty is something that a generated plan may have.
type planProperty func(*plan.Plan) bool

func hasActor(count func(plan.Client) int) planProperty {
	return func(p *plan.Plan) bool {
		return slices.ContainsFunc(p.Clients, func(c plan.Client) bool { return count(c) > 0 })
	}
}

func hasFault(kinds ...plan.Kind) planProperty {
	return func(p *plan.Plan) bool {
		return slices.ContainsFunc(p.Faults, func(f plan.Fault) bool { return slices.Contains(kinds, f.Kind) })
	}
}

func hasConfig(name, value string) planProperty {
	return func(p *plan.Plan) bool { return p.Value(name) == value }
}

func hasNodes(n int) planProperty { return func(p *plan.Plan) bool { return p.Brokers() == n } }

var (
	hasConsumerGroup = hasActor(func(c plan.Client) int { return len(c.Members) })
	hasShareGroup    = hasActor(func(c plan.Client) int { return len(c.ShareConsumers) })
)

// profilePromise is what the description of a profile says of its plans.
type profilePromise struct {
	always     planProperty // in every seed, also with --brokers
	byDefault  planProperty // in every seed, unless --brokers is given
	withFaults planProperty // likewise, except in the seeds without faults
}

var profilePromises = map[string]profilePromise{
	"swarm":        {},
	"experimental": {},
	"no-faults":    {always: func(p *plan.Plan) bool { return len(p.Faults) == 0 }},
	"healthy-disks": {always: func(p *plan.Plan) bool {
		return !hasFault(plan.DiskErrors, plan.FailSync, plan.Full, plan.Damage, plan.DamageReplica, plan.FalseSyncs, plan.Rollback)(p)
	}},
	"disk-faults": {withFaults: func(p *plan.Plan) bool {
		return hasFault(plan.DiskErrors, plan.FailSync, plan.Full, plan.ReadOnly, plan.NoDescriptors)(p)
	}},
	"network-partitions":    {byDefault: hasNodes(3), withFaults: hasFault(plan.NetworkPartition)},
	"single":                {byDefault: hasNodes(1)},
	"replicas":              {byDefault: hasNodes(3)},
	"full-journal":          {byDefault: hasConfig("journal.max.bytes", "1048576")},
	"groups":                {always: hasConsumerGroup},
	"topic-configs":         {byDefault: hasActor(func(c plan.Client) int { return len(c.TopicOwners) })},
	"cluster":               {byDefault: func(p *plan.Plan) bool { return p.Brokers() > 1 }},
	"coordinator-failover":  {always: hasConsumerGroup, withFaults: hasFault(plan.LeaderTransfer)},
	"compaction":            {always: planinfo.HasCompactedTopic, byDefault: hasFault(plan.Crash, plan.Power)},
	"compaction-failover":   {always: planinfo.HasCompactedTopic, byDefault: hasFault(plan.LeaderTransfer)},
	"strict-isr":            {always: hasConsumerGroup, byDefault: hasConfig("min.insync.replicas", "3")},
	"repairable-corruption": {withFaults: hasFault(plan.Damage)},
	"corruption":            {withFaults: hasFault(plan.DamageReplica)},
	"transactions":          {always: usesTransactions},
	"share-groups":          {always: hasShareGroup},
	"acls":                  {always: hasActor(func(c plan.Client) int { return len(c.ACLUsers) })},
	"request-faults":        {always: hasFault(plan.RequestFault)},
	"sasl":                  {always: hasActor(func(c plan.Client) int { return len(c.SASLUsers) })},
	"tiered":                {always: hasFault(plan.Tier)},
	"compound-faults":       {always: func(p *plan.Plan) bool { return p.Compound }},
	"operator":              {byDefault: hasFault(plan.Mistake, plan.Procedure)},
	"frozen":                {always: hasFault(plan.Crash, plan.Power, plan.NetworkPartition)},
	"scenarios":             {always: (*plan.Plan).HasOnlyScenarios},
	"speed":                 {always: func(p *plan.Plan) bool { return len(p.Faults) == 0 }},
	"reference":             {byDefault: hasNodes(5)},
}

func TestSeedsHaveACompactedTopicWithRetentionBytes(t *testing.T) {
	count := 0
	for seed := range uint64(100) {
		if planinfo.HasBoundedTopic(Generate(Options{Seed: seed, Virtual: 10 * time.Second})) {
			count++
		}
	}
	if count < 5 {
		t.Errorf("seeds with the topic: got %d of 100, want at least 5", count)
	}
}

func TestEachProfileGeneratesItsKindOfPlan(t *testing.T) {
	for _, profile := range Profiles() {
		promise, ok := profilePromises[profile.Name]
		if !ok {
			t.Errorf("profile %s has no row in profilePromises", profile.Name)
		}
		for seed := range sample.Size(t, 2, uint64(30)) {
			check := func(holds planProperty, brokers int) {
				if holds != nil && !holds(Generate(Options{Seed: seed, Virtual: time.Minute, Profile: profile.Name, Brokers: brokers})) {
					t.Errorf("profile %s, seed %d, --brokers %d: want %s", profile.Name, seed, brokers, profile.Doc)
				}
			}
			check(promise.always, 0)
			check(promise.always, 1)
			check(promise.byDefault, 0)
			if promise.withFaults != nil {
				check(func(p *plan.Plan) bool { return len(p.Faults) == 0 || promise.withFaults(p) }, 0)
			}
		}
	}
}

// Most rules concern clusters, coordinators, compaction and tiering, and the way that those interact.
func TestDefaultSeedsCombineTheFeatures(t *testing.T) {
	isCluster, isTiered := func(p *plan.Plan) bool { return p.Brokers() > 1 }, hasFault(plan.Tier)
	checksGarbage := func(p *plan.Plan) bool {
		_, isPlanned := planinfo.CleanupDelay(p)
		return isPlanned
	}
	var plans []*plan.Plan
	for seed := range uint64(200) {
		plans = append(plans, Generate(Options{Seed: seed, Virtual: 10 * time.Second}))
	}
	for name, c := range map[string]struct {
		all        []planProperty
		minPercent int
	}{
		"one broker":              {[]planProperty{hasNodes(1)}, 15},
		"a cluster":               {[]planProperty{isCluster}, 65},
		"transactions":            {[]planProperty{usesTransactions}, 40},
		"a consumer group":        {[]planProperty{hasConsumerGroup}, 50},
		"a compacted topic":       {[]planProperty{planinfo.HasCompactedTopic}, 30},
		"tiered topics":           {[]planProperty{isTiered}, 25},
		"the check for garbage":   {[]planProperty{checksGarbage}, 30},
		"a cluster with them all": {[]planProperty{isCluster, usesTransactions, hasConsumerGroup, planinfo.HasCompactedTopic, isTiered}, 4},
	} {
		count := 0
		for _, p := range plans {
			if !slices.ContainsFunc(c.all, func(holds planProperty) bool { return !holds(p) }) {
				count++
			}
		}
		if got := 100 * count / len(plans); got < c.minPercent {
			t.Errorf("seeds with %s: got %d%%, want at least %d%%", name, got, c.minPercent)
		}
	}
}
