// Package security implements authentication and authorization.
//
// A Principal identifies a client. It comes from SASL (scram*.go, plain.go, oauthbearer.go,
// gssapi.go) or from a TLS certificate (PrincipalMapper). ScramServer and ScramClient are the two
// sides of SCRAM (RFC 5802), and a Credential is what a broker stores for a password. An Authorizer
// checks operations against the ACLs indexed in Rules.
//
// Nothing here blocks, generates random numbers or reads broker state: callers supply nonces and
// salts.
//
// # ACLs
//
// Deny overrides allow. Read, Write, Delete and Alter imply Describe. A regex subscription matches
// only topics that the member may describe. A stored range that Barnabas cannot parse, such as
// 010.0.0.0/8, denies every host and allows none.
//
// A starting node knows only the ACLs of its snapshot, but already serves votes. While its start
// waits for a repair of the metadata, it serves only super.users.
//
// # Node users
//
// A request that changes or deletes a node's user fails with UNACCEPTABLE_CREDENTIAL, because the
// configured password would stay valid.
//
// Nodes do not re-authenticate, so admin and the user that this node authenticates as are exempt
// from connections.max.reauth.ms. A node with a different user reconnects when its session expires.
//
// # Delegation tokens
//
// These principals may send each request:
//
//   - create: the owner, or CreateTokens on the owner
//   - renew, expire: the owner and renewers
//   - describe, which reveals the HMAC: those, the requester, Describe on the token, or
//     DescribeTokens on the owner
//
// Anonymous and token-authenticated clients may send none. Neither a node's user nor the principal
// of its certificate can own a token.
package security
