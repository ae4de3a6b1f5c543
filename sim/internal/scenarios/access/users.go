package access

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model in this file tracks the current and former credentials, and the user that each
// connection has authenticated as.

// withSASL adds a SASL listener.
func withSASL(d *scenario.Draws, s scenario.Setup, mechanisms string) scenario.Setup {
	return withAuthorizer(s, false).With("admin.password", adminPassword, "sasl.enabled.mechanisms", mechanisms,
		"connection.failed.authentication.delay.ms", scenario.Pick(d, "0", "40", "300"))
}

const allMechanisms = "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN"

func usersSetup(d *scenario.Draws) scenario.Setup {
	return withSASL(d, withFrequentSnapshots(d), allMechanisms)
}

// userNames returns names that include the characters that SCRAM escapes. A credential for admin
// never takes effect, because that user is defined in the static config.
func userNames() []string { return []string{"ann", "ann,b=2C", "bob", adminUser} }

// grantIdentifyingACLs allows each user to describe only the transactional ID that equals its name.
func grantIdentifyingACLs(m *aclModel) {
	m.create(mapSlice(userNames(), func(user string) acl { return aclFor(user, allow, on(opDescribe, resourceTxnID, user)) })...)
}

// checkPrincipal uses the ACLs of grantIdentifyingACLs to determine the principal of a connection.
// The admin user may do everything.
func (l *saslClient) checkPrincipal(user string) {
	served, wanted := []string(nil), []string{user}
	if user == adminUser {
		wanted = userNames()
	}
	for _, row := range l.roundTrip(&protocol.DescribeTransactionsRequest{TransactionalIds: userNames()}, 0).(*protocol.DescribeTransactionsResponse).TransactionStates {
		if !isAuthorizationError(row.ErrorCode) {
			served = append(served, row.TransactionalId)
		}
	}
	scenario.Same(l.r, "principal of the connection", served, wanted)
}

type usersRun struct {
	r         *scenario.Run
	current   []*credential
	generated []*credential // all credentials: current, former and never accepted
	sessions  []*userSession
}

// userSession is an authenticated connection.
type userSession struct {
	*saslClient
	credential *credential
	broker     int32
	isRevoked  bool // the user's credential was deleted
	// the credential changed while the session's broker was isolated, so the name may belong to a
	// new user; or that broker has disconnected all clients
	mayClose bool
}

func playUsers(r *scenario.Run) {
	w := &usersRun{r: r}
	grantIdentifyingACLs(&aclModel{r: r})
	for range r.Between(14, 22) {
		if r.OneIn(9) {
			w.disrupt()
		}
		w.alter()
		w.checkSessions()
		w.describe()
		w.authenticate()
		w.authenticate()
	}
}

// disrupt restarts a node, or makes one miss changes while its connections stay open.
func (w *usersRun) disrupt() {
	r := w.r
	if r.Calm(); len(r.Nodes()) > 1 && len(w.sessions) > 0 && !r.OneIn(3) {
		v := scenario.Pick(r, w.sessions...)
		anonymous := dialFrom(r, r.Address(v.broker), "", 0)
		withNodeDown(r, v.broker, false, func() {
			if r.OneIn(2) && v.credential.user != adminUser { // the name is reused for a new user
				w.send(alteration{credential: v.credential, deletes: true})
				w.send(alteration{credential: randomCredential(r, v.credential.user, v.credential.kind)})
			}
			for range r.Between(2, 12) {
				w.alter()
			}
		})
		// A broker that learns that it was fenced disconnects all clients, with or without a user.
		for _, other := range w.sessions {
			other.mayClose = other.mayClose || other.broker == v.broker && anonymous.closedAt != 0
		}
		anonymous.close()
		w.checkSessions()
		return
	}
	for _, v := range w.sessions {
		v.close()
	}
	w.sessions = nil
	disruptNode(r, w.alter)
}

func (w *usersRun) find(user string, kind int8) *credential {
	for _, c := range w.current {
		if c.user == user && c.kind == kind {
			return c
		}
	}
	return nil
}

// alteration is one item of AlterUserScramCredentials and the error code that it would get on its
// own.
type alteration struct {
	*credential
	deletes bool
	code    protocol.Error
}

func (w *usersRun) randomAlteration() alteration {
	r := w.r
	a := alteration{credential: randomCredential(r, scenario.Pick(r, userNames()...), scenario.Pick(r, scramSHA256, scramSHA512)), deletes: r.OneIn(3)}
	switch old := w.find(a.user, a.kind); {
	case r.OneIn(25):
		a.user, a.code = "", protocol.ErrUnacceptableCredential
	case r.OneIn(25):
		a.kind, a.code = scenario.Pick[int8](r, 0, 3), protocol.ErrUnsupportedSaslMechanism
	case a.deletes && old == nil:
		a.code = protocol.ErrResourceNotFound
	case a.deletes:
	case r.OneIn(8):
		a.iterations, a.code = scenario.Pick[int32](r, minIterations-1, maxIterations+1), protocol.ErrUnacceptableCredential
	case r.OneIn(20):
		*scenario.Pick(r, &a.salt, &a.salted), a.code = []byte{}, protocol.ErrUnacceptableCredential
	default:
		if old != nil && r.OneIn(3) {
			a.salt, a.iterations = old.salt, old.iterations
		}
		if w.generated = append(w.generated, a.credential); r.OneIn(6) {
			a.withPassword(fmt.Sprint("password ", len(w.generated)))
		}
	}
	return a
}

func (w *usersRun) alter() { w.send(randomList(w.r, 3, w.randomAlteration)...) }

// send sends several alterations in one request. Each user's alterations are applied atomically.
func (w *usersRun) send(all ...alteration) {
	r, request := w.r, &protocol.AlterUserScramCredentialsRequest{}
	invalid, names := make(map[string][]protocol.Error), []string(nil)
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
			invalid[a.user] = append(invalid[a.user], a.code)
		}
		if slices.ContainsFunc(all[:i], func(b alteration) bool { return b.user == a.user && b.kind == a.kind }) {
			invalid[a.user] = append(invalid[a.user], protocol.ErrDuplicateResource)
		}
	}
	r.Step("alter users: %v", mapSlice(all, func(a alteration) string {
		return fmt.Sprintf("%q, mechanism %d, deleted: %t;", a.user, a.kind, a.deletes)
	}))
	response := changeOnAllBrokers[*protocol.AlterUserScramCredentialsResponse](r, request, len(invalid) < len(names))
	sameSet(r, "users in the response", mapSlice(response.Results, func(row protocol.AlterUserScramCredentialsResult) string { return row.User }), names)
	for _, row := range response.Results {
		if codes := invalid[row.User]; !slices.Contains(codes, row.ErrorCode) && (codes != nil || row.ErrorCode != protocol.ErrNone) {
			r.Wrong("user %q: got %v, want one of %v", row.User, row.ErrorCode, codes)
		}
	}
	for _, a := range all {
		if invalid[a.user] == nil {
			w.apply(a)
		}
	}
}

func (w *usersRun) apply(a alteration) {
	old := w.find(a.user, a.kind)
	if w.current = slices.DeleteFunc(w.current, func(c *credential) bool { return c == old }); !a.deletes {
		w.current = append(w.current, a.credential)
	}
	for _, v := range w.sessions {
		if v.credential.user == a.user && v.credential.kind == a.kind && a.user != adminUser {
			v.isRevoked, v.mayClose = v.isRevoked || a.deletes, v.mayClose || !w.r.IsServing(v.broker)
		}
	}
}

// checkSessions checks that deleting a credential closes its connections and that changing a
// password does not.
func (w *usersRun) checkSessions() {
	w.sessions = slices.DeleteFunc(w.sessions, func(v *userSession) bool {
		isServed := v.receive(v.ping()) != nil
		if isServed == v.isRevoked && (isServed || !v.mayClose) {
			w.r.Wrong("the connection of %q to broker %d is served: %t, but its credential is deleted: %t", v.credential.user, v.broker, isServed, v.isRevoked)
		}
		return !isServed
	})
}

// authenticate tries a credential that may or may not be current. PLAIN must match all of the
// user's credentials, and no two credentials have the same password.
func (w *usersRun) authenticate() {
	r := w.r
	if len(w.generated) == 0 {
		return
	}
	c := scenario.Pick(r, w.generated[max(0, len(w.generated)-6):]...)
	if len(w.current) > 0 && r.OneIn(3) {
		c = scenario.Pick(r, w.current...)
	}
	isPlain := c.password != "" && r.OneIn(2)
	counts := w.find(c.user, c.kind) == c && c.user != adminUser && (!isPlain || w.find(c.user, scramSHA256) == nil || w.find(c.user, scramSHA512) == nil)
	if c.user == adminUser && r.OneIn(2) {
		c, isPlain, counts = &credential{user: adminUser, kind: c.kind, password: adminPassword}, !r.OneIn(4), true
	}
	v := &userSession{credential: c, broker: scenario.Pick(r, r.Serving()...)}
	r.Step("%q authenticates on broker %d with its password for %s (PLAIN: %t)", c.user, v.broker, c.mechanism(), isPlain)
	v.saslClient = dialSASL(r, v.broker)
	v.isRaw = r.OneIn(5)
	if scenario.Same(r, "whether authentication succeeds", v.authenticate(c, isPlain), counts); counts {
		v.checkPrincipal(c.user)
		w.sessions = append(w.sessions, v)
	}
}

// describe sends DescribeUserScramCredentials for some or all users and compares the result with
// the model.
func (w *usersRun) describe() {
	r, request := w.r, &protocol.DescribeUserScramCredentialsRequest{}
	if r.OneIn(2) {
		request.Users = randomList(r, 3, func() protocol.UserName { return protocol.UserName{Name: scenario.Pick(r, userNames()...)} })
	}
	var wanted []protocol.DescribeUserScramCredentialsResult
	for _, user := range userNames() {
		row := protocol.DescribeUserScramCredentialsResult{User: user}
		for _, kind := range []int8{scramSHA256, scramSHA512} {
			if c := w.find(user, kind); c != nil {
				row.CredentialInfos = append(row.CredentialInfos, protocol.CredentialInfo{Mechanism: kind, Iterations: c.iterations})
			}
		}
		switch requested := len(slices.DeleteFunc(slices.Clone(request.Users), func(u protocol.UserName) bool { return u.Name != user })); {
		case requested > 1:
			row.ErrorCode, row.CredentialInfos = protocol.ErrDuplicateResource, nil
		case requested == 0 && (request.Users != nil || row.CredentialInfos == nil):
			continue
		case row.CredentialInfos == nil:
			row.ErrorCode = protocol.ErrResourceNotFound
		}
		wanted = append(wanted, row)
	}
	reported := scenario.Call[*protocol.DescribeUserScramCredentialsResponse](r.Any(), request, scenario.Latest).Results
	for i := range reported {
		reported[i].ErrorMessage = protocol.NullString{}
	}
	sameSet(r, fmt.Sprintf("credentials of %v", request.Users), reported, wanted)
}
