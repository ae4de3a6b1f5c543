package main

import (
	"errors"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

const userListHelp = `Shows the users that the cluster keeps, and how they may log in. User admin of the settings is not among them.
`

// userView is a user as --output json shows it.
type userView struct {
	User       string   `json:"user"`
	Mechanisms []string `json:"mechanisms"`
}

func prepareUserList(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas user list"
	return p.onCluster(path, flags, func(s *session, f *clusterFlags) int {
		users, err := s.admin.DescribeUserSCRAMs(s.ctx)
		if err != nil {
			return p.failed(path, refusal(err, ""))
		}
		var b strings.Builder
		table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
		if !f.json() {
			fmt.Fprintln(table, "USER\tLOGS IN WITH")
		}
		for _, u := range users.Sorted() {
			view := userView{User: u.User}
			for _, c := range u.CredInfos {
				view.Mechanisms = append(view.Mechanisms, c.Mechanism.String())
			}
			if f.json() {
				writeJSON(&b, view)
			} else {
				fmt.Fprintf(table, "%s\t%s\n", plainWord(view.User), strings.Join(view.Mechanisms, ", "))
			}
		}
		_ = table.Flush()
		return p.print(b.String())
	})
}

const userDeleteHelp = `From then on the users can't log in, and their connections have ended. ACLs that name them stay, and would hold for
new users of the same names: they are shown.
`

func prepareUserDelete(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas user delete"
	var f clusterFlags
	f.declare(p, flags)
	yes := flags.BoolP("yes", "y", false, "do not ask")
	return func() int {
		names := flags.Args()
		if err := errors.Join(f.check(), someUsers(names)); err != nil {
			return p.misused(path, err)
		}
		if err := p.confirm(*yes, "delete "+plainWords(names)+"?"); err != nil {
			return p.misused(path, err)
		}
		s, err := f.open()
		if err != nil {
			return p.failed(path, err)
		}
		defer s.close()
		code := exitDone
		for _, name := range names {
			if err := s.deleteUser(name); err != nil {
				code = p.failed(path, fmt.Errorf("user %s: %w", plainWord(name), err))
				continue
			}
			for _, rule := range s.rulesOf(name) {
				p.say("still there: %s", rule)
			}
		}
		return code
	}
}

func someUsers(names []string) error {
	if len(names) == 0 {
		return usagef("name a user")
	}
	return nil
}

// passwordsOf returns the kinds of passwords that a user has; none: there is no such user.
func (s *session) passwordsOf(name string) ([]kadm.CredInfo, error) {
	users, err := s.admin.DescribeUserSCRAMs(s.ctx, name)
	if err != nil {
		return nil, refusal(err, "")
	}
	u := users[name]
	if u.Err != nil && !errors.Is(u.Err, kerr.ResourceNotFound) {
		return nil, refusal(u.Err, u.ErrMessage)
	}
	return u.CredInfos, nil
}

func (s *session) deleteUser(name string) error {
	has, err := s.passwordsOf(name)
	if err != nil {
		return err
	}
	if len(has) == 0 {
		return errors.New("there is no such user")
	}
	var gone []kadm.DeleteSCRAM
	for _, c := range has {
		gone = append(gone, kadm.DeleteSCRAM{User: name, Mechanism: c.Mechanism})
	}
	return s.alterUser(name, gone, nil)
}

// errUnanswered is why nobody knows what came of a request.
type errUnanswered struct{ error }

func (s *session) alterUser(name string, gone []kadm.DeleteSCRAM, given []kadm.UpsertSCRAM) error {
	answer, err := s.admin.AlterUserSCRAMs(s.ctx, gone, given)
	if err != nil {
		return errUnanswered{refusal(err, "")}
	}
	row, found := answer[name]
	if !found {
		return errUnanswered{errors.New("the broker said nothing of it")}
	}
	return refusal(row.Err, row.ErrMessage)
}

// rulesOf returns the ACLs that name a user, in words. Where nobody is authorized there are none.
func (s *session) rulesOf(name string) (rules []string) {
	filter := kadm.NewACLs().AnyResource().ResourcePatternType(kadm.ACLPatternAny).Operations(kadm.OpAny).
		Allow("User:" + name).AllowHosts().Deny("User:" + name).DenyHosts()
	answer, err := s.admin.DescribeACLs(s.ctx, filter)
	if err != nil {
		return nil
	}
	for _, of := range answer {
		for _, a := range of.Described {
			rules = append(rules, fmt.Sprintf("%s may %s of %s %s (host %s): %s", plainWord(a.Principal), a.Operation, a.Type, plainWord(a.Name),
				plainWord(a.Host), a.Permission))
		}
	}
	return rules
}
