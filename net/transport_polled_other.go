//go:build !linux

package net

import stdnet "net"

// adopt returns nil, because only Linux has pollers.
func adopt(*Options, *stdnet.TCPConn) socket { return nil }
