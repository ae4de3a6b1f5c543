package security

import "barnabas/core/assert"

// Audit checks the index against the full list of ACLs.
func (r *Rules) Audit(a *assert.Audit, all []ACL) {
	fresh := Rules{}
	for _, rule := range all {
		fresh.Add(rule)
	}
	if r.count != fresh.count || len(r.countByResource) != len(fresh.countByResource) || len(r.byResourceAndPrincipal) != len(fresh.byResourceAndPrincipal) || len(r.byPrincipal) != len(fresh.byPrincipal) {
		a.Failf("there are %d ACLs for %d resources and %d principals, but the index has %d for %d resources and %d principals",
			fresh.count, len(fresh.countByResource), len(fresh.byPrincipal), r.count, len(r.countByResource), len(r.byPrincipal))
	}
	for _, rule := range all {
		on := rule.resourceKey()
		if r.countByResource[on] != fresh.countByResource[on] || !r.Has(rule) || len(r.byPrincipal[rule.Principal]) != len(fresh.byPrincipal[rule.Principal]) {
			a.Failf("the ACL %+v is missing from an index", rule)
		}
		if lengths := r.prefixLengths[rule.Resource]; on.prefixed && (lengths == nil || lengths.At(len(rule.Name)) != fresh.prefixLengths[rule.Resource].At(len(rule.Name))) {
			a.Failf("the prefixed ACL %+v is missing from the prefix length index", rule)
		}
	}
}
