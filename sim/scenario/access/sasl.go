package access

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

func loginsSetup(d *scenario.Draws) scenario.Setup {
	return withUsers(d, scenario.Setup{Brokers: 1}, scenario.Pick(d, allMechanisms, allMechanisms, "SCRAM-SHA-512,SCRAM-SHA-256")).With(
		"connections.max.reauth.ms", scenario.Pick(d, "0", "3000", "5000", "12000"), "sasl.server.max.receive.size", scenario.Pick(d, "1024", "3000"))
}

// logins has ann and bob, whose credentials stay the same. Only ann has a password for PLAIN.
type logins struct {
	r        *scenario.Run
	ann, bob *credential
	hasPlain bool
	session  time.Duration
}

func playLogins(r *scenario.Run) {
	w := &logins{
		r: r, hasPlain: r.Setting("sasl.enabled.mechanisms") == allMechanisms, session: millis(r, "connections.max.reauth.ms"),
		ann: drawCredential(r, "ann", sha256Kind).withPassword("ann's password"), bob: drawCredential(r, "bob", scenario.Pick(r, sha256Kind, sha512Kind)),
	}
	tellApart(&rules{r: r})
	w.store(w.ann)
	w.store(w.bob)
	for _, passage := range scenario.Shuffled(r, []func(){
		w.wrongFirstMessages, w.wrongLastMessages, w.wrongPlainMessages, w.replay, w.unknownUser, w.wrongOrder, w.otherMechanism,
		w.requestBehindRefusal, w.deletedMeanwhile, w.silence, w.longRequests, w.sessions, w.wrongRenewals, w.settledUser,
	}) {
		passage()
	}
}

func (w *logins) store(c *credential) {
	request := &protocol.AlterUserScramCredentialsRequest{Upsertions: []protocol.ScramCredentialUpsertion{c.upsertion()}}
	w.r.Expect(scenario.Change[protocol.Message](w.r, request, scenario.Latest))
}

// stranger connects, and may ask for the versions first.
func (w *logins) stranger(mayBeRaw bool) *login {
	l := dialUsers(w.r, 1)
	if l.isRaw = mayBeRaw && w.r.OneIn(4); w.r.OneIn(3) {
		w.r.Expect(l.ask(protocol.NewApiVersionsRequest(), 0))
	}
	return l
}

// inside returns a connection on which the user has logged in.
func (w *logins) inside(c *credential) *login {
	l := w.stranger(false)
	w.mustEnter(l, c)
	return l
}

func (w *logins) mustEnter(l *login, c *credential) {
	scenario.Same(w.r, "whether "+c.user+" is taken in", l.enter(c, w.hasPlain && c.password != "" && w.r.OneIn(4)), true)
}

func (w *logins) mustRefuse(l *login, message string) {
	w.r.Step("a client says %q", message)
	if said, isTaken := l.say(message); isTaken {
		w.r.Wrong("the broker takes the message, and answers %q", said)
	}
}

func (w *logins) wrongFirstMessages() {
	for _, message := range []string{
		"n,", "n,,n=bob", "p=tls-unique,,n=bob,r=1", "n,a=ann,n=bob,r=1", "n,,n=,r=1", "n,,n=bob,r=", "n,,n=b=ob,r=1", "n,,r=1,n=bob",
		"n,,n=bob,x=1", "n,,bob,r=1", "n,,n=bob,r=1,tokenauth=true",
	} {
		l := w.stranger(true)
		l.choose(w.bob.mechanism())
		w.mustRefuse(l, message)
	}
}

// wrongLastMessages alters one thing in each. Where that is not the proof, the proof fits the altered message.
func (w *logins) wrongLastMessages() {
	r := w.r
	withProof := func(alter func(proof []byte) []byte) func(*exchange) string {
		return func(e *exchange) string { return e.unproven() + ",p=" + encoded(alter(e.proof(e.unproven()))) }
	}
	for _, message := range []func(*exchange) string{
		func(e *exchange) string { return e.unproven() },
		func(e *exchange) string { return e.proven(e.unproven()) + "*" },
		func(e *exchange) string { return e.proven(e.unproven() + "x") },
		func(e *exchange) string { return e.proven(e.unproven()[:len(e.unproven())-r.Between(1, 24)]) },
		func(e *exchange) string { return e.proven("c=" + encoded([]byte("n,a=eve,")) + ",r=" + e.nonce) },
		func(e *exchange) string { return e.proven("c=" + encoded([]byte(e.header))) },
		func(e *exchange) string { return e.header + e.first },
		withProof(func([]byte) []byte { return nil }),
		withProof(func(p []byte) []byte { return p[:len(p)-1] }),
		withProof(func(p []byte) []byte { return append(p, 0) }),
		withProof(func(p []byte) []byte { p[r.Below(len(p))] ^= 1 << r.Below(8); return p }),
	} {
		l := w.stranger(true)
		w.mustRefuse(l, message(l.begin(w.bob)))
	}
}

func (w *logins) wrongPlainMessages() {
	if !w.hasPlain {
		return
	}
	own := w.ann.password
	for _, parts := range [][]string{
		{"bob", "ann", own},
		{administrator, "ann", own},
		{"", "ann", ""},
		{"ann", own},
		{"", "ann", own, ""},
		{"", "", own},
		scenario.Pick(w.r, []string{"", "ann", own[:len(own)-1]}, []string{"", "Ann", own}, []string{"", "ann", adminPassword}),
		{"", administrator, adminPassword[:len(adminPassword)-1]},
		{"", administrator, adminPassword + "x"},
		{"", administrator, own},
		{"", administrator, strings.ToUpper(adminPassword)},
	} {
		l := w.stranger(true)
		l.choose(plain)
		w.mustRefuse(l, strings.Join(parts, "\x00"))
	}
}

// replay says again what has let a client in.
func (w *logins) replay() {
	first, second := w.stranger(true), w.stranger(true)
	e := first.begin(w.bob)
	scenario.Same(w.r, "whether bob is taken in", first.finish(e), true)
	first.judgeUser("bob")
	second.choose(e.mechanism())
	second.say(e.header + e.first)
	w.mustRefuse(second, e.proven(e.unproven()))
}

// unknownUser looks like a user with a wrong password: it has a salt of its own that stays, and gets the same refusal.
func (w *logins) unknownUser() {
	var salts, refusals []string
	for _, user := range []string{nobody, nobody, "somebody", "bob"} {
		w.r.Step("%s logs in with a wrong password", user)
		l := w.stranger(false)
		e := l.begin(drawCredential(w.r, user, w.bob.kind))
		scenario.Same(w.r, "whether the client is taken in", l.finish(e), false)
		salts, refusals = append(salts, e.toldSalt), append(refusals, l.refusal)
	}
	if salts[0] != salts[1] || salts[1] == salts[2] || len(slices.Compact(slices.Clone(refusals))) > 1 {
		w.r.Wrong("a stranger can tell which users exist: the salts are %q, and the refusals %q", salts, refusals)
	}
}

// wrongOrder sends requests before the login is over.
func (w *logins) wrongOrder() {
	r := w.r
	r.Step("a request comes before the login")
	l := w.stranger(false)
	l.ping()
	l.awaitEndNow()

	r.Step("SaslAuthenticate comes before SaslHandshake")
	l = w.stranger(false)
	r.Expect(l.ask(&protocol.SaslAuthenticateRequest{AuthBytes: []byte("n,,n=bob,r=1")}, 1), protocol.ErrIllegalSaslState)
	l.awaitEndNow()

	r.Step("a request comes during the login")
	if l = w.stranger(false); r.OneIn(2) {
		l.choose(w.bob.mechanism())
	} else {
		l.begin(w.bob)
	}
	request := &protocol.CreateTopicsRequest{TimeoutMs: timeoutMs, Topics: []protocol.CreatableTopic{{Name: nobody, NumPartitions: 1, ReplicationFactor: 1}}}
	r.Expect(l.ask(request, scenario.Latest), protocol.ErrIllegalSaslState)
	l.awaitEndNow()
	scenario.Same(r, "whether the topic exists", r.Partition(nobody, 0) != nil, false)

	r.Step("a login begins on the listener that asks nobody")
	l = &login{line: dial(r, r.Address(1), "")}
	scenario.Same(r, "the code of SaslHandshake", l.shakeHands(w.bob.mechanism()), protocol.ErrIllegalSaslState)
}

func (w *logins) otherMechanism() {
	mechanisms := []string{"GSSAPI", "OAUTHBEARER", "SCRAM-SHA-1", ""}
	if !w.hasPlain {
		mechanisms = append(mechanisms, plain)
	}
	for _, mechanism := range mechanisms {
		w.r.Step("a client chooses %q", mechanism)
		l := w.stranger(true)
		scenario.Same(w.r, "the code of SaslHandshake", l.shakeHands(mechanism), protocol.ErrUnsupportedSaslMechanism)
		l.awaitEndNow()
	}
}

// requestBehindRefusal sends a request right behind the proof. It is served if the proof is right, and else not.
func (w *logins) requestBehindRefusal() {
	for _, c := range []*credential{w.bob, drawCredential(w.r, "bob", w.bob.kind)} {
		w.r.Step("a request comes right behind a proof, which is right: %t", c == w.bob)
		l := w.stranger(false)
		e := l.begin(c)
		proof, behind := l.send(&protocol.SaslAuthenticateRequest{AuthBytes: []byte(e.proven(e.unproven()))}, 1), l.ping()
		l.answer(proof)
		scenario.Same(w.r, "whether the request is served", l.receive(behind) != nil, c == w.bob)
	}
}

// deletedMeanwhile deletes a user between challenge and proof. Another user may get the name.
func (w *logins) deletedMeanwhile() {
	r, c := w.r, drawCredential(w.r, "eve", sha512Kind)
	w.store(c)
	l := w.stranger(true)
	e := l.begin(c)
	r.Step("a user is deleted while it logs in")
	request := &protocol.AlterUserScramCredentialsRequest{Deletions: []protocol.ScramCredentialDeletion{{Name: c.user, Mechanism: c.kind}}}
	if r.Expect(scenario.Change[protocol.Message](r, request, scenario.Latest)); r.OneIn(2) {
		w.store(drawCredential(r, c.user, c.kind))
	}
	scenario.Same(r, "whether the user is taken in", l.finish(e), false)
}

// silence takes too long to log in, whatever else the client says meanwhile.
func (w *logins) silence() {
	const patience = 10 * time.Second
	r, since := w.r, w.r.Now()
	r.Step("a client does not finish its login")
	l := w.stranger(false)
	if r.Sleep(patience / 2); r.OneIn(2) {
		l.begin(w.bob)
	}
	l.awaitEnd(since, patience)
}

// padded returns the frame of a call with so many bytes. Brokers pass over bytes behind a request.
func padded(c *call, bytes int) []byte {
	return framed(append(c.bytes, make([]byte, bytes-len(c.bytes))...))
}

// longRequests are bounded for strangers alone.
func (w *logins) longRequests() {
	most := number(w.r, "sasl.server.max.receive.size")
	for _, try := range []struct {
		l        *login
		bytes    int
		isServed bool
	}{{w.stranger(false), most, true}, {w.stranger(false), most + 1, false}, {w.inside(w.bob), 2 * most, true}} {
		w.r.Step("a request has %d bytes, and those of strangers may have %d", try.bytes, most)
		c := try.l.prepare(protocol.NewApiVersionsRequest(), 0)
		try.l.write(padded(c, try.bytes))
		scenario.Same(w.r, "whether it is served", try.l.receive(c) != nil, try.isServed)
	}
}

// sessions renews a session some times, and lets it end.
func (w *logins) sessions() {
	r, c := w.r, scenario.Pick(w.r, w.ann, w.bob)
	l := w.inside(c)
	for left := r.Below(3); ; left-- {
		r.Step("%s uses a session of %v up to its end", c.user, w.session)
		scenario.Same(r, "the lifetime of the session", l.session, w.session)
		if w.session == 0 {
			r.Sleep(11 * time.Second)
			l.judgeUser(c.user)
			scenario.Same(r, "the code of another SaslHandshake", l.shakeHands(c.mechanism()), protocol.ErrIllegalSaslState)
			return
		}
		r.Sleep(w.session - slack)
		l.judgeUser(c.user)
		if left == 0 {
			break
		}
		r.Sleep(scenario.Pick(r, 0, 2*slack)) // a client may renew a session that is over
		w.mustEnter(l, c)
	}
	r.Step("%s sends a request after its session", c.user)
	if r.Sleep(slack); r.OneIn(2) {
		l.begin(c) // half a login renews nothing
	}
	l.ping()
	l.awaitEndNow()
}

// wrongRenewals come too soon, have a wrong password, or are of another user.
func (w *logins) wrongRenewals() {
	r := w.r
	if w.session == 0 {
		return
	}
	for _, c := range []*credential{w.ann, drawCredential(r, "bob", w.bob.kind)} {
		l := w.inside(w.bob)
		r.Step("bob renews its session at once")
		scenario.Same(r, "the code of SaslHandshake", l.shakeHands(c.mechanism()), protocol.ErrIllegalSaslState)
		r.Sleep(time.Second)
		r.Step("bob renews its session with another credential, of %s", c.user)
		scenario.Same(r, "whether that is taken", l.enter(c, false), false)
	}
}

// settledUser has no session that ends: nodes log in to each other as such a user.
func (w *logins) settledUser() {
	r := w.r
	r.Step("%s logs in", administrator)
	l := w.inside(&credential{user: administrator, kind: sha256Kind, password: adminPassword})
	scenario.Same(r, fmt.Sprint("the lifetime of the session of ", administrator), l.session, 0)
	r.Sleep(w.session + slack)
	l.judgeUser(administrator)
}
