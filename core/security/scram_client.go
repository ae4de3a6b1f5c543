package security

import (
	"crypto/hmac"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// ScramClient is the client side of one SCRAM exchange. Call First, Read, Prove and Check in that
// order.
type ScramClient struct {
	mechanism       Scram
	nonce           string
	clientFirstBare string // without the GS2 header
	serverFirst     string
	serverSignature []byte // expected from the server
}

// gs2NoChannelBinding is the GS2 header of a client without channel binding.
const gs2NoChannelBinding = "n,,"

// NewScramClient starts an exchange. The nonce must be unpredictable.
func NewScramClient(kind Scram, user, nonce string) *ScramClient {
	return &ScramClient{mechanism: kind, nonce: nonce, clientFirstBare: "n=" + encodeName(user) + ",r=" + nonce}
}

// First returns the client-first message.
func (c *ScramClient) First() []byte { return []byte(gs2NoChannelBinding + c.clientFirstBare) }

// Read parses the server-first message and returns its salt and iteration count.
func (c *ScramClient) Read(challenge []byte) (salt []byte, iterations int, err error) {
	c.serverFirst = string(challenge)
	fields := strings.Split(c.serverFirst, ",")
	if len(fields) < 3 {
		return nil, 0, fmt.Errorf("malformed SCRAM server-first message %q", c.serverFirst)
	}
	nonce, hasNonce := strings.CutPrefix(fields[0], "r=")
	if !hasNonce || !strings.HasPrefix(nonce, c.nonce) || len(nonce) == len(c.nonce) {
		return nil, 0, errors.New("the SCRAM server-first message does not extend the client's nonce")
	}
	c.nonce = nonce
	encoded, hasSalt := strings.CutPrefix(fields[1], "s=")
	salt, err = base64.StdEncoding.DecodeString(encoded)
	if !hasSalt || err != nil {
		return nil, 0, errors.New("the SCRAM server-first message has an invalid salt")
	}
	count, _ := strings.CutPrefix(fields[2], "i=")
	if iterations, err = strconv.Atoi(count); err != nil || iterations < IterationsMin || iterations > IterationsMax {
		return nil, 0, fmt.Errorf("the server requests %s SCRAM iterations; want %d to %d", count, IterationsMin, IterationsMax)
	}
	return salt, iterations, nil
}

// Prove returns the client-final message with the proof.
func (c *ScramClient) Prove(salted []byte) []byte {
	last := "c=" + base64.StdEncoding.EncodeToString([]byte(gs2NoChannelBinding)) + ",r=" + c.nonce
	authMessage := c.clientFirstBare + "," + c.serverFirst + "," + last
	key := c.mechanism.mac(salted, "Client Key")
	c.serverSignature = c.mechanism.mac(c.mechanism.mac(salted, "Server Key"), authMessage)
	proof := xor(key, c.mechanism.mac(c.mechanism.digest(key), authMessage))
	return []byte(last + ",p=" + base64.StdEncoding.EncodeToString(proof))
}

// Check verifies the server-final message, which proves that the server has the user's credential.
func (c *ScramClient) Check(serverFinal []byte) error {
	encoded, ok := strings.CutPrefix(string(serverFinal), "v=")
	signature, err := base64.StdEncoding.DecodeString(encoded)
	if !ok || err != nil || !hmac.Equal(signature, c.serverSignature) {
		return errors.New("the SCRAM server signature is invalid")
	}
	return nil
}
