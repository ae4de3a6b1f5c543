// Package security implements authentication and authorization.
//
// A Principal identifies a client. It comes from SASL (scram*.go, plain.go, oauthbearer.go) or from
// a TLS certificate (PrincipalMapper). ScramServer and ScramClient are the two sides of SCRAM (RFC
// 5802), and a Credential is what a broker stores for a password. An Authorizer checks operations
// against the ACLs indexed in Rules.
//
// Nothing here blocks, generates random numbers or reads broker state: callers supply nonces and
// salts.
package security
