package access

import (
	"errors"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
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
	var f change.Flags
	var resources aclFlags
	f.Register(p, flags)
	resources.register(flags)
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	ifExists := flags.Bool("if-exists", false, "succeed if no ACL matches")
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
			if len(found) == 0 && *ifExists {
				return cli.ExitOK
			}
			if len(found) == 0 {
				return p.Fail(path, errors.New("no ACL matches; see barnabas acl list"))
			}
			if printCode := p.Print(formatACLs(found, f.JSON())); printCode != cli.ExitOK || f.IsDryRun {
				return printCode
			}
			if err := s.Confirm(*yes, "remove these ACLs?"); err != nil {
				return p.FailUsage(path, err)
			}
			if err := aclDeletion(s, found, found).Apply(); err != nil {
				partial, _ := errors.AsType[change.PartialError](err)
				p.Fail(path, err)
				for _, d := range partial.Applied { // stdout has the list of all that were to be removed
					p.Logf("deleted %s", d.Resource)
				}
				if change.IsOutcomeUnknown(err) {
					p.Logf("the ACLs may or may not have been removed; see barnabas acl list")
				}
				return cli.ExitFailure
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
