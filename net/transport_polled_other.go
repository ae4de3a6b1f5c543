//go:build !linux

package net

import (
	stdnet "net"

	"barnabas/net/internal/poll"
)

// adopt returns nil, because only Linux has pollers.
func adopt(*poll.Group, *stdnet.TCPConn) socket { return nil }
