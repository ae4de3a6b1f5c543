//go:build !linux

package main

import "syscall"

// childAttributes gives a broker its own process group, so that Ctrl-C reaches only this program.
func childAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
