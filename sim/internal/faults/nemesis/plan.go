package nemesis

import (
	"slices"

	"barnabas/sim/internal/faults/budget"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// All returns the plan's faults of the type F.
func All[F Fault](p *plan.Plan) (all []F) {
	kind := kindOf(*new(F))
	for i := range p.Faults {
		if p.Faults[i].Kind == kind {
			all = append(all, Decode(p.Faults[i]).(F))
		}
	}
	return all
}

// MayDo reports whether the encoded fault may do any of the harms.
func MayDo(f plan.Fault, harm budget.Harm) bool { return Decode(f).Effect().Harm&harm != 0 }

// LayoutOf returns the layout that the plan's faults need.
func LayoutOf(p *plan.Plan) machine.Layout {
	return machine.Layout{Plan: p, HasInternalListener: Has[*AddressChange](p)}
}

// CorruptsOnlyCopy reports whether the plan corrupts blocks of a single broker.
func CorruptsOnlyCopy(p *plan.Plan) bool {
	return p.Brokers() == 1 && (Has[*CorruptBlock](p) || Has[*CorruptCommit](p))
}

// ToleratesLostRecords reports whether the checkers of the plan's workloads can allow for the loss
// of unsynced records. The models of topics and administrators cannot, and those of groups do so only
// in compound plans. Nor is it known what a corrupt disk has synced.
func ToleratesLostRecords(p *plan.Plan) bool {
	return !CorruptsOnlyCopy(p) && !planinfo.HasCompactedTopic(p) && !slices.ContainsFunc(p.Clients, func(c plan.Client) bool {
		return len(c.TopicOwners)+len(c.Administrators) > 0 || len(c.Members)+len(c.ShareConsumers) > 0 && !p.Compound
	})
}

// StaticConfig returns the value of a config with which every process of the plan starts, or "". Only
// a name of the form planinfo.NodeConfig takes that node's own value into account.
func StaticConfig(p *plan.Plan, name string) string {
	node, name := planinfo.SplitNodeConfig(name)
	isMistaken := slices.ContainsFunc(All[*Mistake](p), func(f *Mistake) bool {
		return slices.ContainsFunc(environments[f.Variant].configs, func(c plan.Setting) bool { return c.Name == name })
	})
	if isMistaken || name == machine.ReplicationFactorConfig && Has[*Growth](p) {
		return ""
	}
	if node > 0 {
		p = planinfo.ForNode(p, node)
	}
	return p.Value(name)
}

// DisablesTiering reports whether the plan may delete the remote records of the topic.
func DisablesTiering(p *plan.Plan, topic string) bool {
	return slices.ContainsFunc(All[*TieringChange](p), func(f *TieringChange) bool {
		return f.Change == plan.TierDisable && f.Topic == topic
	})
}
