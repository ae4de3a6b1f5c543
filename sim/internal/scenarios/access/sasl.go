package access

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func saslSetup(d *scenario.Draws) scenario.Setup {
	return withSASL(d, scenario.Setup{Brokers: 1}, scenario.Pick(d, allMechanisms, allMechanisms, "SCRAM-SHA-512,SCRAM-SHA-256")).With(
		"connections.max.reauth.ms", scenario.Pick(d, "0", "3000", "5000", "12000"), "sasl.server.max.receive.size", scenario.Pick(d, "1024", "3000"))
}

// saslRun tests SASL with the users ann and bob, whose credentials never change. Only ann has a
// password for PLAIN.
type saslRun struct {
	r               *scenario.Run
	ann, bob        *credential
	hasPlain        bool
	sessionLifetime time.Duration
}

func playSASL(r *scenario.Run) {
	w := &saslRun{
		r: r, hasPlain: r.Setting("sasl.enabled.mechanisms") == allMechanisms, sessionLifetime: durationConfig(r, "connections.max.reauth.ms"),
		ann: randomCredential(r, "ann", scramSHA256).withPassword("ann's password"), bob: randomCredential(r, "bob", scenario.Pick(r, scramSHA256, scramSHA512)),
	}
	grantIdentifyingACLs(&aclModel{r: r})
	w.store(w.ann)
	w.store(w.bob)
	for _, part := range scenario.Shuffled(r, []func(){
		w.invalidFirstMessages, w.invalidFinalMessages, w.invalidPlainMessages, w.replay, w.unknownUser, w.outOfOrderRequests, w.unsupportedMechanism,
		w.requestAfterProof, w.deletedDuringExchange, w.authenticationTimeout, w.oversizedRequests, w.reauthentication, w.invalidReauthentication, w.staticUser,
	}) {
		part()
	}
}

func (w *saslRun) store(c *credential) {
	request := &protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{c.upsertion()}}
	w.r.Expect(scenario.CallController[protocol.Message](w.r, request, scenario.Latest))
}

// dialUnauthenticated connects and sometimes sends ApiVersions first.
func (w *saslRun) dialUnauthenticated(mayBeRaw bool) *saslClient {
	l := dialSASL(w.r, 1)
	if l.isRaw = mayBeRaw && w.r.OneIn(4); w.r.OneIn(3) {
		w.r.Expect(l.roundTrip(protocol.NewApiVersionsRequest(), 0))
	}
	return l
}

// dialAuthenticated returns a connection that is authenticated with the credential.
func (w *saslRun) dialAuthenticated(c *credential) *saslClient {
	l := w.dialUnauthenticated(false)
	w.mustAuthenticate(l, c)
	return l
}

func (w *saslRun) mustAuthenticate(l *saslClient, c *credential) {
	scenario.Same(w.r, "whether "+c.user+" is authenticated", l.authenticate(c, w.hasPlain && c.password != "" && w.r.OneIn(4)), true)
}

func (w *saslRun) mustReject(l *saslClient, message string) {
	w.r.Step("a client sends the token %q", message)
	if output, isAccepted := l.sendToken(message); isAccepted {
		w.r.Wrong("the broker accepted the token and responded with %q", output)
	}
}

func (w *saslRun) invalidFirstMessages() {
	for _, message := range []string{
		"n,", "n,,n=bob", "p=tls-unique,,n=bob,r=1", "n,a=ann,n=bob,r=1", "n,,n=,r=1", "n,,n=bob,r=", "n,,n=b=ob,r=1", "n,,r=1,n=bob",
		"n,,n=bob,x=1", "n,,bob,r=1", "n,,n=bob,r=1,tokenauth=true",
	} {
		l := w.dialUnauthenticated(true)
		l.mustHandshake(w.bob.mechanism())
		w.mustReject(l, message)
	}
}

// invalidFinalMessages sends client-final messages that each have one field altered. Unless that
// field is the proof, the proof is valid for the altered message.
func (w *saslRun) invalidFinalMessages() {
	r := w.r
	withProof := func(alter func(proof []byte) []byte) func(*scramExchange) string {
		return func(e *scramExchange) string {
			return e.finalWithoutProof() + ",p=" + base64Of(alter(e.proof(e.finalWithoutProof())))
		}
	}
	for _, message := range []func(*scramExchange) string{
		func(e *scramExchange) string { return e.finalWithoutProof() },
		func(e *scramExchange) string { return e.finalMessage(e.finalWithoutProof()) + "*" },
		func(e *scramExchange) string { return e.finalMessage(e.finalWithoutProof() + "x") },
		func(e *scramExchange) string {
			return e.finalMessage(e.finalWithoutProof()[:len(e.finalWithoutProof())-r.Between(1, 24)])
		},
		func(e *scramExchange) string {
			return e.finalMessage("c=" + base64Of([]byte("n,a=eve,")) + ",r=" + e.nonce)
		},
		func(e *scramExchange) string { return e.finalMessage("c=" + base64Of([]byte(e.header))) },
		func(e *scramExchange) string { return e.header + e.firstBare },
		withProof(func([]byte) []byte { return nil }),
		withProof(func(p []byte) []byte { return p[:len(p)-1] }),
		withProof(func(p []byte) []byte { return append(p, 0) }),
		withProof(func(p []byte) []byte { p[r.Below(len(p))] ^= 1 << r.Below(8); return p }),
	} {
		l := w.dialUnauthenticated(true)
		w.mustReject(l, message(l.startScram(w.bob)))
	}
}

func (w *saslRun) invalidPlainMessages() {
	if !w.hasPlain {
		return
	}
	own := w.ann.password
	for _, parts := range [][]string{
		{"bob", "ann", own},
		{adminUser, "ann", own},
		{"", "ann", ""},
		{"ann", own},
		{"", "ann", own, ""},
		{"", "", own},
		scenario.Pick(w.r, []string{"", "ann", own[:len(own)-1]}, []string{"", "Ann", own}, []string{"", "ann", adminPassword}),
		{"", adminUser, adminPassword[:len(adminPassword)-1]},
		{"", adminUser, adminPassword + "x"},
		{"", adminUser, own},
		{"", adminUser, strings.ToUpper(adminPassword)},
	} {
		l := w.dialUnauthenticated(true)
		l.mustHandshake(plain)
		w.mustReject(l, strings.Join(parts, "\x00"))
	}
}

// replay resends the messages of a successful authentication.
func (w *saslRun) replay() {
	first, second := w.dialUnauthenticated(true), w.dialUnauthenticated(true)
	e := first.startScram(w.bob)
	scenario.Same(w.r, "whether bob is authenticated", first.finishScram(e), true)
	first.checkPrincipal("bob")
	second.mustHandshake(e.mechanism())
	second.sendToken(e.header + e.firstBare)
	w.mustReject(second, e.finalMessage(e.finalWithoutProof()))
}

// unknownUser checks that an unknown user is indistinguishable from one with a wrong password: it
// has its own stable salt and gets the same error.
func (w *saslRun) unknownUser() {
	var salts, rejections []string
	for _, user := range []string{nobody, nobody, "somebody", "bob"} {
		w.r.Step("%s authenticates with a wrong password", user)
		l := w.dialUnauthenticated(false)
		e := l.startScram(randomCredential(w.r, user, w.bob.kind))
		scenario.Same(w.r, "whether the client is authenticated", l.finishScram(e), false)
		salts, rejections = append(salts, e.serverSalt), append(rejections, l.lastError)
	}
	if salts[0] != salts[1] || salts[1] == salts[2] || len(slices.Compact(slices.Clone(rejections))) > 1 {
		w.r.Wrong("an unauthenticated client can tell which users exist: salts %q, errors %q", salts, rejections)
	}
}

// outOfOrderRequests sends requests before authentication is complete.
func (w *saslRun) outOfOrderRequests() {
	r := w.r
	r.Step("send a request before authentication")
	l := w.dialUnauthenticated(false)
	l.ping()
	l.awaitImmediateClose()

	r.Step("send SaslAuthenticate before SaslHandshake")
	l = w.dialUnauthenticated(false)
	r.Expect(l.roundTrip(&protocol.SaslAuthenticateRequest{AuthBytes: []byte("n,,n=bob,r=1")}, 1), protocol.ErrIllegalSaslState)
	l.awaitImmediateClose()

	r.Step("send a request during authentication")
	if l = w.dialUnauthenticated(false); r.OneIn(2) {
		l.mustHandshake(w.bob.mechanism())
	} else {
		l.startScram(w.bob)
	}
	request := &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: []protocol.CreatableTopic{{Name: nobody, NumPartitions: 1, ReplicationFactor: 1}}}
	r.Expect(l.roundTrip(request, scenario.Latest), protocol.ErrIllegalSaslState)
	l.awaitImmediateClose()
	scenario.Same(r, "whether the topic exists", r.Partition(nobody, 0) != nil, false)

	r.Step("send SaslHandshake to a listener without SASL")
	l = &saslClient{rawConn: dial(r, r.Address(1), "")}
	scenario.Same(r, "SaslHandshake error code", l.handshake(w.bob.mechanism()), protocol.ErrIllegalSaslState)
}

func (w *saslRun) unsupportedMechanism() {
	mechanisms := []string{"GSSAPI", "OAUTHBEARER", "SCRAM-SHA-1", ""}
	if !w.hasPlain {
		mechanisms = append(mechanisms, plain)
	}
	for _, mechanism := range mechanisms {
		w.r.Step("a client selects the mechanism %q", mechanism)
		l := w.dialUnauthenticated(true)
		scenario.Same(w.r, "SaslHandshake error code", l.handshake(mechanism), protocol.ErrUnsupportedSaslMechanism)
		l.awaitImmediateClose()
	}
}

// requestAfterProof pipelines a request behind the proof. The request must be served if and only if
// the proof is valid.
func (w *saslRun) requestAfterProof() {
	for _, c := range []*credential{w.bob, randomCredential(w.r, "bob", w.bob.kind)} {
		w.r.Step("pipeline a request behind a proof (valid: %t)", c == w.bob)
		l := w.dialUnauthenticated(false)
		e := l.startScram(c)
		proof, behind := l.send(&protocol.SaslAuthenticateRequest{AuthBytes: []byte(e.finalMessage(e.finalWithoutProof()))}, 1), l.ping()
		l.mustReceive(proof)
		scenario.Same(w.r, "whether the request is served", l.receive(behind) != nil, c == w.bob)
	}
}

// deletedDuringExchange deletes a user between the challenge and the proof. The name may be reused
// for a new user.
func (w *saslRun) deletedDuringExchange() {
	r, c := w.r, randomCredential(w.r, "eve", scramSHA512)
	w.store(c)
	l := w.dialUnauthenticated(true)
	e := l.startScram(c)
	r.Step("a user is deleted during authentication")
	request := &protocol.AlterUserScramCredentialsRequest{Deletions: []protocol.ScramCredentialDeletion{{Name: c.user, Mechanism: c.kind}}}
	if r.Expect(scenario.CallController[protocol.Message](r, request, scenario.Latest)); r.OneIn(2) {
		w.store(randomCredential(r, c.user, c.kind))
	}
	scenario.Same(r, "whether the user is authenticated", l.finishScram(e), false)
}

// authenticationTimeout checks that authentication times out regardless of what else the client
// sends.
func (w *saslRun) authenticationTimeout() {
	const patience = 10 * time.Second
	r, since := w.r, w.r.Now()
	r.Step("a client does not complete authentication")
	l := w.dialUnauthenticated(false)
	if r.Sleep(patience / 2); r.OneIn(2) {
		l.startScram(w.bob)
	}
	l.awaitClose(since, patience)
}

// padded returns the frame of a call padded to the given size. Brokers ignore trailing bytes after
// a request.
func padded(c *call, bytes int) []byte {
	return framed(append(c.bytes, make([]byte, bytes-len(c.bytes))...))
}

// oversizedRequests checks that the smaller request size limit applies only to unauthenticated
// clients.
func (w *saslRun) oversizedRequests() {
	limit := intConfig(w.r, "sasl.server.max.receive.size")
	for _, try := range []struct {
		l        *saslClient
		bytes    int
		isServed bool
	}{{w.dialUnauthenticated(false), limit, true}, {w.dialUnauthenticated(false), limit + 1, false}, {w.dialAuthenticated(w.bob), 2 * limit, true}} {
		w.r.Step("send a request of %d bytes; the limit before authentication is %d", try.bytes, limit)
		c := try.l.prepare(protocol.NewApiVersionsRequest(), 0)
		try.l.write(padded(c, try.bytes))
		scenario.Same(w.r, "whether the request is served", try.l.receive(c) != nil, try.isServed)
	}
}

// reauthentication renews a session several times and then lets it expire.
func (w *saslRun) reauthentication() {
	r, c := w.r, scenario.Pick(w.r, w.ann, w.bob)
	l := w.dialAuthenticated(c)
	for left := r.Below(3); ; left-- {
		r.Step("%s uses a session of %v until it expires", c.user, w.sessionLifetime)
		scenario.Same(r, "session lifetime", l.sessionLifetime, w.sessionLifetime)
		if w.sessionLifetime == 0 {
			r.Sleep(11 * time.Second)
			l.checkPrincipal(c.user)
			scenario.Same(r, "error code of a second SaslHandshake", l.handshake(c.mechanism()), protocol.ErrIllegalSaslState)
			return
		}
		r.Sleep(w.sessionLifetime - slack)
		l.checkPrincipal(c.user)
		if left == 0 {
			break
		}
		r.Sleep(scenario.Pick(r, 0, 2*slack)) // a client may renew an expired session
		w.mustAuthenticate(l, c)
	}
	r.Step("%s sends a request after its session expired", c.user)
	if r.Sleep(slack); r.OneIn(2) {
		l.startScram(c) // an incomplete exchange does not renew the session
	}
	l.ping()
	l.awaitImmediateClose()
}

// invalidReauthentication re-authenticates too soon, with a wrong password, or as a different user.
func (w *saslRun) invalidReauthentication() {
	r := w.r
	if w.sessionLifetime == 0 {
		return
	}
	for _, c := range []*credential{w.ann, randomCredential(r, "bob", w.bob.kind)} {
		l := w.dialAuthenticated(w.bob)
		r.Step("bob re-authenticates immediately")
		scenario.Same(r, "SaslHandshake error code", l.handshake(c.mechanism()), protocol.ErrIllegalSaslState)
		r.Sleep(time.Second)
		r.Step("bob re-authenticates with a different credential, of %s", c.user)
		scenario.Same(r, "whether re-authentication succeeds", l.authenticate(c, false), false)
	}
}

// staticUser checks that the session of a statically configured user never expires. Nodes
// authenticate to each other as such a user.
func (w *saslRun) staticUser() {
	r := w.r
	r.Step("%s authenticates", adminUser)
	l := w.dialAuthenticated(&credential{user: adminUser, kind: scramSHA256, password: adminPassword})
	scenario.Same(r, fmt.Sprint("session lifetime of ", adminUser), l.sessionLifetime, 0)
	r.Sleep(w.sessionLifetime + slack)
	l.checkPrincipal(adminUser)
}
