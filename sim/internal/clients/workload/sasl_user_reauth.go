package workload

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/sim/simnet"
)

// reconnect opens a new connection and authenticates, possibly long after the password was set.
func (g *saslUser) reconnect() {
	if g.credentials == nil {
		return
	}
	listener := int(g.random(uint64(len(g.plan.Listeners)), 1))
	g.closeConn(&g.userConns[listener])
	g.checkAccess(listener)
}

// minReauthSession is the shortest session lifetime that leaves time to reauthenticate, which
// brokers allow only after one second.
const minReauthSession = 1500 * time.Millisecond

// reauthenticate reauthenticates on an open connection and checks that the connection outlives its
// first session.
func (g *saslUser) reauthenticate() {
	session, now := g.plan.SessionLifetime, g.client.Now
	if g.credentials == nil || !g.exists || session < minReauthSession {
		return
	}
	listener := int(g.random(uint64(len(g.plan.Listeners)), 1))
	conn := &g.userConns[listener]
	g.closeConn(conn)
	began := now()
	if g.checkAccess(listener); *conn == nil {
		return
	}
	known := now()
	g.task.Sleep(known.Add(max(session/2, 1100*time.Millisecond)))
	again := now()
	m := &protocol.SaslHandshakeRequest{Mechanism: security.Plain}
	if _, err := g.send(listener, conn, g.credentials, m); err != nil || *conn == nil {
		return
	}
	proof := &protocol.SaslAuthenticateRequest{AuthBytes: security.WritePlain(g.credentials.User, g.credentials.Password)}
	response, err := g.send(listener, conn, g.credentials, proof)
	if err != nil || response.(*protocol.SaslAuthenticateResponse).ErrorCode != protocol.ErrNone || now().Sub(began) >= session {
		return
	}
	g.task.Sleep(known.Add(session + again.Sub(known)/4))
	_, err = g.send(listener, conn, g.credentials, protocol.NewMetadataRequest())
	if errors.Is(err, env.ErrClosed) && !errors.Is(err, simnet.ErrReset) && now().Sub(again) < session && g.plan.KeepsConnections(g.plan.Listeners[listener], began) {
		g.reportViolation("UserRefused", listener, "user %s reauthenticated, but was disconnected when its first session of %v expired",
			g.credentials.User, session)
	}
	if err == nil {
		g.client.Hooks().Probe("user-renewed")
	}
}
