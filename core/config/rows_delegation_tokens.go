package config

// delegationTokenRows are the configs of delegation tokens.
var delegationTokenRows = []Row{
	{
		Name: "delegation.token.secret.key", Rule: Rule{Type: Password}, Default: "",
		Meaning: "the key from which delegation tokens are derived, the same on all nodes; not set: tokens are disabled",
	},
	{
		Name: "delegation.token.max.lifetime.ms", Rule: atLeast(Duration, 1), Default: "604800000",
		Meaning: "how long after its creation a delegation token can be kept valid by renewals",
	},
	{
		Name: "delegation.token.expiry.time.ms", Rule: atLeast(Duration, 1), Default: "86400000",
		Meaning: "how long a delegation token is valid after its creation or renewal",
	},
	{
		Name: "delegation.token.expiry.check.interval.ms", Rule: atLeast(Duration, 1), Default: "3600000",
		Meaning: "how often the controller removes expired delegation tokens",
	},
}

// DelegationTokenKey returns the value of delegation.token.secret.key, or "" if delegation tokens
// are disabled.
func (s *Settings) DelegationTokenKey() string {
	return s.get("delegation.token.secret.key", Password).text
}
