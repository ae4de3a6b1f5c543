package security

// GSSAPI is the SASL mechanism of Kerberos (RFC 4752). It needs files and the wall clock, so it is
// implemented outside core.
const GSSAPI = "GSSAPI"

// GSSAPIStep handles the next client token of one authentication. If isComplete is set, name is the
// authenticated user. Otherwise name is only for the audit log: the client's principal, if known.
// A GSSAPIStep must not be called concurrently, nor after it has completed or failed.
type GSSAPIStep func(token []byte) (response []byte, name string, isComplete bool, err error)
