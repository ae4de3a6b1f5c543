// Package tokens checks tokens by which clients say who they are (OAUTHBEARER): JSON web tokens (RFC 7519) that somebody else has signed.
//
// A Keeper holds the public keys of one listener, from a JWKS file or URL, and refreshes them. Unsigned
// tokens and tokens signed with a shared secret are rejected.
//
// What it does not do: it requests no tokens.
package tokens
