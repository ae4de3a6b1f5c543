package config

// tlsRows are the configs of TLS, key stores and trust stores.
var tlsRows = []Row{
	{
		Name: "ssl.keystore.location", Rule: Rule{Type: String}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the file with this broker's private key and its certificates: PEM, PKCS12 or JKS, whatever it is called",
	},
	{
		Name: "ssl.keystore.type", Rule: Rule{Type: String}, Default: "JKS", PerListener: true, Dynamic: true,
		Meaning: "not needed: the first bytes of the file tell what it is",
	},
	{
		Name: "ssl.keystore.password", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the password of that file",
	},
	{
		Name: "ssl.key.password", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the password of the private key in it; not set: the file's",
	},
	{
		Name: "ssl.keystore.key", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the private key itself, as PEM, instead of a file",
	},
	{
		Name: "ssl.keystore.certificate.chain", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "this broker's certificate itself, as PEM, and those that lead from it to an authority",
	},
	{
		Name: "ssl.truststore.location", Rule: Rule{Type: String}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the file with certificates of the authorities that vouch for clients and other brokers: PEM, PKCS12 or JKS",
	},
	{
		Name: "ssl.truststore.type", Rule: Rule{Type: String}, Default: "JKS", PerListener: true, Dynamic: true,
		Meaning: "not needed: the first bytes of the file tell what it is",
	},
	{
		Name: "ssl.truststore.password", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the password of that file",
	},
	{
		Name: "ssl.truststore.certificates", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "these certificates themselves, as PEM, instead of a file",
	},
	{
		Name: "ssl.client.auth", Rule: oneOf("none", "requested", "required"), Default: "none", PerListener: true, Dynamic: true,
		Meaning: "whether clients show a certificate; one that is shown must be vouched for",
	},
	{
		Name: "ssl.enabled.protocols", Rule: Rule{Type: List}, Default: "TLSv1.2,TLSv1.3", PerListener: true, Dynamic: true,
		Meaning: "the versions of TLS that are spoken",
	},
	{
		Name: "ssl.cipher.suites", Rule: Rule{Type: List}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "allowed cipher suites, by their IANA names; not set: all secure ones. TLS 1.3 requires TLS_AES_128_GCM_SHA256 in the list",
	},
	{
		Name: "ssl.endpoint.identification.algorithm", Rule: Rule{Type: String}, Default: "https", PerListener: true, Dynamic: true,
		Meaning: "https: another broker's certificate must name the host that was dialled; empty: any name will do",
	},
	{
		Name: "ssl.principal.mapping.rules", Rule: Rule{Type: String}, Default: "DEFAULT", PerListener: true,
		Meaning: "what a client is called that shows a certificate, by the certificate's subject: Kafka's rules; DEFAULT: the whole subject",
	},
}
