package config

var (
	allMechanisms = []string{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", oauthMechanism, kerberosMechanism}
	oauthOnly     = []string{oauthMechanism}
)

// saslRows are the configs of SASL authentication.
var saslRows = []Row{
	{
		Name: "sasl.enabled.mechanisms", Rule: Rule{Type: List}, Default: "SCRAM-SHA-256,SCRAM-SHA-512", PerListener: true,
		Meaning: "the mechanisms that SASL listeners accept: SCRAM-SHA-256, SCRAM-SHA-512, PLAIN, OAUTHBEARER, GSSAPI",
	},
	{
		Name: "sasl.mechanism.inter.broker.protocol", Rule: Rule{Type: String}, Default: "SCRAM-SHA-256",
		Meaning: "the SASL mechanism between brokers, if their listener uses SASL",
	},
	{
		Name: "sasl.mechanism.controller.protocol", Rule: Rule{Type: String}, Default: "SCRAM-SHA-256",
		Meaning: "the SASL mechanism for connections to controllers, if their listener uses SASL",
	},
	{
		Name: "admin.password", Rule: Rule{Type: Password}, Default: "",
		Meaning: "the password of the super user admin, as which nodes also authenticate to each other; not set: the user does not exist",
	},
	{
		Name: "admin.password.file", Rule: Rule{Type: String}, Default: "",
		Meaning: "a file whose first line is admin.password",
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
		Meaning: "how long a SASL session lasts before the client must reauthenticate; 0: no limit",
	},
	{
		Name: "connection.failed.authentication.delay.ms", Rule: between(Duration, 0, intMax), Default: "100",
		Meaning: "delay before the response to a failed authentication",
	},
	{
		Name: "sasl.server.max.receive.size", Rule: atLeast(Int, 1*kib), Default: "524288", PerListener: true,
		Meaning: "maximum request size before authentication",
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
		Meaning: "the expected audiences: a token's aud claim must contain one of them",
	},
	{
		Name: issuerConfig, Rule: Rule{Type: String}, Default: "", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "the expected issuer: a token's iss claim must equal it",
	},
	{
		Name: "sasl.oauthbearer.sub.claim.name", Rule: Rule{Type: String}, Default: "sub", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "the token claim that contains the user name",
	},
	{
		Name: "sasl.oauthbearer.clock.skew.seconds", Rule: between(Int, 0, 3600), Default: "30", PerListener: true, Mechanisms: oauthOnly,
		Meaning: "allowed clock skew between this machine and the token issuer",
	},
	{
		Name: serviceNameConfig, Rule: Rule{Type: String}, Default: "", PerListener: true, Mechanisms: []string{kerberosMechanism},
		Meaning: "the first component of the broker's Kerberos principal; not set: taken from the JAAS config",
	},
	{
		Name: "sasl.kerberos.principal.to.local.rules", Rule: Rule{Type: List, skipsEmpty: true}, Default: "DEFAULT", PerListener: true,
		Meaning: "rules that map a Kerberos principal to a user name; the first match applies, and without one the client is rejected",
	},
}
