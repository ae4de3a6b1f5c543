package security

import (
	"errors"
	"strings"
)

// Bearer is the SASL mechanism in which a client presents a signed token (RFC 7628).
const Bearer = "OAUTHBEARER"

// ReadBearer parses the client's OAUTHBEARER message. actsAs is the authorization ID, or "" for the
// token's own user.
//
//	n,a=NAME,^Aauth=Bearer TOKEN^A^A
//
// Other key-value pairs are ignored.
func ReadBearer(message []byte) (token, actsAs string, err error) {
	const separator = "\x01"
	header, pairs, found := strings.Cut(string(message), separator)
	fields := strings.SplitN(header, ",", 4)
	if !found || len(fields) != 3 || fields[2] != "" || !strings.HasSuffix(pairs, separator) {
		return "", "", errors.New("the OAUTHBEARER message is truncated")
	}
	if fields[0] != "n" {
		return "", "", errors.New("channel binding is not supported")
	}
	if name, isName := strings.CutPrefix(fields[1], "a="); isName {
		if actsAs, err = decodeName(name); err != nil {
			return "", "", err
		}
	}
	for pair := range strings.SplitSeq(pairs, separator) {
		name, value, _ := strings.Cut(pair, "=")
		scheme, shown, _ := strings.Cut(value, " ")
		if name == "auth" && strings.EqualFold(scheme, "Bearer") && token == "" {
			token = strings.TrimSpace(shown)
		}
	}
	if token == "" {
		return "", "", errors.New("the OAUTHBEARER message has no token")
	}
	return token, actsAs, nil
}
