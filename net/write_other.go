//go:build !unix

package net

import "syscall"

// directWrite sends nothing: where a socket can't be written to without waiting, writers do it all.
type directWrite struct{}

func (a *directWrite) prepare() {}

func (a *directWrite) write(syscall.RawConn, []outgoing) (int, error) { return 0, nil }
