package security

import (
	"crypto/hmac"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"

	"barnabas/core/mutant"
)

// ErrAuthenticationFailed is the only error for bad credentials, so that it does not reveal which
// users exist.
var ErrAuthenticationFailed = errors.New("wrong user name or password")

// ScramServer is the broker side of one SCRAM exchange. Call BeginScram, Challenge and Finish in
// that order.
type ScramServer struct {
	User    string
	IsToken bool // User is the ID of a delegation token

	mechanism       Scram
	credential      Credential
	gs2Header       string // the client's channel binding header
	nonce           string
	clientFirstBare string // the client-first message without that header
	serverFirst     string
}

// Limits of SASL messages, which come from unauthenticated clients. The first message of SCRAM is
// kept until the exchange ends, outside the budget for requests.
const (
	firstBytesMax = 4 << 10
	proofBytesMax = 16 << 10 // the final message of SCRAM, and the message of PLAIN
)

func checkLength(what string, message []byte, limit int) error {
	if len(message) > limit {
		return fmt.Errorf("%s has %d bytes, the limit is %d", what, len(message), limit)
	}
	return nil
}

// BeginScram parses the client-first message, which names the user.
func BeginScram(kind Scram, message []byte) (*ScramServer, error) {
	if err := checkLength("the SCRAM client-first message", message, firstBytesMax); err != nil {
		return nil, err
	}
	s := &ScramServer{mechanism: kind}
	parts := strings.SplitN(string(message), ",", 3)
	if len(parts) != 3 {
		return nil, errors.New("the SCRAM client-first message is truncated")
	}
	if parts[0] != "n" && parts[0] != "y" {
		return nil, errors.New("channel binding is not supported")
	}
	s.gs2Header, s.clientFirstBare = parts[0]+","+parts[1]+",", parts[2]
	fields := strings.Split(s.clientFirstBare, ",")
	if len(fields) < 2 {
		return nil, errors.New("the SCRAM client-first message lacks a user name or nonce")
	}
	name, isName := strings.CutPrefix(fields[0], "n=")
	nonce, isNonce := strings.CutPrefix(fields[1], "r=")
	user, err := decodeName(name)
	switch {
	case !isName || !isNonce || nonce == "":
		return nil, errors.New("the SCRAM client-first message lacks a user name or nonce")
	case err != nil:
		return nil, err
	case parts[1] != "" && parts[1] != "a="+name:
		return nil, errors.New("the authorization ID must match the authenticated user")
	}
	for _, field := range fields[2:] {
		s.IsToken = s.IsToken || strings.EqualFold(field, "tokenauth=true")
	}
	s.User, s.nonce = user, nonce
	return s, nil
}

// Challenge returns the server-first message. The nonce must be unpredictable.
func (s *ScramServer) Challenge(c Credential, nonce string) []byte {
	s.credential = c
	s.nonce += nonce
	s.serverFirst = fmt.Sprintf("r=%s,s=%s,i=%d", s.nonce, base64.StdEncoding.EncodeToString(c.Salt), c.Iterations)
	return []byte(s.serverFirst)
}

// Finish verifies the client-final message and returns the server-final message. A wrong proof
// yields ErrAuthenticationFailed.
func (s *ScramServer) Finish(message []byte) ([]byte, error) {
	if err := checkLength("the SCRAM client-final message", message, proofBytesMax); err != nil {
		return nil, err
	}
	text := string(message)
	at := strings.LastIndex(text, ",p=")
	if at < 0 {
		return nil, errors.New("the SCRAM client-final message has no proof")
	}
	fields := strings.Split(text[:at], ",")
	proof, err := base64.StdEncoding.DecodeString(text[at+len(",p="):])
	switch {
	case err != nil:
		return nil, errors.New("the proof in the SCRAM client-final message is not valid base64")
	case len(fields) < 2 || fields[0] != "c="+base64.StdEncoding.EncodeToString([]byte(s.gs2Header)):
		return nil, errors.New("the channel binding in the SCRAM client-final message differs from the first message")
	// many librdkafka releases repeat their part of the nonce
	case !strings.HasPrefix(fields[1], "r=") || !strings.HasSuffix(fields[1], s.nonce):
		return nil, errors.New("the SCRAM client-final message has the wrong nonce")
	}
	authMessage := s.clientFirstBare + "," + s.serverFirst + "," + text[:at]
	signature := s.mechanism.mac(s.credential.StoredKey, authMessage)
	if len(proof) != len(signature) {
		return nil, ErrAuthenticationFailed
	}
	isValid := hmac.Equal(s.mechanism.digest(xor(proof, signature)), s.credential.StoredKey)
	if mutant.On(mutant.ProofNotChecked) {
		isValid = true
	}
	if !isValid {
		return nil, ErrAuthenticationFailed
	}
	return []byte("v=" + base64.StdEncoding.EncodeToString(s.mechanism.mac(s.credential.ServerKey, authMessage))), nil
}

func xor(a, b []byte) []byte {
	c := make([]byte, len(a))
	for i := range a {
		c[i] = a[i] ^ b[i]
	}
	return c
}

// decodeName unescapes a user name: =2C is a comma and =3D an equals sign.
func decodeName(text string) (string, error) {
	rest := strings.ReplaceAll(strings.ReplaceAll(text, "=2C", ""), "=3D", "")
	if text == "" || strings.Contains(rest, "=") {
		return "", errors.New("the SCRAM user name is empty, or has an equals sign that is not escaped as =3D")
	}
	return strings.ReplaceAll(strings.ReplaceAll(text, "=2C", ","), "=3D", "="), nil
}

func encodeName(name string) string {
	return strings.ReplaceAll(strings.ReplaceAll(name, "=", "=3D"), ",", "=2C")
}
