package security

import (
	"crypto/subtle"
	"errors"
	"strings"
)

// Plain is the name of the mechanism in which a client sends its password (RFC 4616).
const Plain = "PLAIN"

// ReadPlain returns who a client wants to be, and with which password.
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

// WritePlain returns the message of a client.
func WritePlain(user, password string) []byte { return []byte("\x00" + user + "\x00" + password) }

// SamePassword compares passwords. How long it takes tells nothing about them but their length.
func SamePassword(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }
