package access

import (
	"cmp"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"hash"
	"strconv"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// This file implements the client side of SCRAM (RFC 5802) and PLAIN (RFC 4616). It shares no code
// with the broker.

// Kafka's SCRAM mechanism codes.
const (
	scramSHA256 int8 = 1
	scramSHA512 int8 = 2
)

const (
	plain         = "PLAIN"
	minIterations = 4096
	maxIterations = 16384
	adminUser     = "admin"
	adminPassword = "a password"
)

// credential is a client's view of a password.
type credential struct {
	user         string
	kind         int8
	password     string // "" if salted is random, which saves the cost of hashing
	salt, salted []byte // nil to take the salt from the broker's challenge
	iterations   int32
	isToken      bool // user is the ID of a delegation token
}

// randomCredential returns a random credential without a password.
func randomCredential(r *scenario.Run, user string, kind int8) *credential {
	c := &credential{user: user, kind: kind, iterations: scenario.Pick[int32](r, minIterations, 5000, maxIterations)}
	c.salt, c.salted = fmt.Append(nil, "salt ", r.Below(1<<30)), c.digest(fmt.Append(nil, r.Below(1<<30)))
	return c
}

// withPassword derives the credential from a password.
func (c *credential) withPassword(password string) *credential {
	c.password, c.iterations = password, minIterations
	c.hashPassword()
	return c
}

func (c *credential) hashPassword() {
	c.salted, _ = pbkdf2.Key(c.hash, c.password, c.salt, int(c.iterations), c.hash().Size())
}

func (c *credential) upsertion() protocol.ScramCredentialUpsertion {
	return protocol.ScramCredentialUpsertion{Name: c.user, Mechanism: c.kind, Iterations: c.iterations, Salt: c.salt, SaltedPassword: c.salted}
}

func (c *credential) mechanism() string { return fmt.Sprint("SCRAM-SHA-", 8*c.hash().Size()) }

func (c *credential) hash() hash.Hash {
	if c.kind == scramSHA512 {
		return sha512.New()
	}
	return sha256.New()
}

func (c *credential) digest(p []byte) []byte {
	h := c.hash()
	h.Write(p)
	return h.Sum(nil)
}

func (c *credential) mac(key []byte, text string) []byte {
	h := hmac.New(c.hash, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

func base64Of(p []byte) string { return base64.StdEncoding.EncodeToString(p) }

// saslClient is a connection to the SASL listener.
type saslClient struct {
	*rawConn
	isRaw           bool          // tokens have no request header, as after SaslHandshake version 0
	lastError       string        // the error message of the last rejection
	sessionLifetime time.Duration // from the last response
}

func dialSASL(r *scenario.Run, broker int32) *saslClient {
	return &saslClient{rawConn: dial(r, r.UsersAddress(broker), "")}
}

// handshake selects a mechanism and returns the response's error code.
func (l *saslClient) handshake(mechanism string) protocol.Error {
	version := int16(1)
	if l.isRaw {
		version = 0
	}
	response := l.roundTrip(&protocol.SaslHandshakeRequest{Mechanism: mechanism}, version).(*protocol.SaslHandshakeResponse)
	if response.ErrorCode != protocol.ErrIllegalSaslState {
		enabled := cmp.Or(l.r.Setting("listener.name.users.sasl.enabled.mechanisms"), l.r.Setting("sasl.enabled.mechanisms"))
		sameSet(l.r, "mechanisms", response.Mechanisms, strings.Split(enabled, ","))
	}
	return response.ErrorCode
}

func (l *saslClient) mustHandshake(mechanism string) {
	scenario.Same(l.r, "SaslHandshake error code", l.handshake(mechanism), protocol.ErrNone)
}

// sendToken sends a SASL token. A rejection must arrive after the configured delay and close the
// connection.
func (l *saslClient) sendToken(message string) (output string, isAccepted bool) {
	r, sent, delay := l.r, l.r.Now(), durationConfig(l.r, "connection.failed.authentication.delay.ms")
	if l.isRaw {
		l.write(framed([]byte(message)))
		f, has := l.nextFrame()
		if !has {
			l.awaitClose(sent, delay)
		}
		return string(f.bytes), has
	}
	request := &protocol.SaslAuthenticateRequest{AuthBytes: []byte(message)}
	response := l.roundTrip(request, r.Version(request, 1, scenario.Latest)).(*protocol.SaslAuthenticateResponse)
	if l.sessionLifetime = time.Duration(response.SessionLifetimeMs) * time.Millisecond; response.ErrorCode == protocol.ErrNone {
		return string(response.AuthBytes), true
	}
	r.Expect(response, protocol.ErrSaslAuthenticationFailed)
	checkDuration(r, "the authentication failure", r.Now().Sub(sent), delay)
	l.lastError = response.ErrorMessage.Value
	l.awaitImmediateClose()
	return "", false
}

// scramExchange is a SCRAM exchange that has received its challenge.
type scramExchange struct {
	*credential
	header, firstBare string // the parts of the client-first message
	challenge, nonce  string
	serverSalt        string // in base64
	serverIterations  int
}

func saslName(user string) string { return strings.NewReplacer("=", "=3D", ",", "=2C").Replace(user) }

// startScram sends a client-first message in one of its valid forms. Even unknown users must get a
// challenge.
func (l *saslClient) startScram(c *credential) *scramExchange {
	r, name, nonce := l.r, saslName(c.user), fmt.Sprint("nonce", l.r.Below(1<<30))
	e := &scramExchange{credential: c, header: scenario.Pick(r, "n,,", "n,,", "y,,", "n,a="+name+","), firstBare: "n=" + name + ",r=" + nonce + scenario.Pick(r, "", ",x=1")}
	if c.isToken {
		e.firstBare += ",tokenauth=true"
	}
	l.mustHandshake(c.mechanism())
	e.challenge, _ = l.sendToken(e.header + e.firstBare)
	fields := strings.Split(e.challenge, ",")
	if len(fields) != 3 || !strings.HasPrefix(fields[0], "r="+nonce) || fields[0] == "r="+nonce {
		r.Wrong("invalid challenge to %q: %q", e.header+e.firstBare, e.challenge)
	}
	e.nonce, e.serverSalt = fields[0][2:], fields[1][2:]
	e.serverIterations, _ = strconv.Atoi(fields[2][2:])
	if c.salted == nil {
		c.salt, _ = base64.StdEncoding.DecodeString(e.serverSalt)
		c.iterations = int32(e.serverIterations)
		c.hashPassword()
	}
	return e
}

// finalWithoutProof returns the client-final message without its proof.
func (e *scramExchange) finalWithoutProof() string {
	return "c=" + base64Of([]byte(e.header)) + ",r=" + e.nonce
}

func (e *scramExchange) authMessage(unproven string) string {
	return e.firstBare + "," + e.challenge + "," + unproven
}

func (e *scramExchange) proof(unproven string) []byte {
	key := e.mac(e.salted, "Client Key")
	for i, b := range e.mac(e.digest(key), e.authMessage(unproven)) {
		key[i] ^= b
	}
	return key
}

func (e *scramExchange) finalMessage(unproven string) string {
	return unproven + ",p=" + base64Of(e.proof(unproven))
}

// finishScram sends the proof and reports whether authentication succeeded. On success it also
// verifies the server signature.
func (l *saslClient) finishScram(e *scramExchange) bool {
	output, isAccepted := l.sendToken(e.finalMessage(e.finalWithoutProof()))
	if isAccepted {
		scenario.Same(l.r, "server signature", output, "v="+base64Of(e.mac(e.mac(e.salted, "Server Key"), e.authMessage(e.finalWithoutProof()))))
		scenario.Same(l.r, "salt and iterations", fmt.Sprint(e.serverSalt, " ", e.serverIterations), fmt.Sprint(base64Of(e.salt), " ", e.iterations))
	}
	return isAccepted
}

// authenticate runs SCRAM or PLAIN and reports whether authentication succeeded.
func (l *saslClient) authenticate(c *credential, isPlain bool) bool {
	if !isPlain {
		return l.finishScram(l.startScram(c))
	}
	l.mustHandshake(plain)
	_, isAccepted := l.sendToken(scenario.Pick(l.r, "", c.user) + "\x00" + c.user + "\x00" + c.password)
	return isAccepted
}
