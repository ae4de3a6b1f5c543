package access

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

const aclListHelp = `Lists all ACLs, or those of the given principals. --output json includes each pattern type.

Exit codes: 0 success, 1 failure, 2 usage error.
`

func prepareACLList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas acl list"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		rules, err := describeACLs(s, matchAllACLs())
		if err != nil {
			return p.Fail(path, err)
		}
		if flags.NArg() > 0 {
			var selected []security.ACL
			for _, rule := range rules {
				for _, word := range flags.Args() {
					if rule.Principal == parsePrincipal(word) {
						selected = append(selected, rule)
						break
					}
				}
			}
			rules = selected
		}
		return p.Print(formatACLs(rules, f.JSON()))
	})
}

// aclView is the JSON form of an ACL, with Kafka's names.
type aclView struct {
	Principal  string `json:"principal"`
	Permission string `json:"permission"`
	Operation  string `json:"operation"`
	Resource   string `json:"resource"`
	Name       string `json:"name"`
	Pattern    string `json:"pattern"`
	Host       string `json:"host"`
}

func newACLView(rule security.ACL) aclView {
	permission, pattern := "allow", "literal"
	if rule.Permission == security.Deny {
		permission = "deny"
	}
	if rule.Pattern == security.PatternPrefixed {
		pattern = "prefixed"
	}
	return aclView{rule.Principal.String(), permission, rule.Operation.String(), rule.Resource.String(), rule.Name, pattern, rule.Host}
}

func formatACLs(rules []security.ACL, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "PRINCIPAL\tPERMISSION\tOPERATION\tON\tHOST")
	}
	for _, rule := range rules {
		view := newACLView(rule)
		if asJSON {
			cli.WriteJSON(&b, view)
			continue
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", cli.SafeName(view.Principal), view.Permission, rule.Operation, formatResource(&rule), cli.SafeName(rule.Host))
	}
	_ = table.Flush()
	return b.String()
}
