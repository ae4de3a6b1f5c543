package main

import (
	"fmt"
	"strings"

	"barnabas/core/security"
)

// sentence says what rules of one principal and one permission say together.
func sentence(rules []security.ACL) string {
	who := plainWord(rules[0].Principal.Name)
	if rules[0].Principal.Name == security.Wildcard {
		who = "everybody"
	}
	may := " may "
	if rules[0].Permission == security.Deny {
		may = " may not "
	}
	text, last := who+may, security.Operation(0)
	for i, rule := range rules {
		switch {
		case i > 0 && i == len(rules)-1:
			text += " and "
		case i > 0:
			text += ", "
		}
		if rule.Operation != last {
			text += deeds(rule.Operation) + " "
			last = rule.Operation
		}
		text += thing(&rule)
	}
	if rules[0].Host != security.Wildcard {
		text += " from " + plainWord(rules[0].Host)
	}
	return text
}

func deeds(o security.Operation) string {
	switch o {
	case security.OperationAll:
		return "do everything to"
	case security.OperationDescribeConfigs:
		return "see settings of"
	case security.OperationAlterConfigs:
		return "alter settings of"
	case security.OperationClusterAction:
		return "act as a node of"
	case security.OperationIdempotentWrite:
		return "produce without repeats to"
	}
	return strings.ToLower(o.String())
}

func thing(rule *security.ACL) string {
	switch {
	case rule.Resource == security.ResourceCluster:
		return "the cluster"
	case rule.Pattern == security.PatternPrefixed:
		return fmt.Sprintf("%ss that begin with %s", rule.Resource, plainWord(rule.Name))
	case rule.Name == security.Wildcard:
		return fmt.Sprintf("all %ss", rule.Resource)
	}
	return fmt.Sprintf("%s %s", rule.Resource, plainWord(rule.Name))
}
