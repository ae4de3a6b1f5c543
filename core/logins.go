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

// logins are those of one listener.
type logins struct {
	broker   *Broker
	listener string
	users    []*settled
}

// settled is a user of the settings.
type settled struct {
	config.User
	credentials map[security.Scram]security.Credential // made when somebody logs in
}

// strangers returns what clients may do to a listener until they are known, and how they become so. Where nobody asks them, the options stay.
func (b *Broker) strangers(l config.Listener, inside env.ConnOptions) (env.ConnOptions, *wire.Gate) {
	if !l.Protocol.HasSASL() {
		return inside, nil
	}
	s := b.options.Settings
	from := &logins{broker: b, listener: l.Name}
	for _, u := range s.Users(l.Name) {
		from.users = append(from.users, &settled{User: u, credentials: make(map[security.Scram]security.Credential)})
	}
	outside := inside
	outside.FrameBytesMax = min(inside.FrameBytesMax, s.StrangersBytesMax(l.Name))
	outside.FramesHeldMax, outside.Inspect = wire.StrangersHeldMax, wire.InspectStranger
	return outside, &wire.Gate{
		Mechanisms: s.Mechanisms(l.Name), Begin: from.begin, Inside: inside,
		Refuse: func(r *wire.Request, err error) {
			if row := b.rows.Of(r.Message); row != nil {
				row.Answer(r, row.Refuse(r.Message, err))
			}
		},
		Session: func(mechanism, user string) time.Duration { return s.SessionMax(l, mechanism, user) },
		Delay:   s.Duration("connection.failed.authentication.delay.ms"),
	}
}

func (l *logins) begin(mechanism string) wire.Conversation {
	if kind, ok := security.FindScram(mechanism); ok {
		return &scramLogin{from: l, kind: kind}
	}
	if mechanism == security.Bearer {
		return &bearerLogin{from: l}
	}
	return &plainLogin{from: l}
}

// settled returns the user of the settings with that name, or nil.
func (l *logins) settled(name, mechanism string) *settled {
	for _, u := range l.users {
		if u.Name == name && (u.Mechanism == "" || u.Mechanism == mechanism) {
			return u
		}
	}
	return nil
}

// decoy returns a credential that nobody has, for a name that there is not. What it is made with is known to all brokers, and to nobody who
// has not come in.
func (l *logins) decoy(kind security.Scram, name string) security.Credential {
	secret := ""
	if l.broker.directory != nil {
		secret = l.broker.directory.Identity.ClusterID
	}
	return kind.Decoy([]byte(secret), name)
}

// credential finds what a user's password is checked with. Everybody has one: whoever asks learns nothing about which users there are.
func (l *logins) credential(kind security.Scram, name string, found func(security.Credential, func() bool)) {
	u := l.settled(name, kind.String())
	if u == nil {
		if c, ok := l.broker.image.Kept.Credential(kind, name); ok {
			found(c, l.holds(kind, name))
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

// holds returns what says whether the user is still there. One that was removed and made again is another one.
func (l *logins) holds(kind security.Scram, name string) func() bool {
	life := l.broker.image.Kept.Life(kind, name)
	return func() bool { return l.broker.image.Kept.Life(kind, name) == life }
}

// scramLogin is a client that proves that it knows its password, and does not say it.
type scramLogin struct {
	from   *logins
	kind   security.Scram
	server *security.ScramServer
	holds  func() bool
}

// Next takes the first message of the client, and then the last.
func (c *scramLogin) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	if c.server != nil {
		answer, err := c.server.Finish(message)
		if err != nil {
			done(nil, nil, err)
			return
		}
		done(answer, &wire.Identity{Principal: security.User(c.server.User), Holds: c.holds}, nil)
		return
	}
	server, err := security.BeginScram(c.kind, message)
	if err != nil {
		done(nil, nil, err)
		return
	}
	c.server = server
	c.from.credential(c.kind, server.User, func(credential security.Credential, holds func() bool) {
		c.holds = holds
		done(server.Challenge(credential, wire.Nonce(c.from.broker.env.Secrets)), nil, nil)
	})
}

// plainLogin is a client that says its password. A user of the metadata has the same one as for SCRAM.
type plainLogin struct{ from *logins }

// Next takes the only message of the client.
func (c *plainLogin) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	name, password, err := security.ReadPlain(message)
	if err != nil {
		done(nil, nil, err)
		return
	}
	if u := c.from.settled(name, security.Plain); u != nil {
		if security.SamePassword(u.Password, password) {
			done(nil, &wire.Identity{Principal: security.User(name)}, nil)
		} else {
			done(nil, nil, security.ErrRefused)
		}
		return
	}
	kind, credential, holds := security.ScramSHA256, security.Credential{}, func() bool { return false }
	for _, k := range security.Scrams() {
		if found, ok := c.from.broker.image.Kept.Credential(k, name); ok {
			kind, credential, holds = k, found, c.from.holds(k, name)
		}
	}
	if credential.StoredKey == nil {
		credential = c.from.decoy(kind, name)
	}
	fits := false
	c.from.broker.env.Work.Do(func(int) {
		fits = kind.Fits(credential, kind.Salt(password, credential.Salt, credential.Iterations))
	}).Then(func(task.Done, error) {
		if !fits {
			done(nil, nil, security.ErrRefused)
			return
		}
		done(nil, &wire.Identity{Principal: security.User(name), Holds: holds}, nil)
	})
}

// bearerLogin is a client that shows a token.
type bearerLogin struct{ from *logins }

// Next takes the only message of the client. What is wrong with the token is told: whoever has it learns nothing else.
func (c *bearerLogin) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	token, actsAs, err := security.ReadBearer(message)
	check := c.from.broker.options.CheckToken
	if err == nil && check == nil {
		err = security.ErrRefused
	}
	if err != nil {
		done(nil, nil, err)
		return
	}
	var user string
	var lasts time.Duration
	c.from.broker.env.Work.Do(func(int) { user, lasts, err = check(c.from.listener, token) }).Then(func(task.Done, error) {
		if err == nil && actsAs != "" && actsAs != user {
			err = fmt.Errorf("the token is of %q, and can't be used as %q", user, actsAs)
		}
		if err == nil && c.from.isSettled(user) {
			err = fmt.Errorf("user %q logs in with a password, not with a token", user)
		}
		if err != nil {
			done(nil, nil, err)
			return
		}
		done(nil, &wire.Identity{Principal: security.User(user), Lasts: lasts}, nil)
	})
}

// isSettled says whether a user of the settings has that name. Who makes tokens may let people choose theirs, and must not make administrators.
func (l *logins) isSettled(name string) bool {
	return slices.ContainsFunc(l.users, func(u *settled) bool { return u.Name == name })
}

// loginOf returns how this node logs in to others, or nil where nobody asks.
func loginOf(l *config.Login) *security.Login {
	if l == nil {
		return nil
	}
	return &security.Login{Mechanism: l.Mechanism, User: l.User, Password: l.Password}
}

// usersChanged ends the connections of users that are not there any more. The controller waits until all brokers have done so.
func (b *Broker) usersChanged() {
	if b.image.Kept.TakeUsersChanged() {
		if !mutant.On(mutant.ConnectionOutlivesUser) {
			b.server.EndRevoked()
			b.nodes.EndRevoked()
		}
		b.beatSoon.Raise()
	}
}
