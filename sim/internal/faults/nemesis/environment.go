package nemesis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/sim/internal/checks/excuse"
	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// environment is how the environment of a node's process differs from the correct one.
type environment struct {
	configs       []plan.Setting          // see machine.Layout.ConfigWith
	omits         func(plan.Setting) bool // the configs that the operator forgets
	clockError    time.Duration
	hasOtherPath  bool   // see data_path.go
	foundsCluster bool   // the node has another cluster ID, as when all voters have empty directories
	refusal       string // if set, the node must refuse to start, with this advice
	repairRefusal string // likewise, but only a node with damaged metadata may refuse
	appliesAlone  bool   // it is also used for a single broker
	// needs has budget.NeedsPeers if the guarantees hold only for partitions with several replicas. It
	// has budget.NeedsDirectories if a node would bind an empty directory to a wrong ID or wrong voters.
	needs budget.Harm
	// appliesTo, if set, reports whether the guarantees cover the environment on the node now.
	appliesTo func(*machine.Cluster, *machine.Broker) bool
}

// wrongClockError exceeds every default retention and expiration.
const wrongClockError = 30 * 24 * time.Hour

// environments has the variants of Mistake.
var environments = map[string]*environment{
	plan.WrongDataPath: {
		hasOtherPath: true, omits: keepsMoreThanDefault, needs: budget.NeedsDirectories,
		// Below kraft.version=1, a voter with an empty directory may vote twice (CLAIMS, Votes).
		appliesTo: func(c *machine.Cluster, b *machine.Broker) bool {
			// A partition that is created on the wrong directory needs another broker to move to.
			hasPeer := len(c.DataBrokerIDs()) > 1 && !Has[*Growth](c.Plan)
			return hasPeer && (!c.IsVoter(b.ID) || c.VotersHaveDirectoryIDs())
		},
	},
	plan.WrongCluster: {hasOtherPath: true, foundsCluster: true, needs: budget.NeedsDirectories},
	plan.WrongNodeID: {
		configs: []plan.Setting{{Name: "node.id", Value: "9999"}},
		refusal: "set node.id", appliesAlone: true, needs: budget.NeedsDirectories,
	},
	plan.WrongVoters: {
		configs: []plan.Setting{{Name: "controller.quorum.voters", Value: "$SELF"}}, needs: budget.NeedsDirectories,
		repairRefusal: "others, list them in controller.quorum.voters",
		// Until the node's own log has kraft.version=1, only its config has the voters' addresses.
		appliesTo: func(c *machine.Cluster, b *machine.Broker) bool {
			return c.IsVoter(b.ID) && c.VotersHaveDirectoryIDs() && b.Up && b.Process.Quorum().KRaftVersion() > 0
		},
	},
	plan.WrongRetention: {needs: budget.NeedsPeers, appliesTo: hasDiskSpace, configs: []plan.Setting{
		{Name: "log.retention.ms", Value: "168"},
		{Name: "log.retention.bytes", Value: "1"},
		{Name: "log.local.retention.ms", Value: "-2"},
		{Name: "log.local.retention.bytes", Value: "-2"},
		{Name: "log.retention.check.interval.ms", Value: "200"},
	}},
	plan.WrongClock: {
		needs: budget.NeedsPeers, appliesAlone: true, clockError: wrongClockError,
		appliesTo: func(c *machine.Cluster, b *machine.Broker) bool {
			return hasDiskSpace(c, b) && (c.IsCluster() || outlastsMistakes(c.Plan))
		},
	},
	plan.WrongClocks: { // a node without its earlier directory would trust the clock (rule S61)
		needs: budget.NeedsDirectories, clockError: wrongClockError,
		appliesTo: func(c *machine.Cluster, b *machine.Broker) bool {
			return hasRecordedRun(c, b) && outlastsMistakes(c.Plan)
		},
	},
	plan.NoRetention: {omits: keepsMoreThanDefault, appliesAlone: true, needs: budget.NeedsDirectories, appliesTo: hasRecordedRun},
	plan.NoAuthorizer: {
		omits: isAuthorizer, refusal: "security.downgrade=authorization",
		appliesAlone: true, needs: budget.NeedsDirectories, appliesTo: hasRecordedRun,
	},
	plan.WrongStoreURL: {
		configs: []plan.Setting{{Name: machine.StoreURLConfig, Value: "file:///typo"}}, appliesAlone: true,
		// The first store that a cluster writes to is its own (rule R10).
		appliesTo: func(c *machine.Cluster, b *machine.Broker) bool {
			if c.IsCluster() {
				return c.Image.LastWriter() != ""
			}
			return b.Up && b.Process.Image().LastWriter() != ""
		},
	},
}

// needsIn returns what the environment needs in a run. A single broker measures ages by its uptime
// instead of asking other replicas (rule S61).
func (e *environment) needsIn(n *Nemesis) budget.Harm {
	if e.appliesAlone && !n.IsCluster() {
		return e.needs &^ budget.NeedsPeers
	}
	return e.needs
}

// outlastsMistakes reports whether every retention that the ledger checks is longer than a run. A
// broker trusts a clock that has been ahead for a whole retention (rule S61).
func outlastsMistakes(p *plan.Plan) bool {
	all := []plan.Setting{{Name: "retention.ms", Value: cmp.Or(p.Value("log.retention.ms"), "-1")}}
	for _, c := range p.Clients {
		for _, churn := range c.Churns {
			all = append(all, churn.Settings...)
			for _, incarnation := range churn.Incarnations {
				all = append(all, incarnation.Settings...)
			}
		}
	}
	return !slices.ContainsFunc(all, func(c plan.Setting) bool {
		age := planinfo.ParseMillis(c.Value)
		return c.Name == "retention.ms" && age >= 0 && age < planinfo.Week
	})
}

// hasDiskSpace reports whether no fault fills the disk. A replica with a full disk does not wait for
// the others to agree on retention (rule S28).
func hasDiskSpace(c *machine.Cluster, b *machine.Broker) bool {
	return c.Causes.Until(excuse.DiskFull, b.Place()) < c.Now() && b.Up && !b.Process.Directory().IsFull()
}

// applyEnvironment prepares the next process of the node, with or without a mistake.
func (n *Nemesis) applyEnvironment(b *machine.Broker) {
	was, next := n.states[b].environment, n.operator.environments[b.ID]
	n.states[b].environment, b.RunningConfig, b.ClockMistake = next, b.Config, 0
	b.IncompleteConfig = nil
	if (was != nil && was.hasOtherPath) != (next != nil && next.hasOtherPath) {
		n.obligations.SwapDirectories(b.Broker)
		b.SwapDirectories()
	}
	if next == nil {
		return
	}
	n.Probe("mistake-" + n.operator.action.(*Mistake).Variant)
	configs, err := LayoutOf(n.Plan).ConfigWith(int(b.ID), next.configs)
	if err == nil && next.omits != nil && (!next.hasOtherPath || hasRegisteredRun(n.Cluster, b)) {
		b.IncompleteConfig, err = LayoutOf(n.Plan).ConfigWithout(int(b.ID), next.omits)
	}
	if err != nil {
		panic(fmt.Sprintf("the configs of a mistake are invalid: %v", err))
	}
	b.RunningConfig, b.ClockMistake = configs, next.clockError
	if next.clockError > 0 { // it may abort transactions and expire producers early, but delete nothing
		n.MaxClockShift = max(n.MaxClockShift, (next.clockError + time.Hour).Milliseconds())
	}
}
