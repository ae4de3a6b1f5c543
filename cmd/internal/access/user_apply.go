package access

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/security"
)

const userApplyHelp = `Sets the passwords of these users and adds these ACLs. Then it removes the users and ACLs that an
earlier "user apply" declared and this one does not. All others stay as they are. The Helm chart runs
this command. Brokers do not reveal passwords, so each is printed as a change.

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
	var f change.Flags
	var d declaredAccess
	f.Register(p, flags)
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
			removed := slices.DeleteFunc(without(stored, wanted), func(old declaration) bool { return d.skipsACLs && old.User == "" })
			var plan change.Plan
			if plan.Steps, err = d.steps(p, s, stored, without(wanted, stored), removed); err != nil {
				return p.Fail(path, err)
			}
			for _, old := range removed {
				plan.Warnings = append(plan.Warnings, fmt.Sprint("no longer declared: ", old))
			}
			if len(removed) > 0 {
				plan.Confirmations = append(plan.Confirmations, func() error { return s.Confirm(*yes, "remove these users and ACLs?") })
			}
			return f.Run(path, plan)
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
		for _, rule := range rules {
			if !slices.Contains(d.rules, rule) {
				d.rules = append(d.rules, rule)
			}
		}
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

// steps returns the changes of the cluster. A declaration is stored before it takes effect and erased
// after its removal, so that the next run knows all that an interrupted one has left. Access is added
// before any is removed, so that a client whose ACL is replaced is never denied.
func (d *declaredAccess) steps(p *cli.Program, s *client.Session, stored, added, removed []declaration) (steps []change.Step, err error) {
	var existing, revoked []security.ACL
	for _, old := range removed {
		if old.User == "" {
			revoked = append(revoked, old.rule())
		}
	}
	protects := !d.skipsACLs && len(d.users)+len(d.rules) > 0
	if protects || len(revoked) > 0 {
		if existing, err = describeACLs(s, matchAllACLs()); err != nil {
			return nil, fmt.Errorf("%w; if the cluster has no authorizer, add --no-acls", err)
		}
	}
	if protects {
		steps = append(steps, aclCreation(s, declarationsACLs(), existing))
	}
	peak := len(stored) + len(added)
	steps = append(steps, change.Step{
		Differences: declarationsDifference(len(stored), peak), Apply: func() error { return storeDeclarations(s, added) },
	}, aclCreation(s, d.rules, existing))
	for _, name := range d.users {
		credentials, err := describeCredentials(s, name)
		if err != nil {
			return nil, userError(name, err)
		}
		steps = append(steps, change.Step{
			Differences: []change.Difference{passwordDifference(name, len(credentials) > 0)},
			Apply:       func() error { return userError(name, alterUser(p, s, name, nil, upsertsFor(name, d.passwords[name]))) },
		})
	}
	steps = append(steps, aclDeletion(s, revoked, existing))
	for _, old := range removed {
		if old.User == "" {
			continue
		}
		credentials, err := describeCredentials(s, old.User)
		if err != nil {
			return nil, userError(old.User, err)
		}
		if len(credentials) > 0 {
			steps = append(steps, change.Step{
				Differences: []change.Difference{change.Of(change.Delete, change.Named("user", old.User))},
				Apply:       func() error { return userError(old.User, deleteCredentials(p, s, old.User, credentials)) },
			})
		}
	}
	return append(steps, change.Step{
		Differences: declarationsDifference(peak, peak-len(removed)), Apply: func() error { return eraseDeclarations(s, removed) },
	}), nil
}

// declarationsDifference returns the change in the number of stored declarations, if there is one.
func declarationsDifference(from, to int) []change.Difference {
	if from == to {
		return nil
	}
	topic := change.Named("topic", declarationsTopic)
	return []change.Difference{change.OfSetting(topic, "declarations", new(fmt.Sprint(from)), new(fmt.Sprint(to)))}
}

// userError adds a user's name to an error, which may be nil.
func userError(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("user %s: %w", cli.SafeName(name), err)
}
