package access

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file is the reference model of authorization. It tracks all ACLs and decides from them what
// a user may do, as Kafka's StandardAuthorizer does.

// Kafka's ACL operation codes.
const (
	opAll int8 = iota + 2
	opRead
	opWrite
	opCreate
	opDelete
	opAlter
	opDescribe
	opClusterAction
	opDescribeConfigs
	opAlterConfigs
	opIdempotentWrite
)

// Kafka's resource type codes.
const (
	resourceTopic int8 = iota + 2
	resourceGroup
	resourceCluster
	resourceTxnID
)

// Kafka's pattern type and permission type codes. In a filter, the code ANY matches every resource
// type, pattern type, operation or permission type.
const (
	filterAny       int8 = 1
	patternMatch    int8 = 2
	patternLiteral  int8 = 3
	patternPrefixed int8 = 4
	deny            int8 = 2
	allow           int8 = 3
)

const (
	clusterName = "kafka-cluster"
	superUser   = "root"
)

// operationsOf returns the operations that can appear in the authorized operations of a resource
// type.
func operationsOf(kind int8) []int8 {
	switch kind {
	case resourceTopic:
		return []int8{opRead, opWrite, opCreate, opDelete, opAlter, opDescribe, opDescribeConfigs, opAlterConfigs}
	case resourceGroup:
		return []int8{opRead, opDelete, opDescribe, opDescribeConfigs, opAlterConfigs}
	case resourceCluster:
		return []int8{opCreate, opAlter, opDescribe, opClusterAction, opDescribeConfigs, opAlterConfigs, opIdempotentWrite}
	}
	return []int8{opWrite, opDescribe}
}

// action is an operation on one resource.
type action struct {
	operation, kind int8
	name            string
	instead         int8 // a cluster operation that also authorizes the action; 0 if none
}

func onCluster(operation int8) action { return on(operation, resourceCluster, clusterName) }

func on(operation, kind int8, name string) action {
	return action{operation: operation, kind: kind, name: name}
}

func onEach(operation, kind int8, names []string) []action {
	return mapSlice(names, func(name string) action { return on(operation, kind, name) })
}

// deniedError returns the error code for a client that is not authorized for the action.
func (n action) deniedError() protocol.Error {
	switch n.kind {
	case resourceTopic:
		return protocol.ErrTopicAuthorizationFailed
	case resourceGroup:
		return protocol.ErrGroupAuthorizationFailed
	case resourceTxnID:
		return protocol.ErrTransactionalIdAuthorizationFailed
	}
	return protocol.ErrClusterAuthorizationFailed
}

type acl = protocol.AclCreation

// aclFor returns the ACL that allows or denies one action to one user.
func aclFor(user string, permission int8, n action) acl {
	return acl{
		ResourceType: n.kind, ResourceName: n.name, ResourcePatternType: patternLiteral, Principal: "User:" + user, Host: "*",
		Operation: n.operation, PermissionType: permission,
	}
}

// aclModel tracks the ACLs of the cluster.
type aclModel struct {
	r    *scenario.Run
	acls []acl
	// faulted names the resource for which an error is injected into the next request. It may be nil.
	faulted *action
}

// matchesName reports whether the ACL's resource pattern matches name.
func matchesName(a acl, name string) bool {
	if a.ResourcePatternType == patternPrefixed {
		return strings.HasPrefix(name, a.ResourceName)
	}
	return a.ResourceName == name || a.ResourceName == "*"
}

// appliesTo reports whether the ACL covers the user and the operation. Only ALLOW ACLs imply other
// operations.
func (m *aclModel) appliesTo(a acl, user string, operation int8) bool {
	implied := operation == opDescribe && slices.Contains([]int8{opRead, opWrite, opDelete, opAlter}, a.Operation) ||
		operation == opDescribeConfigs && a.Operation == opAlterConfigs
	return (a.Principal == "User:"+user || a.Principal == "User:*") && (a.Host == "*" || a.Host == m.r.ClientHost()) &&
		(a.Operation == operation || a.Operation == opAll || implied && a.PermissionType == allow)
}

// isAuthorized reports whether the ACLs allow the user to perform the action.
func (m *aclModel) isAuthorized(user string, n action) bool {
	if user == superUser || n.instead != 0 && m.isAuthorized(user, onCluster(n.instead)) {
		return true
	}
	named, allowed := false, false
	for _, a := range m.acls {
		if a.ResourceType != n.kind || !matchesName(a, n.name) {
			continue
		}
		if named = true; m.appliesTo(a, user, n.operation) {
			if a.PermissionType == deny {
				return false
			}
			allowed = true
		}
	}
	return allowed || !named && m.r.Setting("allow.everyone.if.no.acl.found") == "true"
}

// isServed reports whether the broker serves a request that requires the action. With
// authorizer.trial it serves all requests.
func (m *aclModel) isServed(user string, n action) bool {
	if m.faulted != nil && m.faulted.kind == n.kind && m.faulted.name == n.name {
		return false
	}
	return m.r.Setting("authorizer.trial") == "true" || m.isAuthorized(user, n)
}

// canWriteAnyTopic reports whether some topic could exist that the user may write to. It relies on
// no ACL's resource name containing a tilde.
func (m *aclModel) canWriteAnyTopic(user string) bool {
	names := []string{"~"}
	for _, a := range m.acls {
		names = append(names, strings.ReplaceAll(a.ResourceName, "*", "~"), a.ResourceName+"~")
	}
	return slices.ContainsFunc(names, func(name string) bool { return m.isAuthorized(user, on(opWrite, resourceTopic, name)) })
}

// authorizedOperations returns the user's authorized operations on a resource as a bit field.
func (m *aclModel) authorizedOperations(user string, kind int8, name string) (bits int32) {
	for _, operation := range operationsOf(kind) {
		if m.isAuthorized(user, on(operation, kind, name)) {
			bits |= 1 << operation
		}
	}
	return bits
}

// create sends CreateAcls. Invalid ACLs must be rejected, and the others must take effect.
func (m *aclModel) create(all ...acl) {
	before := len(m.acls)
	wanted := mapSlice(all, func(a acl) protocol.Error {
		if !isValid(a) {
			return protocol.ErrInvalidRequest
		}
		if !slices.Contains(m.acls, a) {
			m.acls = append(m.acls, a)
		}
		return protocol.ErrNone
	})
	response := changeOnAllBrokers[*protocol.CreateAclsResponse](m.r, &protocol.CreateAclsRequest{Creations: all}, len(m.acls) > before)
	scenario.Same(m.r, "CreateAcls results", mapSlice(response.Results, func(row protocol.AclCreationResult) protocol.Error { return row.ErrorCode }), wanted)
}

// The highest resource type and operation codes that Kafka defines.
const (
	maxResourceType = 7
	maxOperation    = 15
)

func isValid(a acl) bool {
	return a.ResourceType > filterAny && a.ResourceType <= maxResourceType && a.Operation > filterAny && a.Operation <= maxOperation &&
		(a.ResourcePatternType == patternLiteral || a.ResourcePatternType == patternPrefixed) && (a.PermissionType == deny || a.PermissionType == allow) &&
		a.ResourceName != "" && (a.ResourceType != resourceCluster || a.ResourceName == clusterName) && strings.Contains(a.Principal, ":")
}

type aclFilter = protocol.DeleteAclsFilter

// filterFor returns the filter that matches exactly this ACL.
func filterFor(a acl) aclFilter {
	return aclFilter{
		ResourceTypeFilter: a.ResourceType, ResourceNameFilter: protocol.String(a.ResourceName), PatternTypeFilter: a.ResourcePatternType,
		PrincipalFilter: protocol.String(a.Principal), HostFilter: protocol.String(a.Host), Operation: a.Operation, PermissionType: a.PermissionType,
	}
}

// find returns the ACLs that match a filter, or the error code if the filter is invalid.
func (m *aclModel) find(f aclFilter) (found []acl, code protocol.Error) {
	if min(f.ResourceTypeFilter, f.PatternTypeFilter, f.Operation, f.PermissionType) < filterAny {
		return nil, protocol.ErrInvalidRequest
	}
	number := func(wanted, has int8) bool { return wanted == filterAny || wanted == has }
	text := func(wanted protocol.NullString, has string) bool { return !wanted.Valid || wanted.Value == has }
	for _, a := range m.acls {
		isNamed := number(f.PatternTypeFilter, a.ResourcePatternType) && text(f.ResourceNameFilter, a.ResourceName)
		if f.PatternTypeFilter == patternMatch {
			isNamed = !f.ResourceNameFilter.Valid || matchesName(a, f.ResourceNameFilter.Value)
		}
		if isNamed && number(f.ResourceTypeFilter, a.ResourceType) && number(f.Operation, a.Operation) &&
			number(f.PermissionType, a.PermissionType) && text(f.PrincipalFilter, a.Principal) && text(f.HostFilter, a.Host) {
			found = append(found, a)
		}
	}
	return found, protocol.ErrNone
}

// delete sends DeleteAcls. Each filter's result must list all of its matches, including those that
// another filter also matches.
func (m *aclModel) delete(filters ...aclFilter) {
	var gone []acl
	for _, f := range filters {
		found, _ := m.find(f)
		gone = append(gone, found...)
	}
	response := changeOnAllBrokers[*protocol.DeleteAclsResponse](m.r, &protocol.DeleteAclsRequest{Filters: filters}, len(gone) > 0)
	scenario.Same(m.r, "number of DeleteAcls results", len(response.FilterResults), len(filters))
	for i, row := range response.FilterResults {
		m.checkMatches(filters[i], row.ErrorCode, mapSlice(row.MatchingAcls, func(a protocol.DeleteAclsMatchingAcl) acl {
			return acl{
				ResourceType: a.ResourceType, ResourceName: a.ResourceName, ResourcePatternType: a.PatternType,
				Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
			}
		}))
	}
	m.acls = slices.DeleteFunc(m.acls, func(a acl) bool { return slices.Contains(gone, a) })
}

// describe sends DescribeAcls to a broker and compares the result with the model.
func (m *aclModel) describe(broker int32, f aclFilter) {
	request := protocol.DescribeAclsRequest(f)
	response := scenario.Call[*protocol.DescribeAclsResponse](m.r.To(broker), &request, m.r.Version(&request, 0, scenario.Latest))
	var found []acl
	for _, of := range response.Resources {
		for _, a := range of.Acls {
			found = append(found, acl{
				ResourceType: of.ResourceType, ResourceName: of.ResourceName, ResourcePatternType: of.PatternType,
				Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
			})
		}
	}
	m.checkMatches(f, response.ErrorCode, found)
}

func (m *aclModel) checkMatches(f aclFilter, code protocol.Error, found []acl) {
	wanted, wantedCode := m.find(f)
	scenario.Same(m.r, "error code for an ACL filter", code, wantedCode)
	sameSet(m.r, "ACLs matching the filter", found, wanted)
}
