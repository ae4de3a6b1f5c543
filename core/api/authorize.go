package api

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// Action is an operation on a named resource. Requests are authorized before the resource is looked
// up, so a denied client cannot learn whether it exists.
type Action struct {
	Operation Operation
	Resource  Resource
	Name      string
}

// Operation and Resource are Kafka's ACL operation and resource type.
type (
	Operation = security.Operation
	Resource  = security.Resource
)

// The ACL operations that requests require.
const (
	OperationRead            = security.OperationRead
	OperationWrite           = security.OperationWrite
	OperationCreate          = security.OperationCreate
	OperationDelete          = security.OperationDelete
	OperationAlter           = security.OperationAlter
	OperationDescribe        = security.OperationDescribe
	OperationClusterAction   = security.OperationClusterAction
	OperationDescribeConfigs = security.OperationDescribeConfigs
	OperationAlterConfigs    = security.OperationAlterConfigs
	OperationIdempotentWrite = security.OperationIdempotentWrite
)

// The types of resources that requests name.
const (
	ResourceTopic           = security.ResourceTopic
	ResourceGroup           = security.ResourceGroup
	ResourceCluster         = security.ResourceCluster
	ResourceTransactionalID = security.ResourceTransactionalID

	// ResourceAnyTopic asks whether the operation is allowed on at least one topic. It is a type
	// and not a name, because a client can send any name.
	ResourceAnyTopic Resource = -1
)

// ClusterName is the name of the cluster resource in ACLs.
const ClusterName = security.ClusterName

// Authorizer reports whether the client of r may perform the action. It is called on every access
// to a resource, so a parked request is authorized again when it resumes.
type Authorizer func(r *wire.Request, action Action) bool

// Guard authorizes requests against one view of the metadata.
type Guard struct {
	Authorizer Authorizer // nil: everything is allowed
	// IsGranted reports whether the client is a super user, or an ACL allows the action. It guards other
	// users' credentials, which the lack of an authorizer or of ACLs, or a dry run, must not expose.
	// If it is nil, nothing is granted.
	IsGranted Authorizer
	// OnDenied is called for each denial that fails a request or a part of it.
	OnDenied func(r *wire.Request, action Action)
	// OnDryRun, if not nil, is called for each action that Authorizer denies, and the action is
	// allowed.
	OnDryRun func(r *wire.Request, action Action)
	// Image resolves topic IDs.
	Image func() *metadata.Image
}

// isAuthorized returns the Authorizer's decision. A nil request stands for this broker, which may
// do everything. A delegation token never grants ClusterAction, because its owner may be the subject
// of a node's certificate.
func (g *Guard) isAuthorized(r *wire.Request, o Operation, kind Resource, name string) bool {
	if g.Authorizer == nil || r == nil {
		return true
	}
	return (o != OperationClusterAction || !r.Client().HasToken) && g.Authorizer(r, Action{o, kind, name})
}

// isAllowed is isAuthorized, except that nothing is denied during an ACL dry run. It filters
// listings, so its denials are not audited.
func (g *Guard) isAllowed(r *wire.Request, o Operation, kind Resource, name string) bool {
	if g.isAuthorized(r, o, kind, name) {
		return true
	}
	if g.OnDryRun == nil {
		return false
	}
	g.OnDryRun(r, Action{o, kind, name})
	return true
}

// authorize reports whether the operation is allowed on a resource that the request names
// explicitly. Unlike isAllowed, it audits denials.
func (g *Guard) authorize(r *wire.Request, o Operation, kind Resource, name string) bool {
	if g.isAllowed(r, o, kind, name) {
		return true
	}
	g.OnDenied(r, Action{o, kind, name})
	return false
}

// AllowsCluster authorizes an operation on the cluster.
func (g *Guard) AllowsCluster(r *wire.Request, o Operation) bool {
	return g.authorize(r, o, ResourceCluster, ClusterName)
}

// isGranted returns the decision of IsGranted. A delegation token grants nothing, because without an
// authorizer any user can create one for a super user.
func (g *Guard) isGranted(r *wire.Request, o Operation, kind Resource, name string) bool {
	return g.IsGranted != nil && !r.Client().HasToken && g.IsGranted(r, Action{o, kind, name})
}

// AllowsCredentials authorizes a read of the metadata with the credentials of all users, which needs
// a grant of ClusterAction.
func (g *Guard) AllowsCredentials(r *wire.Request) bool {
	if g.isGranted(r, OperationClusterAction, ResourceCluster, ClusterName) {
		return true
	}
	g.OnDenied(r, Action{OperationClusterAction, ResourceCluster, ClusterName})
	return false
}

// MayReplicate reports whether the client would be granted ClusterAction, without logging a denial.
func (g *Guard) MayReplicate(r *wire.Request) bool {
	return g.OnDryRun != nil || g.isClusterAuthorized(r, OperationClusterAction)
}

func (g *Guard) isClusterAuthorized(r *wire.Request, o Operation) bool {
	return g.isAuthorized(r, o, ResourceCluster, ClusterName)
}

// check returns the injected error or the authorization error for a resource, or nil.
func (g *Guard) check(r *wire.Request, o Operation, kind Resource, name string) error {
	if err := injectedError(r, NamedResource{kind, name, -1}); err != nil {
		return err
	}
	if g.authorize(r, o, kind, name) {
		return nil
	}
	switch kind {
	case ResourceTopic:
		return protocol.ErrTopicAuthorizationFailed
	case ResourceGroup:
		return protocol.ErrGroupAuthorizationFailed
	case ResourceTransactionalID:
		return protocol.ErrTransactionalIdAuthorizationFailed
	}
	return protocol.ErrClusterAuthorizationFailed
}

// checkTopic returns the injected error or the authorization error for creating or deleting a
// topic, or nil. The same permission on the cluster covers all topics.
func (g *Guard) checkTopic(r *wire.Request, o Operation, name string) error {
	if err := injectedError(r, NamedResource{ResourceTopic, name, -1}); err != nil || g.isClusterAuthorized(r, o) {
		return err
	}
	return g.check(r, o, ResourceTopic, name)
}

// checkPartition is check for one partition, which an injected fault can target individually.
// Inter-broker access requires ClusterAction on the cluster, but a denial is still reported per
// partition.
func (g *Guard) checkPartition(r *wire.Request, o Operation, topic string, partition int32) error {
	if err := injectedError(r, NamedResource{ResourceTopic, topic, partition}); err != nil {
		return err
	}
	if o == OperationClusterAction {
		if g.AllowsCluster(r, o) {
			return nil
		}
		return protocol.ErrTopicAuthorizationFailed
	}
	return g.check(r, o, ResourceTopic, topic)
}

// checkConfigs is check for a config resource. Brokers, and other resources without ACLs of their
// own, are covered by the cluster's ACLs.
func (g *Guard) checkConfigs(r *wire.Request, o Operation, kind int8, name string) error {
	switch kind {
	case metadata.ResourceTopic:
		return g.check(r, o, ResourceTopic, name)
	case metadata.ResourceGroup:
		return g.check(r, o, ResourceGroup, name)
	}
	return g.check(r, o, ResourceCluster, ClusterName)
}

// The operations that apply to each resource type, as the bit sets of the protocol's
// authorized-operations fields.
const (
	clusterOperations = 1<<OperationCreate | 1<<OperationAlter | 1<<OperationDescribe | 1<<OperationClusterAction |
		1<<OperationDescribeConfigs | 1<<OperationAlterConfigs | 1<<OperationIdempotentWrite
	topicOperations = 1<<OperationRead | 1<<OperationWrite | 1<<OperationCreate | 1<<OperationDelete | 1<<OperationAlter |
		1<<OperationDescribe | 1<<OperationDescribeConfigs | 1<<OperationAlterConfigs
	groupOperations = 1<<OperationRead | 1<<OperationDelete | 1<<OperationDescribe |
		1<<OperationDescribeConfigs | 1<<OperationAlterConfigs
)

// authorizedOperations returns the subset of the bit set all that the client may perform on the
// resource.
func (h *Handlers) authorizedOperations(r *wire.Request, kind Resource, name string, all int32) (allowed int32) {
	if h.Authorizer == nil {
		return all
	}
	for o := OperationRead; o <= OperationIdempotentWrite; o++ {
		if all&(1<<o) != 0 && h.isAuthorized(r, o, kind, name) {
			allowed |= 1 << o
		}
	}
	return allowed
}

// authorizedClusterOperations returns the client's operations on the cluster, or none if it lacks
// Describe.
func (h *Handlers) authorizedClusterOperations(r *wire.Request) int32 {
	if !h.isClusterAuthorized(r, OperationDescribe) {
		return 0
	}
	return h.authorizedOperations(r, ResourceCluster, ClusterName, clusterOperations)
}
