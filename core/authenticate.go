package core

import (
	"fmt"
	"slices"
	"time"

	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// This file says who may log in on a listener: users of the settings, and those of the metadata. A name of the settings has the password that
// stands there, whatever the metadata say.

// authenticator are those of one listener.
type authenticator struct {
	broker   *Broker
	listener string
	users    []*staticUser
}

// staticUser is a user of the settings.
type staticUser struct {
	config.User
	credentials map[security.Scram]security.Credential // made when somebody logs in
}

// saslConfig returns what clients may do to a listener until they are known, and how they become so. Where nobody asks them, the options stay.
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
	return &plainExchange{auth: l}
}

// findStaticUser returns the user of the settings with that name, or nil.
func (l *authenticator) findStaticUser(name, mechanism string) *staticUser {
	for _, u := range l.users {
		if u.Name == name && (u.Mechanism == "" || u.Mechanism == mechanism) {
			return u
		}
	}
	return nil
}

// decoy returns a credential that nobody has, for a name that there is not. What it is made with is known to all brokers, and to nobody who
// has not come in.
func (l *authenticator) decoy(kind security.Scram, name string) security.Credential {
	secret := ""
	if l.broker.directory != nil {
		secret = l.broker.directory.Identity.ClusterID
	}
	return kind.Decoy([]byte(secret), name)
}

// credential finds what a user's password is checked with. Everybody has one: whoever asks learns nothing about which users there are.
func (l *authenticator) credential(kind security.Scram, name string, found func(security.Credential, func() bool)) {
	u := l.findStaticUser(name, kind.String())
	if u == nil {
		if c, ok := l.broker.image.Kept.Credential(kind, name); ok {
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

// validityCheck returns what says whether the user is still there. One that was removed and made again is another one.
func (l *authenticator) validityCheck(kind security.Scram, name string) func() bool {
	life := l.broker.image.Kept.Life(kind, name)
	return func() bool { return l.broker.image.Kept.Life(kind, name) == life }
}

// scramExchange is a client that proves that it knows its password, and does not say it.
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

// Next takes the first message of the client, and then the last.
func (c *scramExchange) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	if c.server != nil {
		response, err := c.server.Finish(message)
		if err != nil {
			done(nil, nil, err)
			return
		}
		done(response, &wire.Identity{Principal: security.User(c.server.User), IsValid: c.isValid}, nil)
		return
	}
	server, err := security.BeginScram(c.kind, message)
	if err != nil {
		done(nil, nil, err)
		return
	}
	c.server = server
	c.auth.credential(c.kind, server.User, func(credential security.Credential, isValid func() bool) {
		c.isValid = isValid
		done(server.Challenge(credential, wire.Nonce(c.auth.broker.env.Secrets)), nil, nil)
	})
}

// plainExchange is a client that sends its password. For a user in the metadata it must match every
// SCRAM credential: otherwise a password that was replaced for one mechanism would still work.
type plainExchange struct {
	auth *authenticator
	user string
}

// User returns the name in the client's message.
func (c *plainExchange) User() string { return c.user }

// Next takes the only message of the client.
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
		if found, ok := c.auth.broker.image.Kept.Credential(kind, name); ok {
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
		isValid := func() bool { return !slices.ContainsFunc(all, func(s stored) bool { return !s.isValid() }) }
		done(nil, &wire.Identity{Principal: security.User(name), IsValid: isValid}, nil)
	})
}

// bearerExchange is a client that shows a token.
type bearerExchange struct {
	auth *authenticator
	user string
}

// User returns the user of the token, once its signature is verified.
func (c *bearerExchange) User() string { return c.user }

// Next takes the only message of the client. What is wrong with the token is told: whoever has it learns nothing else.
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
			err = fmt.Errorf("the token is of %q, and can't be used as %q", user, actsAs)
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

// isReserved reports whether a token must not name the user: a configured user of any listener, the
// user as which this node logs in, or ANONYMOUS, which nodes are on a listener without
// authentication. These are often super users, and an identity provider may let people choose names.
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
	own := []*config.Login{o.Settings.Login(controllers, config.ControllerMechanism)}
	if len(o.Listeners) > 0 {
		own = append(own, o.Settings.Login(o.Listeners[o.Settings.InterBroker()], config.InterBrokerMechanism))
	}
	return name == security.Anonymous.Name ||
		slices.ContainsFunc(own, func(login *config.Login) bool { return login != nil && login.Password != "" && login.User == name })
}

// clientLogin returns how this node logs in to others, or nil where nobody asks.
func clientLogin(l *config.Login) *security.Login {
	if l == nil {
		return nil
	}
	return &security.Login{Mechanism: l.Mechanism, User: l.User, Password: l.Password}
}

// closeRevokedConnections ends the connections of users that are not there any more. The controller waits until all brokers have done so.
func (b *Broker) closeRevokedConnections() {
	if b.image.Kept.TakeUsersChanged() {
		if mutant.On(mutant.ConnectionOutlivesUser) {
			b.heartbeatNow.Raise()
			return
		}
		b.server.CloseRevoked()
		b.controllerServer.CloseRevoked()
		b.heartbeatNow.Raise()
	}
}
