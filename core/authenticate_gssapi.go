package core

import (
	"bytes"
	"fmt"

	"barnabas/core/config"
	"barnabas/core/security"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// gssapiExchange is the server side of one Kerberos authentication. Each step runs on a worker.
type gssapiExchange struct {
	broker *Broker
	step   security.GSSAPIStep // nil while a step runs, and after the last one
	name   string
}

func newGSSAPIExchange(l *authenticator) *gssapiExchange {
	c := &gssapiExchange{broker: l.broker}
	if accept := l.broker.options.AcceptGSSAPI; accept != nil {
		c.step = accept(l.listener)
	}
	return c
}

// User returns the client's principal, once its ticket is decrypted.
func (c *gssapiExchange) User() string { return c.name }

// Next handles one of the client's two or three tokens.
func (c *gssapiExchange) Next(message []byte, done func([]byte, *wire.Identity, error)) {
	step, token := c.step, bytes.Clone(message)
	if step == nil {
		done(nil, nil, security.ErrAuthenticationFailed)
		return
	}
	c.step = nil
	var (
		response   []byte
		name       string
		isComplete bool
		err        error
	)
	c.broker.env.Work.Do(func(int) { response, name, isComplete, err = step(token) }).Then(func(task.Done, error) {
		switch {
		case err != nil:
			c.name = name
			done(nil, nil, err)
		case !isComplete:
			c.name, c.step = name, step
			done(response, nil, nil)
		case c.isBuiltInUser(name):
			done(nil, nil, fmt.Errorf("the principal maps to the broker's built-in user %q", name))
		default:
			done(response, &wire.Identity{Principal: security.User(name)}, nil)
		}
	})
}

// isBuiltInUser reports whether no principal may map to the name. Many realms have a principal
// admin, which must not become a super user merely because nodes share admin.password.
func (c *gssapiExchange) isBuiltInUser(name string) bool {
	hasAdministrator := c.broker.options.Settings.AdminPassword() != ""
	return name == security.Anonymous.Name || name == config.Administrator && hasAdministrator
}
