package security

import (
	"errors"
	"strings"
)

// Bearer is the mechanism with which a client shows a token that somebody else has signed (RFC 7628).
const Bearer = "OAUTHBEARER"

// ReadBearer reads the only message of a login with OAUTHBEARER. actsAs is the user that the client wants to be; "": the token's.
//
//	n,a=NAME,^Aauth=Bearer TOKEN^A^A
//
// There may be more pairs of names and values, which mean nothing here.
func ReadBearer(message []byte) (token, actsAs string, err error) {
	const separator = "\x01"
	header, pairs, found := strings.Cut(string(message), separator)
	fields := strings.SplitN(header, ",", 4)
	if !found || len(fields) != 3 || fields[2] != "" || !strings.HasSuffix(pairs, separator) {
		return "", "", errors.New("the message of OAUTHBEARER is cut short")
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
		return "", "", errors.New("the message of OAUTHBEARER has no token")
	}
	return token, actsAs, nil
}
