package client

import (
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simnet"
)

// principalNetwork wraps a network so that its connections are authenticated as user. The simulated
// network passes the name to the broker, as a client certificate would.
type principalNetwork struct {
	env.Network
	user string
}

func (s principalNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	options.Listener = simnet.ListenerForSubject(s.user)
	return s.Network.Dial(address, options, handler)
}
