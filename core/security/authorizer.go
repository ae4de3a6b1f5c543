package security

import "barnabas/core/mutant"

// Decision is the result of an authorization check.
type Decision struct {
	Allowed bool
	Reason  Reason
	Rule    ACL // the deciding ACL, if Reason is ByRule
}

// Reason explains a Decision.
type Reason uint8

// The reasons for a decision.
const (
	ByRule           Reason = iota
	BySuperUser             // super users bypass ACLs
	ByNoRule                // the resource has no ACLs, so AllowIfNoACL decides
	ByNoMatchingRule        // the resource has ACLs, but none allows the operation
)

// Authorizer evaluates ACLs like Kafka's StandardAuthorizer.
type Authorizer struct {
	SuperUsers []Principal
	// AllowIfNoACL is allow.everyone.if.no.acl.found.
	AllowIfNoACL bool
}

// IsSuperUser reports whether the principal bypasses ACLs.
func (a *Authorizer) IsSuperUser(p Principal) bool {
	for _, super := range a.SuperUsers {
		if super == p {
			return true
		}
	}
	return false
}

var anyUser = Principal{UserType, Wildcard}

// Authorize decides whether a client may perform an operation on a resource. A Deny always wins,
// however general it is.
func (a *Authorizer) Authorize(rules *Rules, who *Client, o Operation, kind Resource, name string) Decision {
	if a.IsSuperUser(who.Principal) {
		return Decision{Allowed: true, Reason: BySuperUser}
	}
	v := Decision{Allowed: a.AllowIfNoACL, Reason: ByNoRule}
	rules.forEachMatchingKey(kind, name, func(on resourceKey) bool {
		if rules.countByResource[on] == 0 {
			return true
		}
		if v.Reason == ByNoRule {
			v = Decision{Reason: ByNoMatchingRule}
		}
		for _, p := range [...]Principal{who.Principal, anyUser} {
			for _, rule := range rules.byResourceAndPrincipal[principalKey{on, p}] {
				if mutant.On(mutant.DenyPassedOver) && rule.Permission == Deny {
					continue
				}
				switch {
				case !rule.appliesTo(who, o):
				case rule.Permission == Deny:
					v = Decision{Reason: ByRule, Rule: rule}
					return false
				case rule.Permission == Allow && !v.Allowed:
					v = Decision{Allowed: true, Reason: ByRule, Rule: rule}
				}
			}
		}
		return true
	})
	return v
}

// anyResourceName is the name that Kafka's authorizeByResourceType tries first.
const anyResourceName = "hardcode"

// AuthorizeByResourceType reports whether the client may perform the operation on at least one
// resource of the type: some Allow applies that no Deny fully covers.
func (a *Authorizer) AuthorizeByResourceType(rules *Rules, who *Client, o Operation, kind Resource) bool {
	if a.Authorize(rules, who, o, kind, anyResourceName).Allowed {
		return true
	}
	if rules.denies(who, o, resourceKey{kind, false, Wildcard}) {
		return false
	}
	for _, p := range [...]Principal{who.Principal, anyUser} {
		for _, rule := range rules.byPrincipal[p] {
			if rule.Resource == kind && rule.Permission == Allow && rule.appliesTo(who, o) && !rules.deniesAll(who, o, &rule) {
				return true
			}
		}
	}
	return false
}

// deniesAll reports whether Deny ACLs cover every resource that the given ACL allows.
func (r *Rules) deniesAll(who *Client, o Operation, rule *ACL) (all bool) {
	if rule.Pattern != PatternPrefixed && rule.Name == Wildcard {
		return false
	}
	r.forEachMatchingKey(rule.Resource, rule.Name, func(on resourceKey) bool {
		if on.prefixed || rule.Pattern != PatternPrefixed {
			all = r.denies(who, o, on)
		}
		return !all
	})
	return all
}

// denies reports whether an ACL with exactly this pattern denies the operation.
func (r *Rules) denies(who *Client, o Operation, on resourceKey) bool {
	for _, p := range [...]Principal{who.Principal, anyUser} {
		for _, rule := range r.byResourceAndPrincipal[principalKey{on, p}] {
			if rule.Permission == Deny && rule.appliesTo(who, o) {
				return true
			}
		}
	}
	return false
}
