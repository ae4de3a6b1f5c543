package access

import (
	"fmt"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/security"
)

// formatRule describes a rule as a sentence.
func formatRule(rule security.ACL) string {
	principal := cli.SafeName(rule.Principal.Name)
	if rule.Principal.Name == security.Wildcard {
		principal = "everybody"
	}
	verb := " may "
	if rule.Permission == security.Deny {
		verb = " may not "
	}
	text := principal + verb + formatOperation(rule.Operation) + " " + formatResource(&rule)
	if rule.Host != security.Wildcard {
		text += " from " + cli.SafeName(rule.Host)
	}
	return text
}

func formatOperation(o security.Operation) string {
	switch o {
	case security.OperationAll:
		return "do everything to"
	case security.OperationDescribeConfigs:
		return "describe the configs of"
	case security.OperationAlterConfigs:
		return "alter the configs of"
	case security.OperationClusterAction:
		return "perform cluster actions on"
	case security.OperationIdempotentWrite:
		return "produce idempotently to"
	}
	return strings.ToLower(o.String())
}

func formatResource(rule *security.ACL) string {
	switch {
	case rule.Resource == security.ResourceCluster:
		return "the cluster"
	case rule.Pattern == security.PatternPrefixed:
		return fmt.Sprintf("%ss that begin with %s", rule.Resource, cli.SafeName(rule.Name))
	case rule.Name == security.Wildcard:
		return fmt.Sprintf("all %ss", rule.Resource)
	}
	return fmt.Sprintf("%s %s", rule.Resource, cli.SafeName(rule.Name))
}
