package config

// authorizerRows are the authorization configs.
var authorizerRows = []Row{
	{
		Name: authorizerConfig, Rule: Rule{Type: String}, Default: "",
		Meaning: "the authorizer: " + StandardAuthorizer + " enforces ACLs; not set: everything is allowed",
	},
	{
		Name: "authorizer.trial", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "dry run: ACLs are not enforced, and would-be denials are logged",
	},
	{
		Name: superUsersConfig, Rule: Rule{Type: String}, Default: "",
		Meaning: "principals that bypass all ACLs, as TYPE:NAME separated by semicolons, such as User:admin;User:broker",
	},
	{
		Name: "allow.everyone.if.no.acl.found", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "whether a resource without any ACL is open to all; the first ACL for it denies all other principals",
	},
	{
		Name: downgradeConfig, Rule: listOf(authentication, authorization), Default: "",
		Meaning: "allows a start without the authentication or the authorization that was in effect before, or with a new listener that lacks it; counts only at the first start that has it",
	},
}
