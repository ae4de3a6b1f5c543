package access

import "barnabas/cmd/barnabas/internal/cli"

// ACLCommand returns the "acl" command and its subcommands.
func ACLCommand() *cli.Command {
	return &cli.Command{
		Name:  "acl",
		Short: "say who may do what",
		Subcommands: []*cli.Command{
			{
				Name:        "allow",
				Short:       "let somebody do something",
				Usage:       "PRINCIPAL WHAT [TOPIC...] [flags]",
				Long:        aclAllowHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLAllow,
			},
			{
				Name:        "deny",
				Short:       "keep somebody from something",
				Usage:       "PRINCIPAL WHAT [TOPIC...] [flags]",
				Long:        aclDenyHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLDeny,
			},
			{
				Name:        "list",
				Short:       "show the ACLs",
				Usage:       "[PRINCIPAL...] [flags]",
				Long:        aclListHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLList,
			},
			{
				Name:        "remove",
				Short:       "remove ACLs",
				Usage:       "PRINCIPAL [WHAT [TOPIC...]] [flags]",
				Long:        aclRemoveHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLRemove,
			},
			{
				Name:        "explain",
				Short:       "say whether somebody may do something, and why",
				Usage:       "PRINCIPAL WHAT [TOPIC...] [flags]",
				Long:        aclExplainHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLExplain,
			},
		},
	}
}

// QuotaCommand returns the "quota" command and its subcommands.
func QuotaCommand() *cli.Command {
	return &cli.Command{
		Name:  "quota",
		Short: "say how much clients may do",
		Subcommands: []*cli.Command{
			{
				Name:    "set",
				Short:   "set quotas",
				Usage:   "[flags]",
				Long:    quotaSetHelp,
				Prepare: prepareQuotaSet,
			},
			{
				Name:    "list",
				Short:   "show them",
				Usage:   "[flags]",
				Long:    quotaListHelp,
				Prepare: prepareQuotaList,
			},
			{
				Name:        "remove",
				Short:       "take quotas away",
				Usage:       "[WHAT...] [flags]",
				Long:        quotaRemoveHelp,
				AcceptsArgs: true,
				Prepare:     prepareQuotaRemove,
			},
		},
	}
}

// UserCommand returns the "user" command and its subcommands.
func UserCommand() *cli.Command {
	return &cli.Command{
		Name:  "user",
		Short: "make, look at and delete users, and give them passwords",
		Subcommands: []*cli.Command{
			{
				Name:        "create",
				Short:       "make a user, and the file that a client needs",
				Usage:       "NAME [flags]",
				Long:        userCreateHelp,
				AcceptsArgs: true,
				Prepare:     prepareUserCreate,
			},
			{
				Name:    "list",
				Short:   "list them",
				Usage:   "[flags]",
				Long:    userListHelp,
				Prepare: prepareUserList,
			},
			{
				Name:        "password",
				Short:       "give a user a new password",
				Usage:       "NAME [flags]",
				Long:        userPasswordHelp,
				AcceptsArgs: true,
				Prepare:     prepareUserPassword,
			},
			{
				Name:        "delete",
				Short:       "delete users, and end their connections",
				Usage:       "NAME... [flags]",
				Long:        userDeleteHelp,
				AcceptsArgs: true,
				Prepare:     prepareUserDelete,
			},
		},
	}
}
