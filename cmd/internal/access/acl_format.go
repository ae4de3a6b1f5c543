package access

import (
	"fmt"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/security"
)

// formatRules describes rules as one sentence. They must share a principal and a permission.
func formatRules(rules []security.ACL) string {
	principal := cli.SafeName(rules[0].Principal.Name)
	if rules[0].Principal.Name == security.Wildcard {
		principal = "everybody"
	}
	verb := " may "
	if rules[0].Permission == security.Deny {
		verb = " may not "
	}
	text, last := principal+verb, security.Operation(0)
	for i, rule := range rules {
		switch {
		case i > 0 && i == len(rules)-1:
			text += " and "
		case i > 0:
			text += ", "
		}
		if rule.Operation != last {
			text += formatOperation(rule.Operation) + " "
			last = rule.Operation
		}
		text += formatResource(&rule)
	}
	if rules[0].Host != security.Wildcard {
		text += " from " + cli.SafeName(rules[0].Host)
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
