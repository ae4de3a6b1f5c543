package proctree

import "syscall"

// dieWithParent makes the kernel kill the program if its parent is killed.
func dieWithParent(attributes *syscall.SysProcAttr) { attributes.Pdeathsig = syscall.SIGKILL }
