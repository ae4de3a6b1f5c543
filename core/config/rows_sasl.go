package config

var (
	allMechanisms = []string{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", oauthMechanism}
	oauthOnly     = []string{oauthMechanism}
)

// saslRows are the configs of SASL authentication.
var saslRows = []Row{
	{
		Name: "sasl.enabled.mechanisms", Rule: Rule{Type: List}, Default: "SCRAM-SHA-256,SCRAM-SHA-512", PerListener: true,
		Meaning: "how clients may log in on listeners with SASL: SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER",
	},
	{
		Name: "sasl.mechanism.inter.broker.protocol", Rule: Rule{Type: String}, Default: "SCRAM-SHA-256",
		Meaning: "how brokers log in to each other, where their listener has SASL",
	},
	{
		Name: "sasl.mechanism.controller.protocol", Rule: Rule{Type: String}, Default: "SCRAM-SHA-256",
		Meaning: "how nodes log in to controllers, where their listener has SASL",
	},
	{
		Name: "admin.password", Rule: Rule{Type: Password}, Default: "",
		Meaning: "the password of user admin, who may do everything, and by whom nodes know each other; not set: there is no such user",
	},
	{
		Name: "admin.password.file", Rule: Rule{Type: String}, Default: "",
		Meaning: "the file whose first line is that password",
	},
	{
		Name: JAASFileConfig, Rule: Rule{Type: String}, Default: "",
		Meaning: "a JAAS file with a KafkaServer section, for mechanisms without a sasl.jaas.config; not set: the file that KAFKA_OPTS names",
	},
	{
		Name: ProvidersConfig, Rule: Rule{Type: List}, Default: "",
		Meaning: "names of the config providers that resolve ${NAME:...} placeholders; config.providers.NAME.class selects each one",
	},
	{
		Name: "connections.max.reauth.ms", Rule: atLeast(Duration, 0), Default: "0", PerListener: true, Mechanisms: allMechanisms,
		Meaning: "how long a login holds before the client has to log in anew; 0: as long as the connection",
	},
	{
		Name: "connection.failed.authentication.delay.ms", Rule: between(Duration, 0, intMax), Default: "100",
		Meaning: "how long a client waits for the answer that its login has failed",
	},
	{
		Name: "sasl.server.max.receive.size", Rule: atLeast(Int, 1*kib), Default: "524288", PerListener: true,
		Meaning: "the longest request of a client that has not logged in",
	},
	{
		Name: jwksURLConfig, Rule: Rule{Type: String}, Default: "", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "the JWKS with the public keys that verify OAUTHBEARER tokens: https://HOST/PATH, or file:/PATH",
	},
	{
		Name: jwksRefreshConfig, Rule: atLeast(Duration, 0), Default: "3600000", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "how often a JWKS URL is fetched again, at most once a second; a file is read every 10 seconds",
	},
	{
		Name: audienceConfig, Rule: Rule{Type: List}, Default: "", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "for whom tokens are: each names one of these words in its claim aud",
	},
	{
		Name: issuerConfig, Rule: Rule{Type: String}, Default: "", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "who makes the tokens: each names it in its claim iss",
	},
	{
		Name: "sasl.oauthbearer.sub.claim.name", Rule: Rule{Type: String}, Default: "sub", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "the claim of a token that names the user",
	},
	{
		Name: "sasl.oauthbearer.clock.skew.seconds", Rule: between(Int, 0, 3600), Default: "30", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "how far the clocks of this machine and of those who make tokens may differ",
	},
}
