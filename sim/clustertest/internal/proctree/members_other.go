//go:build unix && !linux

package proctree

import "syscall"

// isolate gives the program a process group.
func isolate(attributes *syscall.SysProcAttr) { attributes.Setpgid = true }

// members finds only the processes of the program's own group, because there is no /proc.
type members struct{}

func (*members) groups(id int) []int { return firstGroup(id) }
