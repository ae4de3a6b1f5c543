package access

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const userListHelp = `Lists the SCRAM users and their mechanisms. The admin user from the broker config is not listed.
`

// userView is the JSON form of a user.
type userView struct {
	User       string   `json:"user"`
	Mechanisms []string `json:"mechanisms"`
}

func prepareUserList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas user list"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		users, err := s.ListUsers()
		if err != nil {
			return p.Fail(path, client.BrokerError(err, ""))
		}
		var b strings.Builder
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		if !f.JSON() {
			fmt.Fprintln(table, "USER\tLOGS IN WITH")
		}
		for _, u := range users {
			view := userView{User: u.User}
			for _, c := range u.CredentialInfos {
				view.Mechanisms = append(view.Mechanisms, kadm.ScramMechanism(c.Mechanism).String())
			}
			if f.JSON() {
				cli.WriteJSON(&b, view)
			} else {
				fmt.Fprintf(table, "%s\t%s\n", cli.SafeName(view.User), strings.Join(view.Mechanisms, ", "))
			}
		}
		_ = table.Flush()
		return p.Print(b.String())
	})
}

const userDeleteHelp = `Deleted users can no longer authenticate, and their connections are closed. Their ACLs remain and
would apply to new users with the same names, so the command lists them.
`

func prepareUserDelete(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas user delete"
	var f change.Flags
	f.Register(p, flags)
	yes := flags.BoolP("yes", "y", false, "do not ask for confirmation")
	ifExists := flags.Bool("if-exists", false, "succeed if a user does not exist")
	return func() int {
		names := slices.Compact(slices.Sorted(slices.Values(flags.Args())))
		if err := errors.Join(f.Load(), requireUsers(names)); err != nil {
			return p.FailUsage(path, err)
		}
		s, err := f.OpenSession()
		if err != nil {
			return p.Fail(path, err)
		}
		defer s.Close()
		if !f.IsDryRun {
			if err := s.Confirm(*yes, "delete "+cli.SafeNames(names)+"?"); err != nil {
				return p.FailUsage(path, err)
			}
		}
		code := cli.ExitOK
		for _, name := range names {
			credentials, err := describeCredentials(s, name)
			switch {
			case err != nil:
			case len(credentials) == 0 && *ifExists:
				p.Logf("user %s %s", cli.SafeName(name), noSuchUser)
				continue
			case len(credentials) == 0:
				err = errors.New("the user " + noSuchUser)
			case !f.IsDryRun:
				err = deleteCredentials(p, s, name, credentials)
			}
			if err != nil {
				code = p.Fail(path, fmt.Errorf("user %s: %w", cli.SafeName(name), err))
				continue
			}
			code = max(code, f.Print(change.Of(change.Delete, change.Named("user", name))))
			for _, rule := range describeUserACLs(s, name) {
				p.Logf("remaining ACL: %s", rule)
			}
		}
		return code
	}
}

func requireUsers(names []string) error {
	if len(names) == 0 {
		return cli.Usagef("specify a user")
	}
	return nil
}

// describeCredentials returns a user's SCRAM credentials, or none if the user does not exist.
func describeCredentials(s *client.Session, name string) ([]kadm.CredInfo, error) {
	users, err := s.Admin.DescribeUserSCRAMs(s.Ctx, name)
	if err != nil {
		return nil, client.BrokerError(err, "")
	}
	u := users[name]
	if u.Err != nil && !errors.Is(u.Err, kerr.ResourceNotFound) {
		return nil, client.BrokerError(u.Err, u.ErrMessage)
	}
	return u.CredInfos, nil
}

const noSuchUser = "does not exist, or only the broker config defines it"

func deleteCredentials(p *cli.Program, s *client.Session, name string, credentials []kadm.CredInfo) error {
	var deletions []kadm.DeleteSCRAM
	for _, c := range credentials {
		deletions = append(deletions, kadm.DeleteSCRAM{User: name, Mechanism: c.Mechanism})
	}
	return alterUser(p, s, name, deletions, nil)
}

// alterUser changes a user's credentials. A message in a successful result is a warning: the broker
// sends one if a password in its config stays valid.
func alterUser(p *cli.Program, s *client.Session, name string, deletions []kadm.DeleteSCRAM, upserts []kadm.UpsertSCRAM) error {
	response, err := s.Admin.AlterUserSCRAMs(s.Ctx, deletions, upserts)
	if err != nil {
		return change.UnknownOutcomeError{Cause: client.BrokerError(err, "")}
	}
	row, found := response[name]
	if !found {
		return change.UnknownOutcomeError{Cause: errors.New("missing from the broker's response")}
	}
	if row.Err == nil && row.ErrMessage != "" {
		p.Logf("warning: user %s: %s", cli.SafeName(name), row.ErrMessage)
	}
	return client.BrokerError(row.Err, row.ErrMessage)
}

// describeUserACLs describes the ACLs that name a user. It returns none if the cluster has no
// authorizer.
func describeUserACLs(s *client.Session, name string) (rules []string) {
	filter := kadm.NewACLs().AnyResource().ResourcePatternType(kadm.ACLPatternAny).Operations(kadm.OpAny).
		Allow("User:" + name).AllowHosts().Deny("User:" + name).DenyHosts()
	response, err := s.Admin.DescribeACLs(s.Ctx, filter)
	if err != nil {
		return nil
	}
	for _, result := range response {
		for _, a := range result.Described {
			rules = append(rules, fmt.Sprintf("%s, operation %s on %s %s (host %s): %s", cli.SafeName(a.Principal), a.Operation, a.Type, cli.SafeName(a.Name),
				cli.SafeName(a.Host), a.Permission))
		}
	}
	return rules
}
