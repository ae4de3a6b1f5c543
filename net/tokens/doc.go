// Package tokens validates the JSON Web Tokens (RFC 7519) that clients present with
// SASL/OAUTHBEARER.
//
// A Validator holds the public keys of one listener, from a JWKS file or URL, and refreshes them.
// Unsigned tokens and tokens signed with a shared secret are rejected.
//
// The package does not obtain tokens.
//
// The accepted signatures are RS, PS and ES with 256, 384 or 512 bits, and EdDSA. The prefixes
// listener.name.LISTENER. and listener.name.LISTENER.oauthbearer. override the configs.
//
// # The JWKS
//
//   - Startup: requires one usable key.
//   - Refresh: hourly (sasl.oauthbearer.jwks.endpoint.refresh.ms), and on an unknown key id at most
//     every ten seconds; that client waits up to one second.
//   - Failure: the last keys stay in use, with a retry every ten seconds.
//   - Unusable key, such as RSA below 2048 bits: skipped with a warning; a JWKS without usable keys
//     revokes all.
//   - Limits: ten seconds, 1 MiB, no redirects.
//   - Private CA: ssl.truststore.location="/PATH" in the listener's JAAS config. HTTPS_PROXY is
//     honored.
//   - Other schemes: http:// warns except on localhost; file:/PATH is read every ten seconds.
package tokens
