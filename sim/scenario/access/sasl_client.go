package access

import (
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

// This file is the client's side of SCRAM (RFC 5802) and PLAIN (RFC 4616). It shares no code with the broker's.

// Kafka's numbers of the kinds of SCRAM.
const (
	sha256Kind int8 = 1
	sha512Kind int8 = 2
)

const (
	plain           = "PLAIN"
	iterationsLeast = 4096
	iterationsMost  = 16384
	administrator   = "admin"
	adminPassword   = "a password"
)

// credential is what a client knows of a password.
type credential struct {
	user         string
	kind         int8
	password     string // "": salted is made up, which spares the time of hashing
	salt, salted []byte // nil: as the broker's challenge says
	iterations   int32
}

// drawCredential draws one without a password.
func drawCredential(r *scenario.Run, user string, kind int8) *credential {
	c := &credential{user: user, kind: kind, iterations: scenario.Pick[int32](r, iterationsLeast, 5000, iterationsMost)}
	c.salt, c.salted = fmt.Append(nil, "salt ", r.Below(1<<30)), c.digest(fmt.Append(nil, r.Below(1<<30)))
	return c
}

// withPassword makes the credential one of a password.
func (c *credential) withPassword(password string) *credential {
	c.password, c.iterations = password, iterationsLeast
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
	if c.kind == sha512Kind {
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

func encoded(p []byte) string { return base64.StdEncoding.EncodeToString(p) }

// login is a line to the listener that asks who clients are.
type login struct {
	*line
	isRaw   bool          // messages have no header, as after SaslHandshake in version 0
	refusal string        // the text of the last refusal
	session time.Duration // that the last answer told
}

func dialUsers(r *scenario.Run, broker int32) *login {
	return &login{line: dial(r, r.UsersAddress(broker), "")}
}

// shakeHands chooses a mechanism, and returns the code of the answer.
func (l *login) shakeHands(mechanism string) protocol.Error {
	version := int16(1)
	if l.isRaw {
		version = 0
	}
	answer := l.ask(&protocol.SaslHandshakeRequest{Mechanism: mechanism}, version).(*protocol.SaslHandshakeResponse)
	if answer.ErrorCode != protocol.ErrIllegalSaslState {
		sameSet(l.r, "the mechanisms", answer.Mechanisms, strings.Split(l.r.Setting("sasl.enabled.mechanisms"), ","))
	}
	return answer.ErrorCode
}

func (l *login) choose(mechanism string) {
	scenario.Same(l.r, "the code of SaslHandshake", l.shakeHands(mechanism), protocol.ErrNone)
}

// say sends a message of the mechanism. A refusal comes after the delay of the settings, and ends the connection.
func (l *login) say(message string) (said string, isTaken bool) {
	r, sent, delay := l.r, l.r.Now(), millis(l.r, "connection.failed.authentication.delay.ms")
	if l.isRaw {
		l.write(framed([]byte(message)))
		f, has := l.next()
		if !has {
			l.awaitEnd(sent, delay)
		}
		return string(f.bytes), has
	}
	request := &protocol.SaslAuthenticateRequest{AuthBytes: []byte(message)}
	answer := l.ask(request, r.Version(request, 1, scenario.Latest)).(*protocol.SaslAuthenticateResponse)
	if l.session = time.Duration(answer.SessionLifetimeMs) * time.Millisecond; answer.ErrorCode == protocol.ErrNone {
		return string(answer.AuthBytes), true
	}
	r.Expect(answer, protocol.ErrSaslAuthenticationFailed)
	judgeTime(r, "the refusal of a login", r.Now().Sub(sent), delay)
	l.refusal = answer.ErrorMessage.Value
	l.awaitEndNow()
	return "", false
}

// exchange is a login with SCRAM that has got its challenge.
type exchange struct {
	*credential
	header, first    string // the parts of the first message
	challenge, nonce string
	toldSalt         string // in base64
	toldIterations   int
}

func saslName(user string) string { return strings.NewReplacer("=", "=3D", ",", "=2C").Replace(user) }

// begin sends a first message of SCRAM in one of its forms. Everybody gets a challenge, also who is no user.
func (l *login) begin(c *credential) *exchange {
	r, name, nonce := l.r, saslName(c.user), fmt.Sprint("nonce", l.r.Below(1<<30))
	e := &exchange{credential: c, header: scenario.Pick(r, "n,,", "n,,", "y,,", "n,a="+name+","), first: "n=" + name + ",r=" + nonce + scenario.Pick(r, "", ",x=1")}
	l.choose(c.mechanism())
	e.challenge, _ = l.say(e.header + e.first)
	fields := strings.Split(e.challenge, ",")
	if len(fields) != 3 || !strings.HasPrefix(fields[0], "r="+nonce) || fields[0] == "r="+nonce {
		r.Wrong("the challenge to %q is %q", e.header+e.first, e.challenge)
	}
	e.nonce, e.toldSalt = fields[0][2:], fields[1][2:]
	e.toldIterations, _ = strconv.Atoi(fields[2][2:])
	if c.salted == nil {
		c.salt, _ = base64.StdEncoding.DecodeString(e.toldSalt)
		c.iterations = int32(e.toldIterations)
		c.hashPassword()
	}
	return e
}

// unproven returns the last message up to its proof.
func (e *exchange) unproven() string { return "c=" + encoded([]byte(e.header)) + ",r=" + e.nonce }

func (e *exchange) said(unproven string) string { return e.first + "," + e.challenge + "," + unproven }

func (e *exchange) proof(unproven string) []byte {
	key := e.mac(e.salted, "Client Key")
	for i, b := range e.mac(e.digest(key), e.said(unproven)) {
		key[i] ^= b
	}
	return key
}

func (e *exchange) proven(unproven string) string {
	return unproven + ",p=" + encoded(e.proof(unproven))
}

// finish sends the proof, and says whether the client is taken in. Then the broker must prove that it knows the user, too.
func (l *login) finish(e *exchange) bool {
	said, isTaken := l.say(e.proven(e.unproven()))
	if isTaken {
		scenario.Same(l.r, "the broker's signature", said, "v="+encoded(e.mac(e.mac(e.salted, "Server Key"), e.said(e.unproven()))))
		scenario.Same(l.r, "the salt and the iterations", fmt.Sprint(e.toldSalt, " ", e.toldIterations), fmt.Sprint(encoded(e.salt), " ", e.iterations))
	}
	return isTaken
}

// enter logs in with SCRAM or with PLAIN, and says whether the client is taken in.
func (l *login) enter(c *credential, isPlain bool) bool {
	if !isPlain {
		return l.finish(l.begin(c))
	}
	l.choose(plain)
	_, isTaken := l.say(scenario.Pick(l.r, "", c.user) + "\x00" + c.user + "\x00" + c.password)
	return isTaken
}
