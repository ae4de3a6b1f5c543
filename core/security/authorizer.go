package security

import "barnabas/core/mutant"

// Decision is whether something is allowed, and why.
type Decision struct {
	Allowed bool
	Reason  Reason
	Rule    ACL // that decides, if one does
}

// Reason says what decided.
type Reason uint8

// What decides.
const (
	ByRule           Reason = iota
	BySuperUser             // super users may do everything
	ByNoRule                // there is no rule about the thing, for anybody: a setting says what holds then
	ByNoMatchingRule        // there are rules about the thing, and none allows this
)

// Authorizer decides what clients may do, as Kafka's StandardAuthorizer does.
type Authorizer struct {
	SuperUsers []Principal
	// AllowIfNoACL allows everything to everybody where no rule is about a thing.
	AllowIfNoACL bool
}

// IsSuperUser says whether the principal may do everything.
func (a *Authorizer) IsSuperUser(p Principal) bool {
	for _, super := range a.SuperUsers {
		if super == p {
			return true
		}
	}
	return false
}

var anyUser = Principal{UserType, Wildcard}

// Authorize says whether a client may do something to a thing. A rule that denies wins, however general it is.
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

// anyResourceName is the name that Kafka asks for first when a client wants to do something to any thing of a kind.
const anyResourceName = "hardcode"

// AuthorizeByResourceType says whether there may be a thing of the kind to which the client may do it: one is allowed, and nothing denies all that the rule
// allows.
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

// deniesAll says whether nothing is left of what a rule allows.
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

// denies says whether a rule about exactly this denies it.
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
