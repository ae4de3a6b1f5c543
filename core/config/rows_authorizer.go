package config

// authorizerRows are the authorization configs.
var authorizerRows = []Row{
	{
		Name: authorizerConfig, Rule: Rule{Type: String}, Default: "",
		Meaning: "what decides who may do what: " + StandardAuthorizer + " goes by ACLs; not set: everybody may do everything",
	},
	{
		Name: "authorizer.trial", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "ACLs refuse nothing yet: the log says what they would",
	},
	{
		Name: superUsersConfig, Rule: Rule{Type: String}, Default: "",
		Meaning: "who may do everything, whatever ACLs say: TYPE:NAME with semicolons between, as User:admin;User:broker",
	},
	{
		Name: "allow.everyone.if.no.acl.found", Rule: Rule{Type: Bool}, Default: "false",
		Meaning: "everybody may do everything to what no ACL names; the first ACL that names it shuts out all others",
	},
}
