package main

import (
	"errors"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/security"
)

const aclRemoveHelp = aclWords + `
Without WHAT it removes all ACLs of the principal, with it those that acl allow and acl deny would make of the same words.

  barnabas acl remove billing consume orders --group invoices
  barnabas acl remove billing --yes

Exit codes: 0 done, 1 not done, 2 wrong usage, or not confirmed.
`

func prepareACLRemove(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas acl remove"
	var f clusterFlags
	var about aclFlags
	f.declare(p, flags)
	about.declare(flags)
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		filters, err := about.filtersOf(flags)
		return f.withCluster(path, err, func(s *session) int {
			var found []security.ACL
			for i := range filters {
				some, err := s.findACLs(&filters[i])
				if err != nil {
					return p.failed(path, err)
				}
				found = append(found, some...)
			}
			if len(found) == 0 {
				return p.failed(path, errors.New("there is no such ACL; see barnabas acl list"))
			}
			if shown := p.print(showACLs(found, f.json())); shown != exitDone {
				return shown
			}
			if err := p.confirm(*yes, "remove these ACLs?"); err != nil {
				return p.misused(path, err)
			}
			if err := s.deleteACLs(found); err != nil {
				return p.failed(path, err)
			}
			return exitDone
		})
	}
}

// filtersOf finds the rules that are meant, whether they allow or deny.
func (f *aclFlags) filtersOf(flags *pflag.FlagSet) ([]kmsg.DescribeACLsRequest, error) {
	if flags.NArg() == 0 {
		return nil, usagef("say whose ACLs")
	}
	if flags.NArg() == 1 && len(f.groups)+len(f.transactions) == 0 && !f.cluster {
		m, who := allACLs(), principalOf(flags.Arg(0)).String()
		m.Principal = &who
		return []kmsg.DescribeACLsRequest{*m}, nil
	}
	rules, err := f.rulesOf(flags.Args(), security.Allow)
	var filters []kmsg.DescribeACLsRequest
	for _, rule := range rules {
		m, who := allACLs(), rule.Principal.String()
		m.ResourceType, m.ResourceName, m.ResourcePatternType = kmsg.ACLResourceType(rule.Resource), &rule.Name, kmsg.ACLResourcePatternType(rule.Pattern)
		m.Principal, m.Operation = &who, kmsg.ACLOperation(rule.Operation)
		if flags.Changed("host") {
			m.Host = &rule.Host
		}
		filters = append(filters, *m)
	}
	return filters, err
}

// deleteACLs removes exactly these rules.
func (s *session) deleteACLs(rules []security.ACL) error {
	m := kmsg.NewPtrDeleteACLsRequest()
	for _, rule := range rules {
		who := rule.Principal.String()
		m.Filters = append(m.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceType(rule.Resource), ResourceName: &rule.Name, ResourcePatternType: kmsg.ACLResourcePatternType(rule.Pattern),
			Principal: &who, Host: &rule.Host, Operation: kmsg.ACLOperation(rule.Operation), PermissionType: kmsg.ACLPermissionType(rule.Permission),
		})
	}
	answer, err := m.RequestWith(s.ctx, s.Client)
	if err != nil {
		return err
	}
	for _, row := range answer.Results {
		if err := coded(row.ErrorCode, row.ErrorMessage); err != nil {
			return err
		}
	}
	return nil
}
