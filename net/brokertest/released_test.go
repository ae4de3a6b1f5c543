package brokertest_test

import (
	"testing"

	"barnabas/net/brokertest"
)

// The released API of this package. This file stops compiling if any of it changes.
var (
	_ func(testing.TB, ...string) *brokertest.Broker = brokertest.Start

	_ interface {
		Address() string
		Folder() string
		Kill()
		Stop()
		Restart()
		Pause()
		Resume()
	} = (*brokertest.Broker)(nil)
)
