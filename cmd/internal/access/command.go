package access

import "barnabas/cmd/internal/cli"

// ACLCommand returns the "acl" command and its subcommands.
func ACLCommand() *cli.Command {
	return &cli.Command{
		Name:  "acl",
		Short: "manage ACLs",
		Subcommands: []*cli.Command{
			{
				Name:        "allow",
				Short:       "allow a principal an action",
				Usage:       "PRINCIPAL ACTION [TOPIC...] [flags]",
				Long:        aclAllowHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLAllow,
			},
			{
				Name:        "deny",
				Short:       "deny a principal an action",
				Usage:       "PRINCIPAL ACTION [TOPIC...] [flags]",
				Long:        aclDenyHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLDeny,
			},
			{
				Name:        "list",
				Short:       "list ACLs",
				Usage:       "[PRINCIPAL...] [flags]",
				Long:        aclListHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLList,
			},
			{
				Name:        "remove",
				Short:       "remove ACLs",
				Usage:       "PRINCIPAL [ACTION [TOPIC...]] [flags]",
				Long:        aclRemoveHelp,
				AcceptsArgs: true,
				Prepare:     prepareACLRemove,
			},
			{
				Name:        "explain",
				Short:       "show whether a principal is authorized, and why",
				Usage:       "PRINCIPAL ACTION [TOPIC...] [flags]",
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
		Short: "manage client quotas",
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
				Short:   "list quotas",
				Usage:   "[flags]",
				Long:    quotaListHelp,
				Prepare: prepareQuotaList,
			},
			{
				Name:        "remove",
				Short:       "remove quotas",
				Usage:       "[QUOTA...] [flags]",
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
		Short: "manage SCRAM users and their passwords",
		Subcommands: []*cli.Command{
			{
				Name:        "create",
				Short:       "create a user and its client properties file",
				Usage:       "NAME [flags]",
				Long:        userCreateHelp,
				AcceptsArgs: true,
				Prepare:     prepareUserCreate,
			},
			{
				Name:    "list",
				Short:   "list users",
				Usage:   "[flags]",
				Long:    userListHelp,
				Prepare: prepareUserList,
			},
			{
				Name:        "password",
				Short:       "change a user's password",
				Usage:       "NAME [flags]",
				Long:        userPasswordHelp,
				AcceptsArgs: true,
				Prepare:     prepareUserPassword,
			},
			{
				Name:        "delete",
				Short:       "delete users and close their connections",
				Usage:       "NAME... [flags]",
				Long:        userDeleteHelp,
				AcceptsArgs: true,
				Prepare:     prepareUserDelete,
			},
			{
				Name:    "apply",
				Short:   "declare users and their ACLs, and remove those that are no longer declared",
				Usage:   "[flags]",
				Long:    userApplyHelp,
				Prepare: prepareUserApply,
			},
		},
	}
}
