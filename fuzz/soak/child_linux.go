package main

import "syscall"

// childAttributes gives a broker its own process group, so that Ctrl-C reaches only this program,
// and has the kernel kill the broker if this program dies without cleaning up.
func childAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
