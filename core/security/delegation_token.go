package security

// TokenHMAC returns the secret of a delegation token (KIP-48). As in Kafka it is the HMAC-SHA-512
// of the token's ID, so the metadata holds no secret, and a new key invalidates all tokens. Its
// base64 form is the token's SCRAM password.
func TokenHMAC(key, id string) []byte { return ScramSHA512.mac([]byte(key), id) }
