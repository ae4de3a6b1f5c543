package access

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// tokenSession is a connection that authenticated with a delegation token.
type tokenSession struct {
	*saslClient
	token  *token
	expiry int64  // the token's expiry time when the session began
	ends   window // when the session's lifetime is over
}

// authenticate tries a token that may have expired or been removed, or its HMAC with another ID.
func (w *tokensRun) authenticate() {
	r, t := w.r, w.randomToken()
	if !w.isEnabled() || r.OneIn(2) {
		return
	}
	holder := scenario.Pick(r, t, t, t, t, w.randomToken())
	c := &credential{user: t.id, kind: scenario.Pick(r, scramSHA256, scramSHA512), password: base64Of(holder.hmac), isToken: !r.OneIn(10)}
	r.Step("a client authenticates as the token %v with the HMAC of %s (tokenauth: %t)", t, holder.id, c.isToken)
	l, from := dialSASL(r, scenario.Pick(r, r.Serving()...)), r.Wall()
	isAccepted := l.authenticate(c, false)
	during, isGenuine := window{from, r.Wall()}, c.isToken && holder == t && !t.isRemoved
	if isAccepted && (!isGenuine || during.from >= t.expiry) || !isAccepted && isGenuine && during.to < t.expiry {
		r.Misidentified("authentication from %d to %d succeeded: %t", during.from, during.to, isAccepted)
	}
	if !isAccepted {
		return
	}
	lifetime, limit := l.sessionLifetime.Milliseconds(), t.expiry
	if reauth := int64(intConfig(r, "connections.max.reauth.ms")); reauth > 0 {
		limit = reauth
	}
	w.checkBetween("session lifetime", lifetime, min(limit, max(1, t.expiry-during.to)), min(limit, t.expiry-during.from))
	w.sessions = append(w.sessions, &tokenSession{l, t, t.expiry, window{during.from + lifetime, during.to + lifetime}})
	if l.sessionLifetime > 3*time.Second {
		w.checkTokenRights(l, t)
	}
}

// checkTokenRights checks that a session has the owner's permissions, except for token requests and
// ClusterAction, which ann has.
func (w *tokensRun) checkTokenRights(l *saslClient, t *token) {
	r := w.r
	request := scenario.Pick[protocol.Message](r, protocol.NewCreateDelegationTokenRequest(), &protocol.DescribeDelegationTokenRequest{},
		&protocol.RenewDelegationTokenRequest{Hmac: t.hmac}, &protocol.ExpireDelegationTokenRequest{Hmac: t.hmac})
	r.Expect(l.roundTrip(request, r.Version(request, 0, scenario.Latest)), protocol.ErrDelegationTokenRequestNotAllowed)
	if code := scenario.Code(l.roundTrip(interBrokerRequests()[1], 0)); code != protocol.ErrClusterAuthorizationFailed {
		r.Misidentified("an inter-broker request with a token of %s got %v", t.owner, code)
	}
	if slices.Contains(userNames(), t.owner) {
		l.checkPrincipal(t.owner)
	}
}

// checkSessions checks that exactly the sessions are closed whose lifetime is over, or whose token
// was removed or now expires sooner.
func (w *tokensRun) checkSessions() {
	w.sessions = slices.DeleteFunc(w.sessions, func(s *tokenSession) bool {
		from := w.r.Wall()
		isServed, isRevoked := s.receive(s.ping()) != nil, s.token.isRemoved || s.token.expiry < s.expiry
		if isServed && (isRevoked || from > s.ends.to) || !isServed && !isRevoked && w.r.Wall() < s.ends.from {
			w.r.Misidentified("at %d, the session of the token %v, which ends at %v, is served: %t", from, s.token, s.ends, isServed)
		}
		return !isServed
	})
}

func (w *tokensRun) closeSessions() {
	for _, s := range w.sessions {
		s.close()
	}
	w.sessions = nil
}
