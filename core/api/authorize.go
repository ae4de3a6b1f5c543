package api

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/wire"
)

// Action is a question: may this be done to that thing? Whoever has no right to a thing is told so before anybody looks whether it exists.
type Action struct {
	Operation Operation
	Resource  Resource
	Name      string
}

// Operation is what is done to a thing, and Resource is a kind of thing, both by Kafka's numbers.
type (
	Operation = security.Operation
	Resource  = security.Resource
)

// The operations that clients ask for.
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

// The kinds of things that requests name.
const (
	ResourceTopic           = security.ResourceTopic
	ResourceGroup           = security.ResourceGroup
	ResourceCluster         = security.ResourceCluster
	ResourceTransactionalID = security.ResourceTransactionalID

	// ResourceAnyTopic asks whether the operation is allowed on at least one topic. It is a type
	// and not a name, because a client can send any name.
	ResourceAnyTopic Resource = -1
)

// ClusterName is the name of the one cluster there is.
const ClusterName = security.ClusterName

// Authorizer answers the question for the client of a request. It is asked each time a request looks at a thing: one that waits is asked again.
type Authorizer func(r *wire.Request, action Action) bool

// Guard authorizes requests against one view of the metadata.
type Guard struct {
	Authorizer Authorizer // nil: everything is allowed
	// OnDenied is called for each denial that fails a request or a part of it.
	OnDenied func(r *wire.Request, action Action)
	// OnDryRun, if not nil, is called for what May denies, and the request is allowed.
	OnDryRun func(r *wire.Request, action Action)
	// Image resolves topic ids.
	Image func() *metadata.Image
}

// isAuthorized asks May. This broker itself (no request) may do everything.
func (g *Guard) isAuthorized(r *wire.Request, o Operation, kind Resource, name string) bool {
	return g.Authorizer == nil || r == nil || g.Authorizer(r, Action{o, kind, name})
}

// isAllowed is may, except that nothing is denied while the ACLs are on trial. It filters listings, so
// its denials are not audited.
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

// authorize is allows for a resource that the request asks for. Its denials are audited.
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

func (g *Guard) isClusterAuthorized(r *wire.Request, o Operation) bool {
	return g.isAuthorized(r, o, ResourceCluster, ClusterName)
}

// check returns the error of a thing that may not be touched, or that a fault refuses, or nil.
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

// checkTopic is check of a topic that is made or deleted: who may do that to the cluster may do it to all topics.
func (g *Guard) checkTopic(r *wire.Request, o Operation, name string) error {
	if err := injectedError(r, NamedResource{ResourceTopic, name, -1}); err != nil || g.isClusterAuthorized(r, o) {
		return err
	}
	return g.check(r, o, ResourceTopic, name)
}

// checkPartition is check of one partition: a fault may be of that alone. What brokers do as such needs a right to the cluster, and is refused
// for each partition all the same.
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

// checkConfigs is check of settings: those of brokers, and of what has no rights of its own, belong to the cluster.
func (g *Guard) checkConfigs(r *wire.Request, o Operation, kind int8, name string) error {
	switch kind {
	case metadata.ResourceTopic:
		return g.check(r, o, ResourceTopic, name)
	case metadata.ResourceGroup:
		return g.check(r, o, ResourceGroup, name)
	}
	return g.check(r, o, ResourceCluster, ClusterName)
}

// Clients are told what they may do as a set of bits, by the numbers of the operations. These are all that there are.
const (
	clusterOperations = 1<<OperationCreate | 1<<OperationAlter | 1<<OperationDescribe | 1<<OperationClusterAction |
		1<<OperationDescribeConfigs | 1<<OperationAlterConfigs | 1<<OperationIdempotentWrite
	topicOperations = 1<<OperationRead | 1<<OperationWrite | 1<<OperationCreate | 1<<OperationDelete | 1<<OperationAlter |
		1<<OperationDescribe | 1<<OperationDescribeConfigs | 1<<OperationAlterConfigs
	groupOperations = 1<<OperationRead | 1<<OperationDelete | 1<<OperationDescribe
)

// authorizedOperations returns those of all that the client may do to a thing.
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

// authorizedClusterOperations are told to who may describe the cluster.
func (h *Handlers) authorizedClusterOperations(r *wire.Request) int32 {
	if !h.isClusterAuthorized(r, OperationDescribe) {
		return 0
	}
	return h.authorizedOperations(r, ResourceCluster, ClusterName, clusterOperations)
}
