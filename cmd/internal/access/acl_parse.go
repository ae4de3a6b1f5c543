package access

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/core/security"
)

// aclFlags select the host and the resources other than topics.
type aclFlags struct {
	groups, transactionalIDs []string
	cluster                  bool
	host                     string
}

func (f *aclFlags) register(flags *pflag.FlagSet) {
	flags.StringArrayVarP(&f.groups, "group", "g", nil, "consumer `group`, or PREFIX* (repeatable)")
	flags.StringArrayVar(&f.transactionalIDs, "transactional-id", nil, "transactional `id`, or PREFIX* (repeatable)")
	flags.BoolVar(&f.cluster, "cluster", false, "the cluster resource")
	flags.StringVar(&f.host, "host", security.Wildcard, "apply only to clients at this IP `address`, or in this CIDR range")
}

// parsePrincipal accepts a user name, User:NAME, or * for all users.
func parsePrincipal(word string) security.Principal {
	if strings.HasPrefix(word, security.UserType+":") {
		return security.PrincipalOf(word)
	}
	return security.User(word)
}

// parseRules converts the arguments PRINCIPAL ACTION TOPIC... and the flags to ACLs.
func (f *aclFlags) parseRules(args []string, permission security.Permission) ([]security.ACL, error) {
	if len(args) < 2 {
		return nil, cli.Usagef("specify a principal and an action, as in: billing consume orders")
	}
	principal, action, topics := parsePrincipal(args[0]), strings.ToLower(args[1]), args[2:]
	var rules []security.ACL
	add := func(o security.Operation, kind security.Resource, names []string) error {
		if len(names) > 0 && !slices.Contains(operationsByResource[kind], o) {
			return cli.Usagef("operation %s does not apply to a %s; use one of %s", action, kind, operationNames(kind))
		}
		for _, name := range names {
			rule := security.ACL{Resource: kind, Principal: principal, Host: f.host, Operation: o, Permission: permission}
			if rule.Name, rule.Pattern = parsePattern(name); rule.Name == "" {
				return cli.Usagef("%q is not a valid %s name; use '*' for all", name, kind)
			}
			rules = append(rules, rule)
		}
		return nil
	}
	var cluster []string
	if f.cluster {
		cluster = []string{security.ClusterName}
	}
	var err error
	switch o, known := parseOperation(action); {
	case action == "consume":
		if len(f.transactionalIDs) > 0 || f.cluster {
			return nil, cli.Usagef("consume applies only to topics and groups")
		}
		err = errors.Join(add(security.OperationRead, security.ResourceTopic, topics), add(security.OperationRead, security.ResourceGroup, f.groups))
	case action == "produce":
		if len(f.groups) > 0 || f.cluster {
			return nil, cli.Usagef("produce applies only to topics and transactional IDs")
		}
		err = errors.Join(add(security.OperationWrite, security.ResourceTopic, topics),
			add(security.OperationWrite, security.ResourceTransactionalID, f.transactionalIDs))
	case known:
		err = errors.Join(add(o, security.ResourceTopic, topics), add(o, security.ResourceGroup, f.groups),
			add(o, security.ResourceTransactionalID, f.transactionalIDs), add(o, security.ResourceCluster, cluster))
	default:
		return nil, cli.Usagef("unknown action %q; use consume, produce, or one of %s", args[1], operationNames(security.ResourceAny))
	}
	if err == nil && len(rules) == 0 {
		err = cli.Usagef("specify a resource: a topic, --group, --transactional-id or --cluster")
	}
	return rules, err
}

// parsePattern treats a name that ends in * as a prefix.
func parsePattern(name string) (string, security.Pattern) {
	if beginning, found := strings.CutSuffix(name, security.Wildcard); found && beginning != "" {
		return beginning, security.PatternPrefixed
	}
	return name, security.PatternLiteral
}

// operationsByResource lists the operations that Kafka authorizes on each resource type.
var operationsByResource = map[security.Resource][]security.Operation{
	security.ResourceTopic: {
		security.OperationAll, security.OperationRead, security.OperationWrite, security.OperationCreate, security.OperationDelete,
		security.OperationAlter, security.OperationDescribe, security.OperationDescribeConfigs, security.OperationAlterConfigs,
	},
	security.ResourceGroup: {
		security.OperationAll, security.OperationRead, security.OperationDelete, security.OperationDescribe,
		security.OperationDescribeConfigs, security.OperationAlterConfigs,
	},
	security.ResourceTransactionalID: {security.OperationAll, security.OperationWrite, security.OperationDescribe, security.OperationTwoPhaseCommit},
	security.ResourceCluster: {
		security.OperationAll, security.OperationCreate, security.OperationAlter, security.OperationDescribe, security.OperationClusterAction,
		security.OperationDescribeConfigs, security.OperationAlterConfigs, security.OperationIdempotentWrite,
	},
}

// parseOperation accepts the spellings of Kafka's tools: DescribeConfigs, describe-configs and
// DESCRIBE_CONFIGS.
func parseOperation(word string) (security.Operation, bool) {
	return security.OperationOf(strings.NewReplacer("-", "", "_", "").Replace(word))
}

// operationNames lists the operations of a resource type, or of all types for ResourceAny.
func operationNames(kind security.Resource) string {
	var words []string
	for o := security.OperationAll; o <= security.OperationTwoPhaseCommit; o++ {
		for resource, all := range operationsByResource {
			if word := strings.ToLower(o.String()); (kind == security.ResourceAny || resource == kind) && slices.Contains(all, o) && !slices.Contains(words, word) {
				words = append(words, word)
			}
		}
	}
	return strings.Join(words, ", ")
}
