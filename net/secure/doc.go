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
//
// # Stores
//
// Stores are regular files of at most 16 MiB, with keys and certificates in any order. Unusable
// entries are skipped with a warning. PEM keys may be encrypted as PKCS#8, and a trust store may be
// one DER certificate. A key store used as a trust store trusts its imported certificates and each
// key's own certificate, but not the rest of that key's chain, as in Java. JCEKS and DEK-Info keys
// are rejected with a conversion command. SHA-1 signatures and negative serial numbers are
// rejected.
//
// A key store may also be a directory with the PEM files tls.key and tls.crt.
//
// # Changes at run time
//
// A broker loads another store before it accepts the config, and rejects the change with
// INVALID_CONFIG if that fails.
//
//   - A listener-prefixed config must be set per broker.
//   - Controller listeners open before the metadata is read, so their TLS configs are static. A
//     dynamic trust config without a listener prefix is rejected if a controller listener would
//     inherit it. A dynamic key store without a prefix reaches a restarted controller only after it
//     has read the metadata.
//   - If a changed trust store cannot be loaded, the listener rejects new connections instead of
//     using the old CAs. Restore the file or --unset the config.
package secure
