package access

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

const aclSyntaxHelp = `PRINCIPAL is a user name, User:NAME, or '*' for all users. ACTION is consume, produce, or a Kafka
operation: read, write, create, delete, alter, describe, describeconfigs, alterconfigs or all. A
resource name that ends in * is a prefix.
`

const aclAllowHelp = aclSyntaxHelp + `
  barnabas acl allow billing consume orders --group invoices
  barnabas acl allow shop produce 'orders*'
  barnabas acl allow ops all '*' --group '*' --cluster

The command prints the ACLs that were missing, and returns once all brokers have them. They are
enforced only if the brokers have authorizer.class.name set.

Exit codes: 0 success, 1 failure, 2 usage error or not confirmed.
`

const aclDenyHelp = aclSyntaxHelp + `
A deny ACL takes precedence over every allow ACL.

  barnabas acl deny billing write orders

Exit codes: 0 success, 1 failure, 2 usage error or not confirmed.
`

func prepareACLAllow(p *cli.Program, flags *pflag.FlagSet) func() int {
	return prepareACL(p, flags, "barnabas acl allow", security.Allow)
}

func prepareACLDeny(p *cli.Program, flags *pflag.FlagSet) func() int {
	return prepareACL(p, flags, "barnabas acl deny", security.Deny)
}

// checkHost rejects a host that no client can match. The brokers accept any name, as Kafka does.
func checkHost(host string) error {
	if _, err := netip.ParseAddr(host); err != nil && host != security.Wildcard && !security.IsAddressRange(host) {
		return cli.Usagef("--host %q would match no client; want an IP address, a CIDR range or '*'", host)
	}
	return nil
}

func prepareACL(p *cli.Program, flags *pflag.FlagSet, path string, permission security.Permission) func() int {
	var f change.Flags
	var resources aclFlags
	f.Register(p, flags)
	resources.register(flags)
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation, even if the ACL locks out other users")
	return func() int {
		rules, err := resources.parseRules(flags.Args(), permission)
		if err == nil {
			err = checkHost(resources.host)
		}
		return f.WithSession(path, err, func(s *client.Session) int {
			unprotected, err := unprotectedResources(s, rules)
			if err != nil {
				return p.Fail(path, err)
			}
			filter := matchAllACLs()
			filter.Principal = new(rules[0].Principal.String())
			existing, err := describeACLs(s, filter)
			if err != nil {
				return p.Fail(path, err)
			}
			plan := change.Plan{Steps: []change.Step{aclCreation(s, rules, existing)}}
			if len(unprotected) > 0 {
				action := fmt.Sprintf("lock all users without an ACL out of %s, which is open to everyone now", strings.Join(unprotected, ", "))
				plan.Confirmations = append(plan.Confirmations, func() error { return s.Confirm(*yes, action+"?") })
				if f.IsDryRun {
					plan.Warnings = append(plan.Warnings, "warning: this would "+action)
				}
			}
			return f.Run(path, plan)
		})
	}
}

// unprotectedResources returns the resources of rules that are open to all users now, because they
// have no ACL and allow.everyone.if.no.acl.found is set. Their first ACL locks other users out.
func unprotectedResources(s *client.Session, rules []security.ACL) (resources []string, err error) {
	a, err := describeAuthorizer(s)
	if err != nil || !a.AllowIfNoACL {
		return nil, err
	}
	for _, rule := range rules {
		m := kmsg.NewPtrDescribeACLsRequest()
		m.ResourceType, m.ResourceName = kmsg.ACLResourceType(rule.Resource), &rule.Name
		m.ResourcePatternType, m.Operation, m.PermissionType = kmsg.ACLResourcePatternTypeMatch, kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
		existing, err := describeACLs(s, m)
		if err != nil {
			return nil, err
		}
		if len(existing) == 0 {
			resources = append(resources, formatResource(&rule))
		}
	}
	return resources, nil
}
