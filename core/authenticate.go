package core

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/api"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// This file implements the server side of the SASL mechanisms. Users come from the static config
// and from the metadata. If a name is in both, the static config wins.

// authenticator authenticates the clients of one listener.
type authenticator struct {
	broker   *Broker
	listener string
	users    []*staticUser
}

// staticUser is a user defined in the static config.
type staticUser struct {
	config.User
	credentials map[security.Scram]security.Credential // derived from the password on first use
}

// saslConfig returns a listener's connection options for unauthenticated clients, and its SASL
// config. For a listener without SASL it returns the given options and nil.
func (b *Broker) saslConfig(l config.Listener, authenticated env.ConnOptions) (env.ConnOptions, *wire.SASLConfig) {
	if !l.Protocol.HasSASL() {
		return authenticated, nil
	}
	s := b.options.Settings
	from := &authenticator{broker: b, listener: l.Name}
	for _, u := range s.Users(l.Name) {
		from.users = append(from.users, &staticUser{User: u, credentials: make(map[security.Scram]security.Credential)})
	}
	unauthenticated := authenticated
	unauthenticated.FrameBytesMax = min(authenticated.FrameBytesMax, s.MaxUnauthenticatedBytes(l.Name))
	unauthenticated.FramesHeldMax, unauthenticated.Inspect = wire.MaxUnauthenticatedFrames, wire.InspectUnauthenticated
	unauthenticated.TryInspect = nil
	return unauthenticated, &wire.SASLConfig{
		Mechanisms: s.Mechanisms(l.Name), NewExchange: from.newExchange, OnFailure: b.auditLog.loginFailed, AuthenticatedOptions: authenticated,
		Reject: func(r *wire.Request, err error) {
			if row := b.specs.Of(r.Message); row != nil {
				row.Respond(r, row.Reject(r.Message, err))
			}
		},
		SessionLifetime: func(mechanism, user string) time.Duration { return s.SessionMax(l, mechanism, user) },
		FailureDelay:    s.Duration("connection.failed.authentication.delay.ms"),
	}
}

func (l *authenticator) newExchange(mechanism string) wire.SASLExchange {
	if kind, ok := security.FindScram(mechanism); ok {
		return &scramExchange{auth: l, kind: kind}
	}
	if mechanism == security.Bearer {
		return &bearerExchange{auth: l}
	}
	if mechanism == security.GSSAPI {
		return newGSSAPIExchange(l)
	}
	return &plainExchange{auth: l}
}

// findStaticUser returns the static user with that name for the mechanism, or nil.
func (l *authenticator) findStaticUser(name, mechanism string) *staticUser {
	for _, u := range l.users {
		if u.Name == name && (u.Mechanism == "" || u.Mechanism == mechanism) {
			return u
		}
	}
	return nil
}

// decoy returns a credential for an unknown user that no password matches. It is derived from the
// cluster ID, which is the same on all brokers and hidden from unauthenticated clients.
func (l *authenticator) decoy(kind security.Scram, name string) security.Credential {
	secret := ""
	if l.broker.directory != nil {
		secret = l.broker.directory.Identity.ClusterID
	}
	return kind.Decoy([]byte(secret), name)
}

// credential passes the user's SCRAM credential to found. An unknown user gets a decoy, so that
// clients cannot find out which users exist.
func (l *authenticator) credential(kind security.Scram, name string, found func(security.Credential, func() bool)) {
	u := l.findStaticUser(name, kind.String())
	if u == nil {
		if c, ok := l.broker.image.Auxiliary.Credential(kind, name); ok {
			found(c, l.validityCheck(kind, name))
		} else {
			found(l.decoy(kind, name), nil)
		}
		return
	}
	if c, ok := u.credentials[kind]; ok {
		found(c, nil)
		return
	}
	c, password := l.decoy(kind, name), u.Password
	l.broker.env.Work.Do(func(int) {
		c = kind.Credential(kind.Salt(password, c.Salt, c.Iterations), c.Salt, c.Iterations)
	}).Then(func(task.Done, error) {
		u.credentials[kind] = c
		found(c, nil)
	})
}

// validityCheck returns a function that reports whether the credential still exists. A user that
// was deleted and recreated counts as a different user.
func (l *authenticator) validityCheck(kind security.Scram, name string) func() bool {
	life := l.broker.image.Auxiliary.Life(kind, name)
	return func() bool { return l.broker.image.Auxiliary.Life(kind, name) == life }
}

// scramExchange is the server side of one SCRAM authentication.
type scramExchange struct {
	auth    *authenticator
	kind    security.Scram
	server  *security.ScramServer
	isValid func() bool
}

// User returns the name in the client's first message.
func (c *scramExchange) User() string {
	if c.server == nil {
		return ""
	}
	return c.server.User
}

// Next handles the client-first message, and then the client-final message.
func (c *scramExchange) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	if c.server != nil {
		response, err := c.server.Finish(message)
		if err != nil {
			done(nil, nil, err)
			return
		}
		identity := &wire.Identity{Principal: security.User(c.server.User), IsValid: c.isValid}
		if c.server.IsToken {
			identity, err = c.auth.tokenIdentity(c.server.User)
		} else if isStored := c.isValid != nil; isStored {
			err = c.auth.broker.checkRestoredUser(c.server.User)
		}
		if err != nil {
			identity = nil
		}
		done(response, identity, err)
		return
	}
	server, err := security.BeginScram(c.kind, message)
	if err != nil {
		done(nil, nil, err)
		return
	}
	c.server = server
	challenge := func(credential security.Credential) {
		done(server.Challenge(credential, wire.Nonce(c.auth.broker.env.Secrets)), nil, nil)
	}
	switch {
	case !server.IsToken:
		c.auth.credential(c.kind, server.User, func(credential security.Credential, isValid func() bool) {
			c.isValid = isValid
			challenge(credential)
		})
	case c.auth.broker.options.Settings.DelegationTokenKey() == "":
		done(nil, nil, errTokensDisabled)
	default:
		c.auth.tokenCredential(c.kind, server.User, challenge)
	}
}

// plainExchange is the server side of one PLAIN authentication. For a user in the metadata, the
// password must match every SCRAM credential. Otherwise a password that was replaced for one
// mechanism would still work.
type plainExchange struct {
	auth *authenticator
	user string
}

// User returns the name in the client's message.
func (c *plainExchange) User() string { return c.user }

// Next handles the client's only message.
func (c *plainExchange) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	name, password, err := security.ReadPlain(message)
	if err != nil {
		done(nil, nil, err)
		return
	}
	c.user = name
	if u := c.auth.findStaticUser(name, security.Plain); u != nil {
		if security.SamePassword(u.Password, password) {
			done(nil, &wire.Identity{Principal: security.User(name)}, nil)
		} else {
			done(nil, nil, security.ErrAuthenticationFailed)
		}
		return
	}
	type stored struct {
		kind       security.Scram
		credential security.Credential
		isValid    func() bool
	}
	var all []stored
	for _, kind := range security.Scrams() {
		if found, ok := c.auth.broker.image.Auxiliary.Credential(kind, name); ok {
			if mutant.On(mutant.PlainChecksOneCredential) {
				all = nil
			}
			all = append(all, stored{kind, found, c.auth.validityCheck(kind, name)})
		}
	}
	if all == nil {
		all = []stored{{security.ScramSHA256, c.auth.decoy(security.ScramSHA256, name), func() bool { return false }}}
	}
	differs := true
	c.auth.broker.env.Work.Do(func(int) {
		differs = slices.ContainsFunc(all, func(s stored) bool {
			return !s.kind.Verify(s.credential, s.kind.Salt(password, s.credential.Salt, s.credential.Iterations))
		})
	}).Then(func(task.Done, error) {
		if differs {
			done(nil, nil, security.ErrAuthenticationFailed)
			return
		}
		if err := c.auth.broker.checkRestoredUser(name); err != nil {
			done(nil, nil, err)
			return
		}
		isValid := func() bool { return !slices.ContainsFunc(all, func(s stored) bool { return !s.isValid() }) }
		done(nil, &wire.Identity{Principal: security.User(name), IsValid: isValid}, nil)
	})
}

// bearerExchange is the server side of one OAUTHBEARER authentication.
type bearerExchange struct {
	auth *authenticator
	user string
}

// User returns the user of the token, once its signature is verified.
func (c *bearerExchange) User() string { return c.user }

// Next handles the client's only message. The error says why a token is invalid, which reveals
// nothing that its holder could not see.
func (c *bearerExchange) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	token, actsAs, err := security.ReadBearer(message)
	check := c.auth.broker.options.CheckToken
	if err == nil && check == nil {
		err = security.ErrAuthenticationFailed
	}
	if err != nil {
		done(nil, nil, err)
		return
	}
	var user string
	var lasts time.Duration
	c.auth.broker.env.Work.Do(func(int) { user, lasts, err = check(c.auth.listener, token) }).Then(func(task.Done, error) {
		c.user = user
		if err == nil && actsAs != "" && actsAs != user {
			err = fmt.Errorf("the token belongs to %q and cannot be used as %q", user, actsAs)
		}
		if err == nil && c.auth.isReserved(user) {
			err = fmt.Errorf("user %q is reserved by the broker's configuration, and a token cannot name it", user)
		}
		if err != nil {
			done(nil, nil, err)
			return
		}
		done(nil, &wire.Identity{Principal: security.User(user), Lifetime: lasts}, nil)
	})
}

// isReserved reports whether a token must not name the user: a static user of any listener, an
// identity that nodes may have, or a super user that stands for a certificate. An identity provider
// may let people choose their names.
func (l *authenticator) isReserved(name string) bool {
	o := &l.broker.options
	isNamed := func(u config.User) bool { return u.Name == name }
	if mutant.On(mutant.TokenNamesNodeUser) {
		return slices.ContainsFunc(o.Settings.Users(l.listener), isNamed)
	}
	controllers := o.Settings.ControllerListener()
	for _, listener := range slices.Concat(o.Listeners, o.Settings.ControllerListeners(), []config.Listener{controllers}) {
		if slices.ContainsFunc(o.Settings.Users(listener.Name), isNamed) {
			return true
		}
	}
	if api.IsNodeIdentity(&l.broker.env, o.Settings, name) || o.Settings.IsCertificateSuperUser(name) {
		return true
	}
	own := []*config.Login{o.Settings.Login(controllers, config.ControllerMechanism)}
	if len(o.Listeners) > 0 {
		own = append(own, o.Settings.Login(o.Listeners[o.Settings.InterBroker()], config.InterBrokerMechanism))
	}
	return name == security.Anonymous.Name ||
		slices.ContainsFunc(own, func(login *config.Login) bool { return login != nil && login.Password != "" && login.User == name })
}

// clientLogin converts this node's credentials for outgoing connections. It returns nil if the
// listener does not use SASL.
func clientLogin(l *config.Login) *security.Login {
	if l == nil {
		return nil
	}
	return &security.Login{Mechanism: l.Mechanism, User: l.User, Password: l.Password}
}

// closeRevokedConnections closes the connections of deleted users and tokens. It then sends a
// heartbeat, because the controller waits until all brokers have done this.
func (b *Broker) closeRevokedConnections() {
	if b.image.Auxiliary.TakeUsersChanged() {
		if mutant.On(mutant.ConnectionOutlivesUser) {
			b.heartbeatNow.Raise()
			return
		}
		b.server.CloseRevoked()
		b.controllerServer.CloseRevoked()
		b.heartbeatNow.Raise()
	}
}
