//go:build unix && !linux

package net

// maxIovecs is zero where there is no portable writev: parts are copied together instead.
const maxIovecs = 0

type iovecs struct{}

func (v *iovecs) write(int, [][]byte) (int, error) { panic("writev is not supported on this platform") }
