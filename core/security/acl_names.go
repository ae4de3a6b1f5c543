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

// String returns Kafka's word, as kafka-acls writes it.
func (o Operation) String() string { return enumName(operationNames, int(o)) }

// IsKnown says whether there is such an operation.
func (o Operation) IsKnown() bool { return o >= OperationAny && o <= OperationTwoPhaseCommit }

// OperationOf returns the operation that Kafka calls so, in any case.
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

// String returns a word for people.
func (r Resource) String() string { return enumName(resourceNames, int(r)) }

// IsKnown says whether there is such a kind.
func (r Resource) IsKnown() bool { return r >= ResourceAny && r <= ResourceUser }

// IsKnown says whether there is such a pattern.
func (p Pattern) IsKnown() bool { return p >= PatternAny && p <= PatternPrefixed }

// IsKnown says whether there is such a permission.
func (p Permission) IsKnown() bool { return p >= PermissionAny && p <= Allow }

func enumName(words []string, n int) string {
	if n > 0 && n < len(words) {
		return words[n]
	}
	return "number " + strconv.Itoa(n)
}
