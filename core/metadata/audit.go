package metadata

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/quota"
	"barnabas/core/security"
)

// Audit checks that the indexes of topics, ACLs and quotas match their records, and that every
// partition is consistent.
func (i *Image) Audit(a *assert.Audit) {
	if len(i.byID) != i.Topics.Len() {
		a.Failf("there are %d topics by name, but %d by ID", i.Topics.Len(), len(i.byID))
	}
	for name, t := range i.Topics.All {
		if t.Name != name || i.byID[t.ID] != t {
			a.Failf("topic %s is not indexed under its name and ID", name)
		}
		for id, p := range t.Partitions.All {
			p.audit(a, t, id)
		}
	}
	i.Auxiliary.audit(a)
}

func (p *Partition) audit(a *assert.Audit, t *Topic, id int32) {
	isReplica := func(id int32) bool { return slices.Contains(p.Replicas, id) }
	areReplicas := func(all []int32) bool {
		return !slices.ContainsFunc(all, func(id int32) bool { return !isReplica(id) })
	}
	switch {
	case p.ID != id || p.TopicID != t.ID || p.Topic != t.Name:
		a.Failf("partition %d of %s identifies itself as partition %d of %s", id, t.Name, p.ID, p.Topic)
	case !areReplicas(p.ISR) || !areReplicas(p.ELR) || !areReplicas(p.Adding) || !areReplicas(p.Removing) || p.Leader != NoLeader && !isReplica(p.Leader):
		a.Failf("%s-%d names brokers outside its replicas %d: leader %d, ISR %d, ELR %d, adding %d, removing %d",
			t.Name, id, p.Replicas, p.Leader, p.ISR, p.ELR, p.Adding, p.Removing)
	case slices.ContainsFunc(p.ELR, p.IsInISR):
		a.Failf("%s-%d: ISR %d and ELR %d overlap", t.Name, id, p.ISR, p.ELR)
	}
}

func (k *Auxiliary) audit(a *assert.Audit) {
	if k.ACLs.Len()+k.Rules.Len() > 0 {
		rules := make([]security.ACL, 0, k.ACLs.Len())
		for _, m := range k.ACLs.All {
			rules = append(rules, security.ACLOf(m))
		}
		k.Rules.Audit(a, rules)
	}
	fresh := quota.Limits{}
	for _, m := range k.Quotas.All {
		kind, isKnown := quota.KindOf(m.Key)
		entity, isClient := ClientEntity(m.Entity)
		if !isKnown || !isClient || !quota.IsAboveZero(m.Value) {
			continue
		}
		if rate := quota.RateOf(m.Value); !k.Limits.Is(kind, entity, rate) {
			a.Failf("quota %s of %s is not enforced", m.Key, QuotaName(m.Entity))
		} else {
			fresh.Set(kind, entity, rate)
		}
	}
	k.Limits.Audit(a, &fresh)
}
