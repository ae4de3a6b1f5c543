package access

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

const aclExplainHelp = aclSyntaxHelp + `
Shows whether the principal is authorized, and which ACL or config decides it. If no ACL allows the
action, it prints the command that would.

  barnabas acl explain billing write orders

Exit codes: 0 allowed, 1 denied or the request failed, 2 usage error.
`

func prepareACLExplain(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas acl explain"
	var f client.ClusterFlags
	var resources aclFlags
	f.Register(p, flags)
	resources.register(flags)
	return func() int {
		queries, err := resources.parseRules(flags.Args(), security.Allow)
		for _, q := range queries {
			if q.Pattern == security.PatternPrefixed || q.Name == security.Wildcard || q.Operation == security.OperationAll {
				err = errors.Join(err, cli.Usagef("explain needs exact resource names and a single operation, not wildcards or prefixes"))
				break
			}
		}
		return f.WithSession(path, err, func(s *client.Session) int {
			all, err := describeACLs(s, matchAllACLs())
			if err != nil {
				return p.Fail(path, err)
			}
			a, err := describeAuthorizer(s)
			if err != nil {
				return p.Fail(path, err)
			}
			var rules security.Rules
			for _, rule := range all {
				rules.Add(rule)
			}
			code := cli.ExitOK
			for _, q := range queries {
				v := a.Authorize(&rules, &security.Client{Principal: q.Principal, Host: q.Host}, q.Operation, q.Resource, q.Name)
				if !v.Allowed {
					code = cli.ExitFailure
				}
				text := formatDecision(&q, &v)
				if f.JSON() {
					text = cli.JSONLines(newDecisionView(&q, &v))
				}
				if printCode := p.Print(text); printCode != cli.ExitOK {
					return printCode
				}
			}
			return code
		})
	}
}

// decisionView is the JSON form of a decision.
type decisionView struct {
	Principal string   `json:"principal"`
	Operation string   `json:"operation"`
	Resource  string   `json:"resource"`
	Name      string   `json:"name"`
	IsAllowed bool     `json:"allowed"`
	Reason    string   `json:"reason"` // acl, super_user or no_acl
	ACL       *aclView `json:"acl"`
}

func newDecisionView(q *security.ACL, v *security.Decision) decisionView {
	view := decisionView{q.Principal.String(), q.Operation.String(), q.Resource.String(), q.Name, v.Allowed, "no_acl", nil}
	switch {
	case v.Reason == security.ByRule:
		view.Reason, view.ACL = "acl", new(newACLView(v.Rule))
	case v.Reason == security.BySuperUser:
		view.Reason = "super_user"
	}
	return view
}

// formatDecision returns one line with the decision and the ACL or config that caused it.
func formatDecision(q *security.ACL, v *security.Decision) string {
	word := "refused"
	if v.Allowed {
		word = "allowed"
	}
	switch {
	case v.Reason == security.ByRule:
		return fmt.Sprintf("%s: %s\n", word, formatRule(v.Rule))
	case v.Reason == security.BySuperUser:
		return fmt.Sprintf("%s: %s is in the brokers' super.users, who may do everything\n", word, cli.SafeName(q.Principal.String()))
	case v.Allowed:
		return fmt.Sprintf("%s: there is no ACL for %s, and the brokers have allow.everyone.if.no.acl.found=true\n", word, formatResource(q))
	}
	return fmt.Sprintf("%s: no ACL allows it; barnabas acl allow %s\n", word, allowArguments(q))
}

// allowArguments returns the arguments for "acl allow" that would grant q.
func allowArguments(q *security.ACL) string {
	action := strings.ToLower(q.Operation.String())
	switch {
	case q.Resource == security.ResourceTopic && q.Operation == security.OperationWrite:
		action = "produce"
	case q.Operation == security.OperationRead:
		action = "consume"
	}
	text := cli.ShellQuoteIfNeeded(q.Principal.Name) + " " + action
	switch q.Resource {
	case security.ResourceTopic:
		text += " " + cli.ShellQuoteIfNeeded(q.Name)
	case security.ResourceGroup:
		text += " --group " + cli.ShellQuoteIfNeeded(q.Name)
	case security.ResourceTransactionalID:
		text += " --transactional-id " + cli.ShellQuoteIfNeeded(q.Name)
	case security.ResourceCluster:
		text += " --cluster"
	}
	return text
}
