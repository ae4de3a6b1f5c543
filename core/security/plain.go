package security

import (
	"crypto/subtle"
	"errors"
	"strings"
)

// Plain is the SASL mechanism in which a client sends its password (RFC 4616).
const Plain = "PLAIN"

// ReadPlain parses the client's PLAIN message.
func ReadPlain(message []byte) (user, password string, err error) {
	if err := checkLength("the PLAIN message", message, proofBytesMax); err != nil {
		return "", "", err
	}
	parts := strings.Split(string(message), "\x00")
	switch {
	case len(parts) != 3:
		return "", "", errors.New("the PLAIN message does not have three parts")
	case parts[1] == "" || parts[2] == "":
		return "", "", errors.New("the PLAIN message has an empty user name or password")
	case parts[0] != "" && parts[0] != parts[1]:
		return "", "", errors.New("the authorization ID must match the authenticated user")
	}
	return parts[1], parts[2], nil
}

// WritePlain returns the client's PLAIN message.
func WritePlain(user, password string) []byte { return []byte("\x00" + user + "\x00" + password) }

// SamePassword compares passwords in constant time. Timing reveals only their length.
func SamePassword(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }
