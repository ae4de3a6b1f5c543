//go:build !unix

package net

import "syscall"

// directWrite writes nothing. Without non-blocking writes, the writer goroutines send everything.
type directWrite struct{}

func (a *directWrite) prepare() {}

func (a *directWrite) write(syscall.RawConn, []outgoing) (int, error) { return 0, nil }
