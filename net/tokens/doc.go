// Package tokens validates the JSON Web Tokens (RFC 7519) that clients present with
// SASL/OAUTHBEARER.
//
// A Validator holds the public keys of one listener, from a JWKS file or URL, and refreshes them.
// Unsigned tokens and tokens signed with a shared secret are rejected.
//
// The package does not obtain tokens.
package tokens
