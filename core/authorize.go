package core

import (
	"strings"

	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// newGuard returns a guard that authorizes against the given metadata.
func (b *Broker) newGuard(image func() *metadata.Image) *api.Guard {
	return &api.Guard{May: b.authorizer(image), OnDenied: b.auditLog.denied, OnTrial: b.dryRunLogger(), Image: image}
}

// latestImage returns the metadata that a controller decides on, which includes uncommitted records:
// a decision follows them in the log. On other nodes it is the committed metadata.
func (b *Broker) latestImage() *metadata.Image {
	if b.quorum != nil && b.quorum.Leads() {
		return b.controller.Image()
	}
	return &b.image
}

// authorizer returns what says who may do what, or nil where everybody may do everything.
func (b *Broker) authorizer(image func() *metadata.Image) api.May {
	settings := b.options.Settings
	if b.options.May != nil || !settings.HasAuthorizer() {
		return b.options.May
	}
	a := security.Authorizer{IsOpen: settings.Bool("allow.everyone.if.no.acl.found")}
	for _, user := range settings.SuperUsers() {
		a.SuperUsers = append(a.SuperUsers, security.PrincipalOf(user))
	}
	if settings.Bool("authorizer.trial") && b.aclDryRun == nil {
		b.aclDryRun = &aclDryRun{broker: b}
	}
	may := func(r *wire.Request, right api.Right) bool {
		who, rules := r.Client(), &image().Kept.Rules
		if b.image.End == 0 { // nobody knows the ACLs yet
			return a.IsSuper(who.Principal)
		}
		if right.Resource == api.ResourceAnyTopic {
			return a.DecideAny(rules, &who, right.Operation, api.ResourceTopic)
		}
		return a.Decide(rules, &who, right.Operation, right.Resource, right.Name).Allowed
	}
	if mutant.On(mutant.DecisionOutlivesRules) {
		return cacheDecisions(may)
	}
	return may
}

// cacheDecisions is a mutant: it decides once.
func cacheDecisions(may api.May) api.May {
	type question struct {
		who   security.Client
		right api.Right
	}
	decided := make(map[question]bool)
	return func(r *wire.Request, right api.Right) bool {
		q := question{r.Client(), right}
		q.right.Name = strings.Clone(right.Name)
		allowed, known := decided[q]
		if !known {
			allowed = may(r, right)
			decided[q] = allowed
		}
		return allowed
	}
}
