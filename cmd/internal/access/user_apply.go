package access

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

const userApplyHelp = `Sets the passwords of these users and adds these ACLs. Then it removes the users and ACLs that an
earlier "user apply" declared and this one does not. All others stay as they are. The Helm chart runs
this command.

  barnabas user apply --user billing=billing.password --allow 'billing consume orders --group invoices'

The cluster has one set of declarations, in the topic ` + declarationsTopic + `. ACLs protect that topic
from all but super users, so run the command as one. After a failure, repeat it.

Exit codes: 0 success, 1 failure, 2 usage error or not confirmed.
`

// declaredAccess is what "user apply" was given.
type declaredAccess struct {
	users     []string
	passwords map[string]string
	rules     []security.ACL
	skipsACLs bool
}

func prepareUserApply(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas user apply"
	var f client.ClusterFlags
	var d declaredAccess
	f.RegisterConnection(p, flags)
	users := flags.StringArray("user", nil, "a user, and the file whose first line is its password, as `NAME=FILE` (repeatable)")
	allows := flags.StringArray("allow", nil, "the `arguments` of barnabas acl allow, separated by spaces (repeatable)")
	flags.BoolVar(&d.skipsACLs, "no-acls", false, "change no ACL, for a cluster without an authorizer")
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation of removals")
	return func() int {
		return f.WithSession(path, d.parse(p, *users, *allows), func(s *client.Session) int {
			stored, err := readDeclarations(s)
			if err != nil {
				return p.Fail(path, err)
			}
			wanted := d.declarations()
			added := without(wanted, stored)
			removed := slices.DeleteFunc(without(stored, wanted), func(old declaration) bool { return d.skipsACLs && old.User == "" })
			for _, old := range removed {
				p.Logf("no longer declared: %s", old)
			}
			if len(removed) > 0 {
				if err := s.Confirm(*yes, "remove these users and ACLs?"); err != nil {
					return p.FailUsage(path, err)
				}
			}
			if err := d.apply(p, s, added, removed); err != nil {
				return p.Fail(path, err)
			}
			return cli.ExitOK
		})
	}
}

// parse reads all arguments and passwords, so that a bad one changes nothing.
func (d *declaredAccess) parse(p *cli.Program, users, allows []string) (err error) {
	if d.skipsACLs && len(allows) > 0 {
		return cli.Usagef("--allow and --no-acls cannot be used together")
	}
	d.passwords = map[string]string{}
	for _, user := range users {
		name, file, _ := strings.Cut(user, "=")
		if name == "" || file == "" || slices.Contains(d.users, name) {
			return cli.Usagef("--user %q: want NAME=FILE, once for each name", user)
		}
		if d.passwords[name], err = (&passwordFlags{file: file}).readPassword(p); err != nil {
			return fmt.Errorf("user %s: %w", cli.SafeName(name), err)
		}
		d.users = append(d.users, name)
	}
	for _, allow := range allows {
		rules, err := parseAllow(allow)
		if err != nil {
			return cli.Usagef("--allow %q: %v", allow, err)
		}
		d.rules = append(d.rules, rules...)
	}
	return nil
}

// parseAllow parses the arguments of "acl allow".
func parseAllow(text string) ([]security.ACL, error) {
	var resources aclFlags
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.BoolP("yes", "y", false, "")
	resources.register(flags)
	if err := flags.Parse(strings.Fields(text)); err != nil {
		return nil, err
	}
	if err := checkHost(resources.host); err != nil {
		return nil, err
	}
	return resources.parseRules(flags.Args(), security.Allow)
}

func (d *declaredAccess) declarations() (all []declaration) {
	for _, name := range d.users {
		all = append(all, declaration{User: name})
	}
	for _, rule := range d.rules {
		all = append(all, declareACL(rule))
	}
	return all
}

func without(all, others []declaration) []declaration {
	return slices.DeleteFunc(slices.Clone(all), func(d declaration) bool { return slices.Contains(others, d) })
}

// apply changes the cluster. A declaration is stored before it takes effect and erased after its
// removal, so that the next run knows all that an interrupted one has left. Access is added before
// any is removed, so that a client whose ACL is replaced is never denied.
func (d *declaredAccess) apply(p *cli.Program, s *client.Session, added, removed []declaration) error {
	if !d.skipsACLs && len(d.users)+len(d.rules) > 0 {
		if err := createACLs(s, declarationsACLs()); err != nil {
			return fmt.Errorf("%w; if the cluster has no authorizer, add --no-acls", err)
		}
	}
	if err := storeDeclarations(s, added); err != nil {
		return err
	}
	if len(d.rules) > 0 {
		if err := createACLs(s, d.rules); err != nil {
			return err
		}
	}
	for _, name := range d.users {
		if err := alterUser(p, s, name, nil, upsertsFor(name, d.passwords[name])); err != nil {
			return fmt.Errorf("user %s: %w", cli.SafeName(name), err)
		}
	}
	for _, old := range removed {
		if err := revoke(p, s, old); err != nil {
			return fmt.Errorf("%s: %w", old, err)
		}
	}
	return eraseDeclarations(s, removed)
}

// revoke removes a user or an ACL, unless it is already gone.
func revoke(p *cli.Program, s *client.Session, d declaration) error {
	if d.User == "" {
		return deleteACLs(s, []security.ACL{d.rule()})
	}
	credentials, err := describeCredentials(s, d.User)
	if err != nil || len(credentials) == 0 {
		return err
	}
	return deleteUser(p, s, d.User)
}
