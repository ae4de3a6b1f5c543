package config

// tlsRows are the configs of TLS, key stores and trust stores.
var tlsRows = []Row{
	{
		Name: "ssl.keystore.location", Rule: Rule{Type: String}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the key store with this broker's private key and certificate chain: PEM, PKCS12 or JKS, regardless of the file name",
	},
	{
		Name: "ssl.keystore.type", Rule: Rule{Type: String}, Default: "JKS", PerListener: true, Dynamic: true,
		Meaning: "not needed: the format is detected from the file's content",
	},
	{
		Name: "ssl.keystore.password", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the key store's password",
	},
	{
		Name: "ssl.key.password", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the private key's password; not set: the key store's password",
	},
	{
		Name: "ssl.keystore.key", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the private key as inline PEM, instead of a key store file",
	},
	{
		Name: "ssl.keystore.certificate.chain", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "this broker's certificate chain as inline PEM",
	},
	{
		Name: "ssl.truststore.location", Rule: Rule{Type: String}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the trust store with the CAs that sign the certificates of clients and other brokers: PEM, PKCS12 or JKS",
	},
	{
		Name: "ssl.truststore.type", Rule: Rule{Type: String}, Default: "JKS", PerListener: true, Dynamic: true,
		Meaning: "not needed: the format is detected from the file's content",
	},
	{
		Name: "ssl.truststore.password", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the trust store's password",
	},
	{
		Name: "ssl.truststore.certificates", Rule: Rule{Type: Password}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "the trusted CA certificates as inline PEM, instead of a trust store file",
	},
	{
		Name: "ssl.client.auth", Rule: oneOf("none", "requested", "required"), Default: "none", PerListener: true, Dynamic: true,
		Meaning: "whether clients present a certificate; one that is presented must be signed by a trusted CA",
	},
	{
		Name: "ssl.enabled.protocols", Rule: Rule{Type: List}, Default: "TLSv1.2,TLSv1.3", PerListener: true, Dynamic: true,
		Meaning: "the enabled TLS versions",
	},
	{
		Name: "ssl.cipher.suites", Rule: Rule{Type: List}, Default: "", PerListener: true, Dynamic: true,
		Meaning: "allowed cipher suites, by their IANA names; not set: all secure ones. TLS 1.3 requires TLS_AES_128_GCM_SHA256 in the list",
	},
	{
		Name: "ssl.endpoint.identification.algorithm", Rule: Rule{Type: String}, Default: "https", PerListener: true, Dynamic: true,
		Meaning: "https: verify that another broker's certificate covers its host name; empty: skip host name verification",
	},
	{
		Name: "ssl.principal.mapping.rules", Rule: Rule{Type: String}, Default: "DEFAULT", PerListener: true,
		Meaning: "Kafka's rules for mapping a client certificate's subject to a principal; DEFAULT: the whole subject",
	},
}
