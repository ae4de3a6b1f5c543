package access

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model in this file knows which credentials count, which ones did before, and who has logged in on which connection.

// withUsers adds the listener that asks who clients are.
func withUsers(d *scenario.Draws, s scenario.Setup, mechanisms string) scenario.Setup {
	return guarded(s, false).With("admin.password", adminPassword, "sasl.enabled.mechanisms", mechanisms,
		"connection.failed.authentication.delay.ms", scenario.Pick(d, "0", "40", "300"))
}

const allMechanisms = "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN"

func usersSetup(d *scenario.Draws) scenario.Setup {
	return withUsers(d, snapshotting(d), allMechanisms)
}

// userNames have the characters that SCRAM writes in another way. A credential for admin never counts: that user lives in the settings.
func userNames() []string { return []string{"ann", "ann,b=2C", "bob", administrator} }

// tellApart lets each user describe the transactional id that has its name, and no other.
func tellApart(m *rules) {
	m.create(each(userNames(), func(user string) rule { return ruleFor(user, allow, on(opDescribe, ofTransaction, user)) })...)
}

// judgeUser finds out by those rights as whom the broker serves a connection. The administrator may do everything.
func (l *login) judgeUser(user string) {
	served, wanted := []string(nil), []string{user}
	if user == administrator {
		wanted = userNames()
	}
	for _, row := range l.ask(&protocol.DescribeTransactionsRequest{TransactionalIds: userNames()}, 0).(*protocol.DescribeTransactionsResponse).TransactionStates {
		if !isRefusal(row.ErrorCode) {
			served = append(served, row.TransactionalId)
		}
	}
	scenario.Same(l.r, "the user of the connection", served, wanted)
}

type users struct {
	r       *scenario.Run
	present []*credential
	drawn   []*credential // all, whether they count, did before, or never did
	visits  []*visit
}

// visit is a connection whose client has logged in.
type visit struct {
	*login
	with      *credential
	broker    int32
	isRevoked bool // its credential was deleted
	mayEnd    bool // its credential changed while its broker was away, so the user may be another one of that name
}

func playUsers(r *scenario.Run) {
	w := &users{r: r}
	tellApart(&rules{r: r})
	for range r.Between(14, 22) {
		if r.OneIn(9) {
			w.upset()
		}
		w.alter()
		w.judgeVisits()
		w.describe()
		w.logIn()
		w.logIn()
	}
}

// upset restarts a node, or has one miss changes while its connections stay.
func (w *users) upset() {
	r := w.r
	if r.Calm(); len(r.Nodes()) > 1 && len(w.visits) > 0 && !r.OneIn(3) {
		v := scenario.Pick(r, w.visits...)
		without(r, v.broker, false, func() {
			if r.OneIn(2) && v.with.user != administrator { // another user gets the name
				w.send(alteration{credential: v.with, deletes: true})
				w.send(alteration{credential: drawCredential(r, v.with.user, v.with.kind)})
			}
			for range r.Between(2, 12) {
				w.alter()
			}
		})
		w.judgeVisits()
		return
	}
	for _, v := range w.visits {
		v.close()
	}
	w.visits = nil
	upset(r, w.alter)
}

func (w *users) find(user string, kind int8) *credential {
	for _, c := range w.present {
		if c.user == user && c.kind == kind {
			return c
		}
	}
	return nil
}

// alteration is one row of AlterUserScramCredentials, and the code that it would get alone.
type alteration struct {
	*credential
	deletes bool
	code    protocol.Error
}

func (w *users) drawAlteration() alteration {
	r := w.r
	a := alteration{credential: drawCredential(r, scenario.Pick(r, userNames()...), scenario.Pick(r, sha256Kind, sha512Kind)), deletes: r.OneIn(3)}
	switch old := w.find(a.user, a.kind); {
	case r.OneIn(25):
		a.user, a.code = "", protocol.ErrUnacceptableCredential
	case r.OneIn(25):
		a.kind, a.code = scenario.Pick[int8](r, 0, 3), protocol.ErrUnsupportedSaslMechanism
	case a.deletes && old == nil:
		a.code = protocol.ErrResourceNotFound
	case a.deletes:
	case r.OneIn(8):
		a.iterations, a.code = scenario.Pick[int32](r, iterationsLeast-1, iterationsMost+1), protocol.ErrUnacceptableCredential
	case r.OneIn(20):
		*scenario.Pick(r, &a.salt, &a.salted), a.code = []byte{}, protocol.ErrUnacceptableCredential
	default:
		if old != nil && r.OneIn(3) {
			a.salt, a.iterations = old.salt, old.iterations
		}
		if w.drawn = append(w.drawn, a.credential); r.OneIn(6) {
			a.withPassword(fmt.Sprint("password ", len(w.drawn)))
		}
	}
	return a
}

func (w *users) alter() { w.send(several(w.r, 3, w.drawAlteration)...) }

// send sends some alterations at once. Each user gets all of its own, or none.
func (w *users) send(all ...alteration) {
	r, request := w.r, &protocol.AlterUserScramCredentialsRequest{}
	wrong, names := make(map[string][]protocol.Error), []string(nil)
	for i, a := range all {
		if a.deletes {
			request.Deletions = append(request.Deletions, protocol.ScramCredentialDeletion{Name: a.user, Mechanism: a.kind})
		} else {
			request.Upsertions = append(request.Upsertions, a.upsertion())
		}
		if !slices.Contains(names, a.user) {
			names = append(names, a.user)
		}
		if a.code != protocol.ErrNone {
			wrong[a.user] = append(wrong[a.user], a.code)
		}
		if slices.ContainsFunc(all[:i], func(b alteration) bool { return b.user == a.user && b.kind == a.kind }) {
			wrong[a.user] = append(wrong[a.user], protocol.ErrDuplicateResource)
		}
	}
	r.Step("alter users: %v", each(all, func(a alteration) string { return fmt.Sprintf("%q, kind %d, deleted: %t;", a.user, a.kind, a.deletes) }))
	answer := changeAll[*protocol.AlterUserScramCredentialsResponse](r, request, len(wrong) < len(names))
	sameSet(r, "the users in the answer", each(answer.Results, func(row protocol.AlterUserScramCredentialsResult) string { return row.User }), names)
	for _, row := range answer.Results {
		if codes := wrong[row.User]; !slices.Contains(codes, row.ErrorCode) && (codes != nil || row.ErrorCode != protocol.ErrNone) {
			r.Wrong("user %q is answered with %v, and its errors are %v", row.User, row.ErrorCode, codes)
		}
	}
	for _, a := range all {
		if wrong[a.user] == nil {
			w.apply(a)
		}
	}
}

func (w *users) apply(a alteration) {
	old := w.find(a.user, a.kind)
	if w.present = slices.DeleteFunc(w.present, func(c *credential) bool { return c == old }); !a.deletes {
		w.present = append(w.present, a.credential)
	}
	for _, v := range w.visits {
		if v.with.user == a.user && v.with.kind == a.kind && a.user != administrator {
			v.isRevoked, v.mayEnd = v.isRevoked || a.deletes, v.mayEnd || !w.r.IsServing(v.broker)
		}
	}
}

// judgeVisits looks at the connections: a deleted credential ends them, and a new password does not.
func (w *users) judgeVisits() {
	w.visits = slices.DeleteFunc(w.visits, func(v *visit) bool {
		isServed := v.receive(v.ping()) != nil
		if isServed == v.isRevoked && (isServed || !v.mayEnd) {
			w.r.Wrong("the connection of %q to broker %d is served: %t, and its credential is deleted: %t", v.with.user, v.broker, isServed, v.isRevoked)
		}
		return !isServed
	})
}

// logIn tries a credential, which may count or not. PLAIN must match all credentials of the user, and no two have the same password.
func (w *users) logIn() {
	r := w.r
	if len(w.drawn) == 0 {
		return
	}
	c := scenario.Pick(r, w.drawn[max(0, len(w.drawn)-6):]...)
	if len(w.present) > 0 && r.OneIn(3) {
		c = scenario.Pick(r, w.present...)
	}
	isPlain := c.password != "" && r.OneIn(2)
	counts := w.find(c.user, c.kind) == c && c.user != administrator && (!isPlain || w.find(c.user, sha256Kind) == nil || w.find(c.user, sha512Kind) == nil)
	if c.user == administrator && r.OneIn(2) {
		c, isPlain, counts = &credential{user: administrator, kind: c.kind, password: adminPassword}, !r.OneIn(4), true
	}
	v := &visit{with: c, broker: scenario.Pick(r, r.Serving()...)}
	r.Step("%q logs in at broker %d with its password for %s, by PLAIN: %t", c.user, v.broker, c.mechanism(), isPlain)
	v.login = dialUsers(r, v.broker)
	v.isRaw = r.OneIn(5)
	if scenario.Same(r, "whether the login succeeds", v.enter(c, isPlain), counts); counts {
		v.judgeUser(c.user)
		w.visits = append(w.visits, v)
	}
}

// describe asks for some users, or for all.
func (w *users) describe() {
	r, request := w.r, &protocol.DescribeUserScramCredentialsRequest{}
	if r.OneIn(2) {
		request.Users = several(r, 3, func() protocol.UserName { return protocol.UserName{Name: scenario.Pick(r, userNames()...)} })
	}
	var wanted []protocol.DescribeUserScramCredentialsResult
	for _, user := range userNames() {
		row := protocol.DescribeUserScramCredentialsResult{User: user}
		for _, kind := range []int8{sha256Kind, sha512Kind} {
			if c := w.find(user, kind); c != nil {
				row.CredentialInfos = append(row.CredentialInfos, protocol.CredentialInfo{Mechanism: kind, Iterations: c.iterations})
			}
		}
		switch asked := len(slices.DeleteFunc(slices.Clone(request.Users), func(u protocol.UserName) bool { return u.Name != user })); {
		case asked > 1:
			row.ErrorCode, row.CredentialInfos = protocol.ErrDuplicateResource, nil
		case asked == 0 && (request.Users != nil || row.CredentialInfos == nil):
			continue
		case row.CredentialInfos == nil:
			row.ErrorCode = protocol.ErrResourceNotFound
		}
		wanted = append(wanted, row)
	}
	told := scenario.Ask[*protocol.DescribeUserScramCredentialsResponse](r.Any(), request, scenario.Latest).Results
	for i := range told {
		told[i].ErrorMessage = protocol.NullString{}
	}
	sameSet(r, fmt.Sprintf("the credentials of %v", request.Users), told, wanted)
}
