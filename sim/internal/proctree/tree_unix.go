//go:build unix

package proctree

import (
	"os/exec"
	"syscall"
)

// Tree is a process group.
type Tree struct{ id int }

// Start starts the command in a new process group.
func Start(cmd *exec.Cmd) (*Tree, error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	cmd.SysProcAttr.Setpgid = true
	dieWithParent(cmd.SysProcAttr)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	return &Tree{cmd.Process.Pid}, nil
}

// signal fails only if no process is left.
func (t *Tree) signal(s syscall.Signal) { _ = syscall.Kill(-t.id, s) }

// Kill ends all processes at once.
func (t *Tree) Kill() { t.signal(syscall.SIGKILL) }

// Terminate asks all processes to shut down.
func (t *Tree) Terminate() { t.signal(syscall.SIGTERM) }

// SetPaused suspends or resumes all processes.
func (t *Tree) SetPaused(paused bool) {
	if paused {
		t.signal(syscall.SIGSTOP)
	} else {
		t.signal(syscall.SIGCONT)
	}
}

// Close kills the processes that are left.
func (t *Tree) Close() { t.Kill() }
