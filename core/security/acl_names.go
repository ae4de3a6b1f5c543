package security

import (
	"strconv"
	"strings"
)

var operationNames = []string{
	OperationAny: "Any", OperationAll: "All", OperationRead: "Read", OperationWrite: "Write", OperationCreate: "Create",
	OperationDelete: "Delete", OperationAlter: "Alter", OperationDescribe: "Describe", OperationClusterAction: "ClusterAction",
	OperationDescribeConfigs: "DescribeConfigs", OperationAlterConfigs: "AlterConfigs", OperationIdempotentWrite: "IdempotentWrite",
	OperationCreateTokens: "CreateTokens", OperationDescribeTokens: "DescribeTokens", OperationTwoPhaseCommit: "TwoPhaseCommit",
}

// String returns the operation's name as kafka-acls spells it.
func (o Operation) String() string { return enumName(operationNames, int(o)) }

// IsKnown reports whether o is a valid operation.
func (o Operation) IsKnown() bool { return o >= OperationAny && o <= OperationTwoPhaseCommit }

// OperationOf returns the operation with Kafka's name, ignoring case.
func OperationOf(text string) (Operation, bool) {
	for o := OperationAll; o <= OperationTwoPhaseCommit; o++ {
		if strings.EqualFold(o.String(), text) {
			return o, true
		}
	}
	return 0, false
}

var resourceNames = []string{
	ResourceAny: "any", ResourceTopic: "topic", ResourceGroup: "group", ResourceCluster: "cluster",
	ResourceTransactionalID: "transactional id", ResourceDelegationToken: "delegation token", ResourceUser: "user",
}

// String returns the resource type's name for messages.
func (r Resource) String() string { return enumName(resourceNames, int(r)) }

// IsKnown reports whether r is a valid resource type.
func (r Resource) IsKnown() bool { return r >= ResourceAny && r <= ResourceUser }

// IsKnown reports whether p is a valid pattern type.
func (p Pattern) IsKnown() bool { return p >= PatternAny && p <= PatternPrefixed }

// IsKnown reports whether p is a valid permission type.
func (p Permission) IsKnown() bool { return p >= PermissionAny && p <= Allow }

func enumName(words []string, n int) string {
	if n > 0 && n < len(words) {
		return words[n]
	}
	return "number " + strconv.Itoa(n)
}
