package client

import (
	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simnet"
)

// principalNetwork is the network of a user that brokers know by name. The simulated network hands the name over, as a certificate would.
type principalNetwork struct {
	env.Network
	user string
}

func (s principalNetwork) Dial(address string, options env.ConnOptions, handler env.ConnHandler) *task.Pending[env.Conn] {
	options.Listener = simnet.ListenerForSubject(s.user)
	return s.Network.Dial(address, options, handler)
}
