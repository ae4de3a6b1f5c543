package security

import "barnabas/core/mutant"

// Verdict is whether something is allowed, and why.
type Verdict struct {
	Allowed bool
	Why     Why
	Rule    ACL // that decides, if one does
}

// Why says what decided.
type Why uint8

// What decides.
const (
	ByRule     Why = iota
	BySuper        // super users may do everything
	ByNoRule       // there is no rule about the thing, for anybody: a setting says what holds then
	ByNoneOfIt     // there are rules about the thing, and none allows this
)

// Authorizer decides what clients may do, as Kafka's StandardAuthorizer does.
type Authorizer struct {
	SuperUsers []Principal
	// IsOpen allows everything to everybody where no rule is about a thing.
	IsOpen bool
}

// IsSuper says whether the principal may do everything.
func (a *Authorizer) IsSuper(p Principal) bool {
	for _, super := range a.SuperUsers {
		if super == p {
			return true
		}
	}
	return false
}

var anyUser = Principal{UserType, Wildcard}

// Decide says whether a client may do something to a thing. A rule that denies wins, however general it is.
func (a *Authorizer) Decide(rules *Rules, who *Client, o Operation, kind Resource, name string) Verdict {
	if a.IsSuper(who.Principal) {
		return Verdict{Allowed: true, Why: BySuper}
	}
	v := Verdict{Allowed: a.IsOpen, Why: ByNoRule}
	rules.forEachMatchingKey(kind, name, func(on resourceKey) bool {
		if rules.countByResource[on] == 0 {
			return true
		}
		if v.Why == ByNoRule {
			v = Verdict{Why: ByNoneOfIt}
		}
		for _, p := range [...]Principal{who.Principal, anyUser} {
			for _, rule := range rules.byResourceAndPrincipal[principalKey{on, p}] {
				if mutant.On(mutant.DenyPassedOver) && rule.Permission == Deny {
					continue
				}
				switch {
				case !rule.appliesTo(who, o):
				case rule.Permission == Deny:
					v = Verdict{Why: ByRule, Rule: rule}
					return false
				case rule.Permission == Allow && !v.Allowed:
					v = Verdict{Allowed: true, Why: ByRule, Rule: rule}
				}
			}
		}
		return true
	})
	return v
}

// anyResourceName is the name that Kafka asks for first when a client wants to do something to any thing of a kind.
const anyResourceName = "hardcode"

// DecideAny says whether there may be a thing of the kind to which the client may do it: one is allowed, and nothing denies all that the rule
// allows.
func (a *Authorizer) DecideAny(rules *Rules, who *Client, o Operation, kind Resource) bool {
	if a.Decide(rules, who, o, kind, anyResourceName).Allowed {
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
