package security

import (
	"fmt"
	"net/netip"
	"strings"
)

// Operation is an ACL operation, with Kafka's numbering.
type Operation int8

// The operations. Any is valid only in filters, and All is a wildcard in ACLs.
const (
	OperationAny Operation = iota + 1
	OperationAll
	OperationRead
	OperationWrite
	OperationCreate
	OperationDelete
	OperationAlter
	OperationDescribe
	OperationClusterAction
	OperationDescribeConfigs
	OperationAlterConfigs
	OperationIdempotentWrite
	OperationCreateTokens
	OperationDescribeTokens
	OperationTwoPhaseCommit
)

// Resource is a resource type, with Kafka's numbering.
type Resource int8

// The resource types.
const (
	ResourceAny Resource = iota + 1
	ResourceTopic
	ResourceGroup
	ResourceCluster
	ResourceTransactionalID
	ResourceDelegationToken
	ResourceUser
)

// Pattern is a resource pattern type, with Kafka's numbering.
type Pattern int8

// The pattern types. The literal * matches all names. Any and Match are valid only in filters;
// Match selects every ACL that applies to the name.
const (
	PatternAny Pattern = iota + 1
	PatternMatch
	PatternLiteral
	PatternPrefixed
)

// Permission is an ACL permission type, with Kafka's numbering.
type Permission int8

// The permission types. Any is valid only in filters.
const (
	PermissionAny Permission = iota + 1
	Deny
	Allow
)

// ClusterName is the name of the cluster resource. Wildcard matches every name, host or user.
const (
	ClusterName = "kafka-cluster"
	Wildcard    = "*"
)

// ACL allows or denies an operation on a resource pattern to a principal from a host.
type ACL struct {
	Resource   Resource
	Pattern    Pattern
	Name       string
	Principal  Principal
	Host       string
	Operation  Operation
	Permission Permission
}

// Client is the principal and source address of a request.
type Client struct {
	Principal Principal
	Host      string
	HasToken  bool // the client authenticated with a delegation token
}

// appliesTo reports whether the ACL matches the client's host and the operation. Allowing Read,
// Write, Delete or Alter implies Describe, and allowing AlterConfigs implies DescribeConfigs. A
// Deny implies nothing.
func (a *ACL) appliesTo(who *Client, o Operation) bool {
	if !hostMatches(a.Host, who.Host) && !a.deniesUnknownRange() {
		return false
	}
	if a.Operation == o || a.Operation == OperationAll {
		return true
	}
	return a.Permission == Allow && implies(a.Operation, o)
}

// deniesUnknownRange reports whether the ACL is a Deny for a CIDR range that cannot be parsed. It
// applies to every host, because Kafka accepts and enforces more notations, such as 010.0.0.0/8.
func (a *ACL) deniesUnknownRange() bool {
	return a.Permission == Deny && strings.Contains(a.Host, "/") && !IsAddressRange(a.Host)
}

func implies(allowed, o Operation) bool {
	switch allowed {
	case OperationRead, OperationWrite, OperationDelete, OperationAlter:
		return o == OperationDescribe
	case OperationAlterConfigs:
		return o == OperationDescribeConfigs
	}
	return false
}

// hostMatches reports whether an ACL's host, an address or a CIDR range, matches an address. It
// compares parsed addresses, because IPv6 has several notations and IPv4 addresses can be
// IPv4-mapped.
func hostMatches(rule, host string) bool {
	if rule == Wildcard || rule == host {
		return true
	}
	b, err := netip.ParseAddr(host)
	if err != nil {
		return false
	}
	b = b.Unmap().WithZone("")
	if a, err := netip.ParseAddr(rule); err == nil {
		return a.Unmap().WithZone("") == b
	}
	network, err := netip.ParsePrefix(rule)
	return err == nil && (network.Contains(b) || network.Addr().Is4In6() && network.Contains(netip.AddrFrom16(b.As16())))
}

// IsAddressRange reports whether an ACL's host is a valid CIDR range.
func IsAddressRange(host string) bool {
	_, err := netip.ParsePrefix(host)
	return err == nil
}

// String describes the ACL. Names come from clients, so they are quoted.
func (a ACL) String() string {
	may := "may"
	if a.Permission == Deny {
		may = "may not"
	}
	text := fmt.Sprintf("%q %s %s %s", a.Principal.String(), may, a.Operation, a.DescribeResource())
	if a.Host != Wildcard {
		text += fmt.Sprintf(" from %q", a.Host)
	}
	return text
}

// DescribeResource describes the ACL's resource pattern.
func (a ACL) DescribeResource() string {
	switch {
	case a.Resource == ResourceCluster:
		return "the cluster"
	case a.Pattern == PatternPrefixed:
		return fmt.Sprintf("%ss that begin with %q", a.Resource, a.Name)
	case a.Name == Wildcard:
		return fmt.Sprintf("all %ss", a.Resource)
	}
	return fmt.Sprintf("%s %q", a.Resource, a.Name)
}
