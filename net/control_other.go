//go:build !linux

package net

import "syscall"

// control does nothing: congestion control can be selected only on Linux.
func (n *Network) control(_, _ string, _ syscall.RawConn) error { return nil }
