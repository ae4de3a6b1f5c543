package access

import (
	"slices"
	"strings"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model in this file knows the list of all ACLs. It decides from that list what a user may do, as Kafka's StandardAuthorizer does.

// Kafka's numbers of the operations.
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

// Kafka's numbers of the resource types.
const (
	ofTopic int8 = iota + 2
	ofGroup
	ofCluster
	ofTransaction
)

// Kafka's numbers of patterns and permissions. In a filter, anything stands for each resource type, pattern, operation or permission.
const (
	anything int8 = 1
	matching int8 = 2
	literal  int8 = 3
	prefixed int8 = 4
	deny     int8 = 2
	allow    int8 = 3
)

const (
	clusterName = "kafka-cluster"
	superUser   = "root"
)

// operationsOf returns the operations that clients are told of for a resource type.
func operationsOf(kind int8) []int8 {
	switch kind {
	case ofTopic:
		return []int8{opRead, opWrite, opCreate, opDelete, opAlter, opDescribe, opDescribeConfigs, opAlterConfigs}
	case ofGroup:
		return []int8{opRead, opDelete, opDescribe}
	case ofCluster:
		return []int8{opCreate, opAlter, opDescribe, opClusterAction, opDescribeConfigs, opAlterConfigs, opIdempotentWrite}
	}
	return []int8{opWrite, opDescribe}
}

// right is an operation on one resource.
type right struct {
	operation, kind int8
	name            string
	instead         int8 // an operation on the cluster that is as good; 0: none
}

func onCluster(operation int8) right { return on(operation, ofCluster, clusterName) }

func on(operation, kind int8, name string) right {
	return right{operation: operation, kind: kind, name: name}
}

func onEach(operation, kind int8, names []string) []right {
	return each(names, func(name string) right { return on(operation, kind, name) })
}

// refusal returns the code for a client that lacks the right.
func (n right) refusal() protocol.Error {
	switch n.kind {
	case ofTopic:
		return protocol.ErrTopicAuthorizationFailed
	case ofGroup:
		return protocol.ErrGroupAuthorizationFailed
	case ofTransaction:
		return protocol.ErrTransactionalIdAuthorizationFailed
	}
	return protocol.ErrClusterAuthorizationFailed
}

// rule is an ACL.
type rule = protocol.AclCreation

// ruleFor returns the ACL that allows or denies one right to one user.
func ruleFor(user string, permission int8, n right) rule {
	return rule{
		ResourceType: n.kind, ResourceName: n.name, ResourcePatternType: literal, Principal: "User:" + user, Host: "*",
		Operation: n.operation, PermissionType: permission,
	}
}

// rules are the ACLs of the cluster.
type rules struct {
	r   *scenario.Run
	all []rule
}

// covers says whether the pattern of an ACL stands for the name.
func covers(a rule, name string) bool {
	if a.ResourcePatternType == prefixed {
		return strings.HasPrefix(name, a.ResourceName)
	}
	return a.ResourceName == name || a.ResourceName == "*"
}

// isFor says whether an ACL is about this user's operation. Only an ACL that allows implies other operations.
func (m *rules) isFor(a rule, user string, operation int8) bool {
	implied := operation == opDescribe && slices.Contains([]int8{opRead, opWrite, opDelete, opAlter}, a.Operation) ||
		operation == opDescribeConfigs && a.Operation == opAlterConfigs
	return (a.Principal == "User:"+user || a.Principal == "User:*") && (a.Host == "*" || a.Host == m.r.ClientHost()) &&
		(a.Operation == operation || a.Operation == opAll || implied && a.PermissionType == allow)
}

// may says whether the ACLs give a user the right.
func (m *rules) may(user string, n right) bool {
	if user == superUser || n.instead != 0 && m.may(user, onCluster(n.instead)) {
		return true
	}
	named, allowed := false, false
	for _, a := range m.all {
		if a.ResourceType != n.kind || !covers(a, n.name) {
			continue
		}
		if named = true; m.isFor(a, user, n.operation) {
			if a.PermissionType == deny {
				return false
			}
			allowed = true
		}
	}
	return allowed || !named && m.r.Setting("allow.everyone.if.no.acl.found") == "true"
}

// serves says whether the broker serves a request that needs the right. While ACLs are on trial, it serves all.
func (m *rules) serves(user string, n right) bool {
	return m.r.Setting("authorizer.trial") == "true" || m.may(user, n)
}

// mayWriteAny says whether there could be a topic that the user may write to. No name in an ACL has a tilde.
func (m *rules) mayWriteAny(user string) bool {
	names := []string{"~"}
	for _, a := range m.all {
		names = append(names, strings.ReplaceAll(a.ResourceName, "*", "~"), a.ResourceName+"~")
	}
	return slices.ContainsFunc(names, func(name string) bool { return m.may(user, on(opWrite, ofTopic, name)) })
}

// operations returns the authorized operations of a resource, as bits.
func (m *rules) operations(user string, kind int8, name string) (bits int32) {
	for _, operation := range operationsOf(kind) {
		if m.may(user, on(operation, kind, name)) {
			bits |= 1 << operation
		}
	}
	return bits
}

// create makes ACLs. The wrong ones among them are refused, and the others count.
func (m *rules) create(all ...rule) {
	before := len(m.all)
	wanted := each(all, func(a rule) protocol.Error {
		if !isValid(a) {
			return protocol.ErrInvalidRequest
		}
		if !slices.Contains(m.all, a) {
			m.all = append(m.all, a)
		}
		return protocol.ErrNone
	})
	answer := changeAll[*protocol.CreateAclsResponse](m.r, &protocol.CreateAclsRequest{Creations: all}, len(m.all) > before)
	scenario.Same(m.r, "the results of CreateAcls", each(answer.Results, func(row protocol.AclCreationResult) protocol.Error { return row.ErrorCode }), wanted)
}

// Kafka's greatest numbers of a resource type and of an operation.
const (
	kindMax      = 7
	operationMax = 15
)

func isValid(a rule) bool {
	return a.ResourceType > anything && a.ResourceType <= kindMax && a.Operation > anything && a.Operation <= operationMax &&
		(a.ResourcePatternType == literal || a.ResourcePatternType == prefixed) && (a.PermissionType == deny || a.PermissionType == allow) &&
		a.ResourceName != "" && (a.ResourceType != ofCluster || a.ResourceName == clusterName) && strings.Contains(a.Principal, ":")
}

// filter finds ACLs.
type filter = protocol.DeleteAclsFilter

// filterFor returns the filter that finds exactly this ACL.
func filterFor(a rule) filter {
	return filter{
		ResourceTypeFilter: a.ResourceType, ResourceNameFilter: protocol.String(a.ResourceName), PatternTypeFilter: a.ResourcePatternType,
		PrincipalFilter: protocol.String(a.Principal), HostFilter: protocol.String(a.Host), Operation: a.Operation, PermissionType: a.PermissionType,
	}
}

// find returns the ACLs that a filter finds, or why it is refused.
func (m *rules) find(f filter) (found []rule, code protocol.Error) {
	if min(f.ResourceTypeFilter, f.PatternTypeFilter, f.Operation, f.PermissionType) < anything {
		return nil, protocol.ErrInvalidRequest
	}
	number := func(wanted, has int8) bool { return wanted == anything || wanted == has }
	text := func(wanted protocol.NullString, has string) bool { return !wanted.Valid || wanted.Value == has }
	for _, a := range m.all {
		isNamed := number(f.PatternTypeFilter, a.ResourcePatternType) && text(f.ResourceNameFilter, a.ResourceName)
		if f.PatternTypeFilter == matching {
			isNamed = !f.ResourceNameFilter.Valid || covers(a, f.ResourceNameFilter.Value)
		}
		if isNamed && number(f.ResourceTypeFilter, a.ResourceType) && number(f.Operation, a.Operation) &&
			number(f.PermissionType, a.PermissionType) && text(f.PrincipalFilter, a.Principal) && text(f.HostFilter, a.Host) {
			found = append(found, a)
		}
	}
	return found, protocol.ErrNone
}

// delete deletes the ACLs that the filters find. Each filter is told all that it finds, also what another one finds too.
func (m *rules) delete(filters ...filter) {
	var gone []rule
	for _, f := range filters {
		found, _ := m.find(f)
		gone = append(gone, found...)
	}
	answer := changeAll[*protocol.DeleteAclsResponse](m.r, &protocol.DeleteAclsRequest{Filters: filters}, len(gone) > 0)
	scenario.Same(m.r, "the number of results of DeleteAcls", len(answer.FilterResults), len(filters))
	for i, row := range answer.FilterResults {
		m.judgeFound(filters[i], row.ErrorCode, each(row.MatchingAcls, func(a protocol.DeleteAclsMatchingAcl) rule {
			return rule{
				ResourceType: a.ResourceType, ResourceName: a.ResourceName, ResourcePatternType: a.PatternType,
				Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
			}
		}))
	}
	m.all = slices.DeleteFunc(m.all, func(a rule) bool { return slices.Contains(gone, a) })
}

// describe asks a broker for the ACLs that a filter finds.
func (m *rules) describe(broker int32, f filter) {
	request := protocol.DescribeAclsRequest(f)
	answer := scenario.Ask[*protocol.DescribeAclsResponse](m.r.To(broker), &request, m.r.Version(&request, 0, scenario.Latest))
	var found []rule
	for _, of := range answer.Resources {
		for _, a := range of.Acls {
			found = append(found, rule{
				ResourceType: of.ResourceType, ResourceName: of.ResourceName, ResourcePatternType: of.PatternType,
				Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.PermissionType,
			})
		}
	}
	m.judgeFound(f, answer.ErrorCode, found)
}

func (m *rules) judgeFound(f filter, code protocol.Error, found []rule) {
	wanted, wantedCode := m.find(f)
	scenario.Same(m.r, "the code for a filter of ACLs", code, wantedCode)
	sameSet(m.r, "the ACLs that a filter finds", found, wanted)
}
