package main

// aclCommand returns the "acl" command and its subcommands.
func aclCommand() *command {
	return &command{
		name:  "acl",
		short: "say who may do what",
		below: []*command{
			{
				name:      "allow",
				short:     "let somebody do something",
				usage:     "PRINCIPAL WHAT [TOPIC...] [flags]",
				long:      aclAllowHelp,
				arguments: true,
				prepare:   prepareACLAllow,
			},
			{
				name:      "deny",
				short:     "keep somebody from something",
				usage:     "PRINCIPAL WHAT [TOPIC...] [flags]",
				long:      aclDenyHelp,
				arguments: true,
				prepare:   prepareACLDeny,
			},
			{
				name:      "list",
				short:     "show the ACLs",
				usage:     "[PRINCIPAL...] [flags]",
				long:      aclListHelp,
				arguments: true,
				prepare:   prepareACLList,
			},
			{
				name:      "remove",
				short:     "remove ACLs",
				usage:     "PRINCIPAL [WHAT [TOPIC...]] [flags]",
				long:      aclRemoveHelp,
				arguments: true,
				prepare:   prepareACLRemove,
			},
			{
				name:      "explain",
				short:     "say whether somebody may do something, and why",
				usage:     "PRINCIPAL WHAT [TOPIC...] [flags]",
				long:      aclExplainHelp,
				arguments: true,
				prepare:   prepareACLExplain,
			},
		},
	}
}

// quotaCommand returns the "quota" command and its subcommands.
func quotaCommand() *command {
	return &command{
		name:  "quota",
		short: "say how much clients may do",
		below: []*command{
			{
				name:    "set",
				short:   "set quotas",
				usage:   "[flags]",
				long:    quotaSetHelp,
				prepare: prepareQuotaSet,
			},
			{
				name:    "list",
				short:   "show them",
				usage:   "[flags]",
				long:    quotaListHelp,
				prepare: prepareQuotaList,
			},
			{
				name:      "remove",
				short:     "take quotas away",
				usage:     "[WHAT...] [flags]",
				long:      quotaRemoveHelp,
				arguments: true,
				prepare:   prepareQuotaRemove,
			},
		},
	}
}

// userCommand returns the "user" command and its subcommands.
func userCommand() *command {
	return &command{
		name:  "user",
		short: "make, look at and delete users, and give them passwords",
		below: []*command{
			{
				name:      "create",
				short:     "make a user, and the file that a client needs",
				usage:     "NAME [flags]",
				long:      userCreateHelp,
				arguments: true,
				prepare:   prepareUserCreate,
			},
			{
				name:    "list",
				short:   "list them",
				usage:   "[flags]",
				long:    userListHelp,
				prepare: prepareUserList,
			},
			{
				name:      "password",
				short:     "give a user a new password",
				usage:     "NAME [flags]",
				long:      userPasswordHelp,
				arguments: true,
				prepare:   prepareUserPassword,
			},
			{
				name:      "delete",
				short:     "delete users, and end their connections",
				usage:     "NAME... [flags]",
				long:      userDeleteHelp,
				arguments: true,
				prepare:   prepareUserDelete,
			},
		},
	}
}
