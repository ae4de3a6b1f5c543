package core

import (
	"barnabas/core/api"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// newGuard returns a guard that authorizes against the given metadata.
func (b *Broker) newGuard(image func() *metadata.Image) *api.Guard {
	return &api.Guard{
		Authorizer: b.authorizer(image), IsGranted: b.grants(image),
		OnDenied: b.auditLog.denied, OnDryRun: b.dryRunLogger(), Image: image,
	}
}

// latestImage returns the metadata that a controller decides on, which includes uncommitted
// records: a decision follows them in the log. On other nodes it is the committed metadata.
func (b *Broker) latestImage() *metadata.Image {
	if b.quorum != nil && b.quorum.IsLeader() {
		return b.controller.Image()
	}
	return &b.image
}

// authorizer returns the broker's Authorizer, or nil if everything is allowed.
func (b *Broker) authorizer(image func() *metadata.Image) api.Authorizer {
	settings := b.options.Settings
	if b.options.Authorizer != nil || !settings.HasAuthorizer() {
		return b.options.Authorizer
	}
	if settings.Bool("authorizer.trial") && b.aclDryRun == nil {
		b.aclDryRun = &aclDryRun{broker: b}
	}
	authorize := b.evaluateACLs(image, settings.Bool("allow.everyone.if.no.acl.found"))
	if mutant.On(mutant.DecisionOutlivesRules) {
		return cacheDecisions(authorize)
	}
	return authorize
}

// grants returns api.Guard.IsGranted.
func (b *Broker) grants(image func() *metadata.Image) api.Authorizer {
	if b.options.Authorizer != nil {
		return b.options.Authorizer
	}
	return b.evaluateACLs(image, false)
}

// evaluateACLs returns the decisions of the standard authorizer. If none is configured, the ACLs have
// no effect, and only super users are allowed.
func (b *Broker) evaluateACLs(image func() *metadata.Image, allowIfNoACL bool) api.Authorizer {
	a, hasAuthorizer := security.Authorizer{AllowIfNoACL: allowIfNoACL}, b.options.Settings.HasAuthorizer()
	for _, user := range b.options.Settings.SuperUsers() {
		a.SuperUsers = append(a.SuperUsers, security.PrincipalOf(user))
	}
	return func(r *wire.Request, action api.Action) bool {
		client, rules := r.Client(), &image().Auxiliary.Rules
		isLoading := b.image.End == 0 || b.repairsMetadata && b.quorum == nil
		if isLoading || !hasAuthorizer || b.isAccessHeld() {
			return a.IsSuperUser(client.Principal)
		}
		// A starting node may lack the ACLs that deny a client. Nodes need ClusterAction to elect the
		// leader from which it catches up.
		if isBehind := !b.hasCaughtUp && (b.quorum == nil || !b.quorum.IsLeader()); isBehind {
			explicit := security.Authorizer{SuperUsers: a.SuperUsers}
			return a.IsSuperUser(client.Principal) || action.Operation == api.OperationClusterAction &&
				explicit.Authorize(rules, &client, action.Operation, action.Resource, action.Name).Allowed
		}
		if action.Resource == api.ResourceAnyTopic {
			return a.AuthorizeByResourceType(rules, &client, action.Operation, api.ResourceTopic)
		}
		return a.Authorize(rules, &client, action.Operation, action.Resource, action.Name).Allowed
	}
}
