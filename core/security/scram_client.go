package security

import (
	"crypto/hmac"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// ScramClient is the client's side of one login: First, Read, Prove, Check.
type ScramClient struct {
	mechanism       Scram
	nonce           string
	clientFirstBare string // without the header
	serverFirst     string
	serverSignature []byte // that the server has to give
}

// gs2NoChannelBinding is what our clients say of channel binding.
const gs2NoChannelBinding = "n,,"

// NewScramClient returns one with a nonce that nobody could foresee.
func NewScramClient(kind Scram, user, nonce string) *ScramClient {
	return &ScramClient{mechanism: kind, nonce: nonce, clientFirstBare: "n=" + encodeName(user) + ",r=" + nonce}
}

// First returns the first message.
func (c *ScramClient) First() []byte { return []byte(gs2NoChannelBinding + c.clientFirstBare) }

// Read reads the server's challenge, which says how to hash the password.
func (c *ScramClient) Read(challenge []byte) (salt []byte, iterations int, err error) {
	c.serverFirst = string(challenge)
	fields := strings.Split(c.serverFirst, ",")
	if len(fields) < 3 {
		return nil, 0, fmt.Errorf("the server answered the first message of SCRAM with %q", c.serverFirst)
	}
	nonce, hasNonce := strings.CutPrefix(fields[0], "r=")
	if !hasNonce || !strings.HasPrefix(nonce, c.nonce) || len(nonce) == len(c.nonce) {
		return nil, 0, errors.New("the server has answered somebody else's first message of SCRAM")
	}
	c.nonce = nonce
	encoded, hasSalt := strings.CutPrefix(fields[1], "s=")
	salt, err = base64.StdEncoding.DecodeString(encoded)
	if !hasSalt || err != nil {
		return nil, 0, errors.New("the server's salt can't be read")
	}
	count, _ := strings.CutPrefix(fields[2], "i=")
	if iterations, err = strconv.Atoi(count); err != nil || iterations < IterationsMin || iterations > IterationsMax {
		return nil, 0, fmt.Errorf("the server wants the password hashed %s times; %d to %d are taken", count, IterationsMin, IterationsMax)
	}
	return salt, iterations, nil
}

// Prove returns the last message, which proves that the password is known.
func (c *ScramClient) Prove(salted []byte) []byte {
	last := "c=" + base64.StdEncoding.EncodeToString([]byte(gs2NoChannelBinding)) + ",r=" + c.nonce
	authMessage := c.clientFirstBare + "," + c.serverFirst + "," + last
	key := c.mechanism.mac(salted, "Client Key")
	c.serverSignature = c.mechanism.mac(c.mechanism.mac(salted, "Server Key"), authMessage)
	proof := xor(key, c.mechanism.mac(c.mechanism.digest(key), authMessage))
	return []byte(last + ",p=" + base64.StdEncoding.EncodeToString(proof))
}

// Check reads the server's last answer. It proves that the server knows the user's credential, too.
func (c *ScramClient) Check(serverFinal []byte) error {
	encoded, ok := strings.CutPrefix(string(serverFinal), "v=")
	signature, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil || !hmac.Equal(signature, c.serverSignature) {
		return errors.New("the server does not prove that it knows this user")
	}
	return nil
}
