package security

import (
	"fmt"
	"net/netip"
)

// Operation is what is done to a thing, by Kafka's number.
type Operation int8

// The operations. Any stands in filters alone, and All in rules.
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

// Resource is a kind of thing, by Kafka's number.
type Resource int8

// The kinds of things.
const (
	ResourceAny Resource = iota + 1
	ResourceTopic
	ResourceGroup
	ResourceCluster
	ResourceTransactionalID
	ResourceDelegationToken
	ResourceUser
)

// Pattern says how the name in a rule stands for names of things, by Kafka's number.
type Pattern int8

// The patterns. A literal * stands for all names. Any and Match stand in filters alone: Match finds each rule that counts for the name.
const (
	PatternAny Pattern = iota + 1
	PatternMatch
	PatternLiteral
	PatternPrefixed
)

// Permission is whether a rule allows or denies, by Kafka's number.
type Permission int8

// The permissions. Any stands in filters alone.
const (
	PermissionAny Permission = iota + 1
	Deny
	Allow
)

// ClusterName is the name of the one cluster there is, and Wildcard stands for every name, host or user.
const (
	ClusterName = "kafka-cluster"
	Wildcard    = "*"
)

// ACL is one rule: a principal at a host may, or may not, do something to what the pattern names.
type ACL struct {
	Resource   Resource
	Pattern    Pattern
	Name       string
	Principal  Principal
	Host       string
	Operation  Operation
	Permission Permission
}

// Client is who asks, and from which address.
type Client struct {
	Principal Principal
	Host      string
}

// appliesTo says whether the rule is about a client that does this. Who may read, write, delete or alter something may also describe it, and who
// may alter settings may see them. A rule that denies implies nothing more.
func (a *ACL) appliesTo(who *Client, o Operation) bool {
	if !hostMatches(a.Host, who.Host) {
		return false
	}
	if a.Operation == o || a.Operation == OperationAll {
		return true
	}
	return a.Permission == Allow && implies(a.Operation, o)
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

// hostMatches says whether a rule for one host is about an address. An address of version 6 can be written in several ways, and one of version 4
// also as one of version 6.
func hostMatches(rule, host string) bool {
	if rule == Wildcard || rule == host {
		return true
	}
	a, err := netip.ParseAddr(rule)
	if err != nil {
		return false
	}
	b, err := netip.ParseAddr(host)
	return err == nil && a.Unmap().WithZone("") == b.Unmap().WithZone("")
}

// String says what the rule says. Names are the texts of clients, and are quoted.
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

// DescribeResource says what the rule is about.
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
