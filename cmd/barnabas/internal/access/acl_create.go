package main

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/core/security"
)

const aclWords = `PRINCIPAL is the name of a user, User:NAME, or '*' for everybody. WHAT is consume, produce, or an operation of Kafka's: read, write, create,
delete, alter, describe, describeconfigs, alterconfigs, all. A name that ends with * stands for all names that begin so.
`

const aclAllowHelp = aclWords + `
  barnabas acl allow billing consume orders --group invoices
  barnabas acl allow shop produce 'orders*'
  barnabas acl allow ops all '*' --group '*' --cluster

It returns when all brokers go by it. ACLs count where the brokers' authorizer.class.name is set.

Exit codes: 0 done, 1 not done, 2 wrong usage, or not confirmed.
`

const aclDenyHelp = aclWords + `
What is denied stays denied, whatever else is allowed.

  barnabas acl deny billing write orders

Exit codes: 0 done, 1 not done, 2 wrong usage, or not confirmed.
`

func prepareACLAllow(p *program, flags *pflag.FlagSet) func() int {
	return prepareACL(p, flags, "barnabas acl allow", security.Allow)
}

func prepareACLDeny(p *program, flags *pflag.FlagSet) func() int {
	return prepareACL(p, flags, "barnabas acl deny", security.Deny)
}

func prepareACL(p *program, flags *pflag.FlagSet, path string, permission security.Permission) func() int {
	var f clusterFlags
	var about aclFlags
	f.declareBrokers(p, flags)
	about.declare(flags)
	yes := flags.BoolP("yes", "y", false, "do not ask, also if it shuts out everybody else")
	return func() int {
		rules, err := about.rulesOf(flags.Args(), permission)
		return f.withCluster(path, err, func(s *session) int {
			shut, err := s.shutsOut(rules)
			if err != nil {
				return p.failed(path, err)
			}
			if len(shut) > 0 {
				question := fmt.Sprintf("until now everybody may do everything to %s. Shut out all who have no ACL?", strings.Join(shut, ", "))
				if err := p.confirm(*yes, question); err != nil {
					return p.misused(path, err)
				}
			}
			if err := s.createACLs(rules); err != nil {
				return p.failed(path, err)
			}
			return p.print(sentence(rules) + "\n")
		})
	}
}

// createACLs makes all of them, or says why one was not made.
func (s *session) createACLs(rules []security.ACL) error {
	m := kmsg.NewPtrCreateACLsRequest()
	for _, rule := range rules {
		m.Creations = append(m.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceType(rule.Resource), ResourceName: rule.Name, ResourcePatternType: kmsg.ACLResourcePatternType(rule.Pattern),
			Principal: rule.Principal.String(), Host: rule.Host, Operation: kmsg.ACLOperation(rule.Operation),
			PermissionType: kmsg.ACLPermissionType(rule.Permission),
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

// shutsOut returns what everybody may use until these rules are there: it has no rule yet, and the brokers are open then.
func (s *session) shutsOut(rules []security.ACL) (things []string, err error) {
	a, err := s.authorizer()
	if err != nil || !a.IsOpen {
		return nil, err
	}
	for _, rule := range rules {
		m := kmsg.NewPtrDescribeACLsRequest()
		m.ResourceType, m.ResourceName = kmsg.ACLResourceType(rule.Resource), &rule.Name
		m.ResourcePatternType, m.Operation, m.PermissionType = kmsg.ACLResourcePatternTypeMatch, kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
		there, err := s.findACLs(m)
		if err != nil {
			return nil, err
		}
		if len(there) == 0 {
			things = append(things, thing(&rule))
		}
	}
	return things, nil
}
