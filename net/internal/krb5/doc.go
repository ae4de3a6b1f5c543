// Package krb5 implements both sides of SASL/GSSAPI (RFC 4752 and RFC 4121), and a client's requests
// to the KDC.
//
//	client                          broker
//	ticket and authenticator   ->
//	                           <-   AP-REP        only with mutual authentication
//	empty token                ->                 likewise
//	                           <-   signed offer of no security layer
//	signed choice              ->
//
// The broker needs only its keytab, and never contacts a KDC or DNS. Only AES keys are accepted.
// Addresses and authorization data in a ticket are ignored, and so is the client's authorization ID.
//
// gokrb5 provides the cryptography and the message formats. Its service package is not used, because
// it takes the client's realm from the authenticator, which the client writes. Neither is its parser
// of krb5.conf, which skips included files and rejects some valid ones, nor its client, which retries
// rejected keys in the background until the account is locked.
//
// The replay cache is in memory, and holds up to 200,000 logins per principal within clockskew.
// Further logins of that principal fail.
//
// # Logins of commands
//
//   - Keytab: keyTab, or else default_keytab_name, or else ~/krb5.keytab. It is read for each
//     login, and its highest key version is used.
//   - Rejected key: A process tries it once, and logs in again when the keytab has a new key. Each
//     new process costs one more failed login, so do not restart a failing command in a loop.
//   - The broker's realm: [domain_realm], or else default_realm and then the user's realm. Trusts
//     follow [capaths] and the KDCs' referrals.
package krb5
