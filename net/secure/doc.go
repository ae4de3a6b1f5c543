// Package secure builds crypto/tls configurations from Kafka's ssl.* configs.
//
//	Reloader    holds the certificates of a listener or client, and reloads them after a renewal
//	Subject     formats a certificate's subject as Java does, for ACLs and mapping rules
//	SelfSigned  generates a CA and a certificate for evaluation and development
//
// Keys and certificates can be inline PEM or files in PEM, PKCS12 or JKS format. The format is
// detected from the content rather than from the configured store type.
//
// The package opens no connections and reads no config files.
package secure
