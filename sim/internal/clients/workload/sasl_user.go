package workload

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/clients/client"
	"barnabas/sim/plan"
)

// SASLUserPlan configures a user whose SCRAM credentials are created and deleted during the run.
type SASLUserPlan struct {
	plan.SASLUser
	Listeners []string // addresses of the brokers' SASL listeners
	Admin     security.Login
	StopAt    task.Instant
	// MayHaveRepeated reports whether a broker may have forwarded the deletion twice since the given
	// time, after the first attempt took effect.
	MayHaveRepeated func(deletion protocol.ScramCredentialDeletion, since task.Instant) bool
	// MayBeStale reports whether the broker with the given listener was fenced at any point since
	// the given time. Such a broker may use stale credentials.
	MayBeStale func(listener string, since task.Instant) bool
	// KeepsConnections reports whether the broker with the given listener has had no reason to
	// close connections since the given time, other than an expired session.
	KeepsConnections func(listener string, since task.Instant) bool
	SessionLifetime  time.Duration // connections.max.reauth.ms; 0: unlimited
}

// saslUser runs the steps of a SASLUserPlan, as both the user and the administrator. The two take
// turns, so it is always known whether the user must be served. If an administrator's request has
// an unknown outcome, the workload continues as a new user.
type saslUser struct {
	client      *client.Client
	plan        *SASLUserPlan
	task        *task.Task
	step        plan.SASLUserAction
	userNumber  int
	credentials *security.Login // nil if the user was never created
	exists      bool
	changedAt   task.Instant // when the last credential change began
	adminConns  []*wire.Peer // by listener
	userConns   []*wire.Peer // by listener; nil if not connected
}

// StartSASLUser starts a task that runs the steps of p.
func StartSASLUser(c *client.Client, p SASLUserPlan) {
	g := &saslUser{client: c, plan: &p, adminConns: make([]*wire.Peer, len(p.Listeners)), userConns: make([]*wire.Peer, len(p.Listeners))}
	c.Go("visit as "+p.User, func(t *task.Task) {
		g.task = t
		for _, v := range p.Actions {
			t.Sleep(task.Instant(0).Add(v.At))
			if c.Now() >= p.StopAt {
				break
			}
			switch g.step = v; v.Kind {
			case "make":
				g.upsertUser()
			case "remove":
				g.deleteUser()
			case "ask":
				g.requestAnyBroker()
			case "guess":
				g.tryWrongPassword()
			case "return":
				g.reconnect()
			case "renew":
				g.reauthenticate()
			}
		}
		for i := range p.Listeners {
			g.closeConn(&g.adminConns[i])
			g.closeConn(&g.userConns[i])
		}
	})
}

func (g *saslUser) random(n, key uint64) uint64 {
	return g.client.Random(n, StreamSASLUser, g.plan.ID, g.step.ID, key)
}

func (g *saslUser) closeConn(p **wire.Peer) {
	if *p != nil {
		(*p).Close()
		*p = nil
	}
}

// name returns the current user name.
func (g *saslUser) name() string { return fmt.Sprintf("%s-%d", g.plan.User, g.userNumber) }

// send sends a request over *conn, connecting and authenticating first if necessary. It closes the
// connection after an error.
func (g *saslUser) send(listener int, conn **wire.Peer, as *security.Login, m protocol.Message) (protocol.Message, error) {
	if *conn == nil {
		*conn = wire.NewPeer(wire.WithSASL(g.client.Env(), as), g.plan.Listeners[listener], "visitor", client.MaxFrameBytes, nil)
	}
	api, _ := protocol.APIByKey(m.APIKey())
	g.client.Hooks().CountRequest(api.Key, api.Max)
	reply, err := (*conn).Send(m, api.Max, saslRequestTimeout).Wait(g.task)
	g.client.Hooks().CountOperation()
	if err != nil {
		g.closeConn(conn)
		if !client.IsNetworkError(err) && !errors.Is(err, wire.ErrAuthenticationFailed) && !errors.Is(err, wire.ErrServerNotVerified) {
			g.client.Hooks().Violate("UnexpectedError", fmt.Sprintf("user %s: %s: invalid response: %v",
				as.User, api.Name, err))
		}
		return nil, err
	}
	defer reply.Release()
	return reply.Message, nil
}

// saslRequestTimeout is longer than it takes to fence an unresponsive broker, because a credential
// change blocks until all unfenced brokers have it.
const saslRequestTimeout = 40 * time.Second

// alterCredentials changes the user's credentials as the administrator, and reports whether the
// change certainly took effect. Otherwise it switches to a new user.
func (g *saslUser) alterCredentials(m *protocol.AlterUserScramCredentialsRequest) bool {
	listener := int(g.random(uint64(len(g.plan.Listeners)), 1))
	g.changedAt = g.client.Now()
	response, err := g.send(listener, &g.adminConns[listener], &g.plan.Admin, m)
	if errors.Is(err, wire.ErrAuthenticationFailed) {
		g.reportViolation("UserRefused", listener, "the administrator failed to authenticate: %v", err)
	}
	if err == nil {
		row := response.(*protocol.AlterUserScramCredentialsResponse).Results[0]
		switch row.ErrorCode {
		case protocol.ErrNone:
			return true
		case protocol.ErrNotController, protocol.ErrRequestTimedOut, protocol.ErrKafkaStorageError:
		// a broker may have forwarded the request twice, and the first attempt succeeded
		case protocol.ErrResourceNotFound:
			if len(m.Deletions) == 0 || !g.plan.MayHaveRepeated(m.Deletions[0], g.changedAt) {
				g.reportViolation("WrongAnswer", listener, "altering the credentials of user %s: %v",
					g.name(), row.ErrorCode)
			}
		default:
			g.reportViolation("WrongAnswer", listener, "altering the credentials of user %s: %v",
				g.name(), row.ErrorCode)
		}
	}
	g.userNumber++
	g.credentials, g.exists = nil, false
	for i := range g.userConns {
		g.closeConn(&g.userConns[i])
	}
	return false
}

func (g *saslUser) reportViolation(invariant string, listener int, format string, args ...any) {
	g.client.Hooks().Violate(invariant, g.plan.Listeners[listener]+": "+fmt.Sprintf(format, args...))
}

// upsertUser creates the user or changes its password.
func (g *saslUser) upsertUser() {
	kind := security.Scrams()[g.random(2, 2)]
	login := &security.Login{Mechanism: kind.String(), User: g.name(), Password: fmt.Sprint("password ", g.step.ID)}
	salt := []byte(login.Password)
	salted := kind.Salt(login.Password, salt, security.IterationsMin)
	login.Remember(salt, security.IterationsMin, salted)
	m := protocol.NewAlterUserScramCredentialsRequest()
	m.Upsertions = []protocol.ScramCredentialUpsertion{{
		Name: login.User, Mechanism: int8(kind), Iterations: security.IterationsMin, Salt: salt, SaltedPassword: salted,
	}}
	// keep only one mechanism per user
	if g.credentials != nil && g.exists && g.credentials.Mechanism != login.Mechanism {
		m.Deletions = []protocol.ScramCredentialDeletion{{Name: login.User, Mechanism: int8(scramMechanism(g.credentials))}}
	}
	if !g.alterCredentials(m) {
		return
	}
	g.credentials, g.exists = login, true
	for i := range g.userConns { // these would reauthenticate with the old password
		g.closeConn(&g.userConns[i])
	}
}

func scramMechanism(l *security.Login) security.Scram {
	kind, _ := security.FindScram(l.Mechanism)
	return kind
}

func (g *saslUser) deleteUser() {
	if !g.exists {
		return
	}
	m := protocol.NewAlterUserScramCredentialsRequest()
	m.Deletions = []protocol.ScramCredentialDeletion{{Name: g.credentials.User, Mechanism: int8(scramMechanism(g.credentials))}}
	if !g.alterCredentials(m) {
		return
	}
	g.exists = false
	for listener := range g.userConns { // existing connections must lose access too
		if g.userConns[listener] != nil {
			g.checkAccess(listener)
		}
	}
}

func (g *saslUser) requestAnyBroker() {
	if g.credentials != nil {
		g.checkAccess(int(g.random(uint64(len(g.plan.Listeners)), 1)))
	}
}

// checkAccess sends a request as the user and checks that it is served if and only if the user
// exists.
func (g *saslUser) checkAccess(listener int) {
	_, err := g.send(listener, &g.userConns[listener], g.credentials, protocoltest.MetadataWithoutAutoCreate())
	isBehind := g.plan.MayBeStale(g.plan.Listeners[listener], g.changedAt)
	switch {
	case err == nil && !g.exists && !isBehind:
		g.reportViolation("StrangerServed", listener, "user %s was deleted, but still authenticates",
			g.credentials.User)
	case errors.Is(err, wire.ErrAuthenticationFailed) && g.exists && !isBehind:
		g.reportViolation("UserRefused", listener, "user %s exists, but failed to authenticate: %v",
			g.credentials.User, err)
	case errors.Is(err, wire.ErrServerNotVerified) && g.exists && !isBehind:
		g.reportViolation("UserRefused", listener, "user %s exists, but the broker's SCRAM signature is invalid: %v",
			g.credentials.User, err)
	case err == nil && g.exists:
		g.client.Hooks().Probe("user-served")
	case errors.Is(err, wire.ErrAuthenticationFailed):
		g.client.Hooks().Probe("user-refused")
	}
}

// tryWrongPassword checks that authentication with a wrong password fails.
func (g *saslUser) tryWrongPassword() {
	listener := int(g.random(uint64(len(g.plan.Listeners)), 1))
	mechanisms := []string{security.ScramSHA256.String(), security.ScramSHA512.String(), security.Plain}
	as := &security.Login{Mechanism: mechanisms[g.random(3, 2)], User: g.name(), Password: "wrong"}
	if g.random(4, 3) == 0 {
		as.User = g.plan.Admin.User
	}
	var conn *wire.Peer
	request := protocoltest.Metadata()
	// the broker accepted an invalid proof
	if _, err := g.send(listener, &conn, as, request); err == nil || errors.Is(err, wire.ErrServerNotVerified) {
		g.reportViolation("StrangerServed", listener, "a client authenticated without the password of user %s", as.User)
	}
	g.closeConn(&conn)
}
