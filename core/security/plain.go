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
	if err := checkLength("the message of PLAIN", message, proofBytesMax); err != nil {
		return "", "", err
	}
	parts := strings.Split(string(message), "\x00")
	switch {
	case len(parts) != 3:
		return "", "", errors.New("the message of PLAIN does not have three parts")
	case parts[1] == "" || parts[2] == "":
		return "", "", errors.New("the message of PLAIN has no user name, or no password")
	case parts[0] != "" && parts[0] != parts[1]:
		return "", "", errors.New("a client can't act as another user than the one that logs in")
	}
	return parts[1], parts[2], nil
}

// WritePlain returns the client's PLAIN message.
func WritePlain(user, password string) []byte { return []byte("\x00" + user + "\x00" + password) }

// SamePassword compares passwords in constant time. Timing reveals only their length.
func SamePassword(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }
