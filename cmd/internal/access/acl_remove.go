package access

import (
	"errors"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

const aclRemoveHelp = aclSyntaxHelp + `
Without ACTION, removes all ACLs of the principal. With it, removes the ACLs that "acl allow" and
"acl deny" create from the same arguments.

  barnabas acl remove billing consume orders --group invoices
  barnabas acl remove billing --yes

Exit codes: 0 success, 1 failure, 2 usage error or not confirmed.
`

func prepareACLRemove(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas acl remove"
	var f client.ClusterFlags
	var resources aclFlags
	f.Register(p, flags)
	resources.register(flags)
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	return func() int {
		filters, err := resources.parseFilters(flags)
		return f.WithSession(path, err, func(s *client.Session) int {
			var found []security.ACL
			for i := range filters {
				matches, err := describeACLs(s, &filters[i])
				if err != nil {
					return p.Fail(path, err)
				}
				found = append(found, matches...)
			}
			if len(found) == 0 {
				return p.Fail(path, errors.New("no ACL matches; see barnabas acl list"))
			}
			if printCode := p.Print(formatACLs(found, f.JSON())); printCode != cli.ExitOK {
				return printCode
			}
			if err := s.Confirm(*yes, "remove these ACLs?"); err != nil {
				return p.FailUsage(path, err)
			}
			if err := deleteACLs(s, found); err != nil {
				return p.Fail(path, err)
			}
			return cli.ExitOK
		})
	}
}

// parseFilters converts the arguments to filters that match both allow and deny ACLs.
func (f *aclFlags) parseFilters(flags *pflag.FlagSet) ([]kmsg.DescribeACLsRequest, error) {
	if flags.NArg() == 0 {
		return nil, cli.Usagef("specify a principal")
	}
	if flags.NArg() == 1 && len(f.groups)+len(f.transactionalIDs) == 0 && !f.cluster {
		m, principal := matchAllACLs(), parsePrincipal(flags.Arg(0)).String()
		m.Principal = &principal
		return []kmsg.DescribeACLsRequest{*m}, nil
	}
	rules, err := f.parseRules(flags.Args(), security.Allow)
	var filters []kmsg.DescribeACLsRequest
	for _, rule := range rules {
		m, principal := matchAllACLs(), rule.Principal.String()
		m.ResourceType, m.ResourceName, m.ResourcePatternType = kmsg.ACLResourceType(rule.Resource), &rule.Name, kmsg.ACLResourcePatternType(rule.Pattern)
		m.Principal, m.Operation = &principal, kmsg.ACLOperation(rule.Operation)
		if flags.Changed("host") {
			m.Host = &rule.Host
		}
		filters = append(filters, *m)
	}
	return filters, err
}

// deleteACLs removes exactly these rules.
func deleteACLs(s *client.Session, rules []security.ACL) error {
	m := kmsg.NewPtrDeleteACLsRequest()
	for _, rule := range rules {
		principal := rule.Principal.String()
		m.Filters = append(m.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceType(rule.Resource), ResourceName: &rule.Name, ResourcePatternType: kmsg.ACLResourcePatternType(rule.Pattern),
			Principal: &principal, Host: &rule.Host, Operation: kmsg.ACLOperation(rule.Operation), PermissionType: kmsg.ACLPermissionType(rule.Permission),
		})
	}
	response, err := m.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return err
	}
	for _, row := range response.Results {
		if err := client.ResponseError(row.ErrorCode, row.ErrorMessage); err != nil {
			return err
		}
	}
	return nil
}
