//go:build unix

package proctree

import (
	"fmt"
	"io"
	"os/exec"
	"slices"
	"syscall"
)

// Tree is a program and its descendants.
type Tree struct {
	id       int // of the first process, of its group, and on Linux of its session
	members  members
	reaper   *exec.Cmd // nil if the system has no shell, like toReaper
	toReaper io.WriteCloser
}

// Start starts the command in a new process group, and on Linux in a new session.
func Start(cmd *exec.Cmd) (*Tree, error) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = &syscall.SysProcAttr{}
	}
	isolate(cmd.SysProcAttr)
	t := &Tree{}
	t.startReaper() // first, because this program may be killed while a process starts
	if err := cmd.Start(); err != nil {
		t.stopReaper()
		return nil, err
	}
	t.id = cmd.Process.Pid
	if t.reaper != nil {
		fmt.Fprintln(t.toReaper, t.id)
	}
	return t, nil
}

// reaperScript reads the ID of a tree. Once its stdin is closed, it kills the group with that ID, and
// the groups that /proc lists in the session with that ID.
const reaperScript = `read -r id || exit
read -r end
kill -s KILL -- "-$id"
for file in /proc/[0-9]*/stat; do
	read -r stat <"$file" || continue
	set -- ${stat##*) }
	[ "$4" = "$id" ] && [ "$3" -gt 1 ] && kill -s KILL -- "-$3"
done`

// startReaper starts a shell that kills the tree even if this program gets SIGKILL.
func (t *Tree) startReaper() {
	reaper := exec.Command("/bin/sh", "-c", reaperScript)
	reaper.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // a signal for this program's group must spare it
	stdin, err := reaper.StdinPipe()                         // the Cmd holds the pipe open until Wait
	if err == nil && reaper.Start() == nil {
		t.reaper, t.toReaper = reaper, stdin
	}
}

func (t *Tree) stopReaper() {
	if t.reaper != nil {
		_ = t.reaper.Process.Kill()
		_ = t.reaper.Wait()
	}
}

// firstGroup returns the group of a tree's first process, unless that group is empty.
func firstGroup(id int) []int {
	if syscall.Kill(-id, 0) != nil {
		return nil
	}
	return []int{id}
}

// signalGroups ignores errors, because a group may have exited since it was found.
func signalGroups(s syscall.Signal, groups ...int) {
	for _, group := range groups {
		_ = syscall.Kill(-group, s)
	}
}

// suspend stops all processes, and returns their groups. The first group does not wait for a search,
// so that a fault strikes promptly. A running process may start another group during a search, so
// the search is repeated until it finds no new group.
func (t *Tree) suspend() (stopped []int) {
	for groups := []int{t.id}; len(groups) > 0; {
		signalGroups(syscall.SIGSTOP, groups...)
		stopped = append(stopped, groups...)
		groups = slices.DeleteFunc(t.members.groups(t.id), func(group int) bool { return slices.Contains(stopped, group) })
	}
	return stopped
}

// Kill ends all processes at once. It suspends them first, because the death of a parent would hide
// a child in another session.
func (t *Tree) Kill() { signalGroups(syscall.SIGKILL, t.suspend()...) }

// Terminate asks all processes to shut down.
func (t *Tree) Terminate() { signalGroups(syscall.SIGTERM, t.members.groups(t.id)...) }

// SetPaused suspends or resumes all processes.
func (t *Tree) SetPaused(paused bool) {
	if paused {
		t.suspend()
	} else {
		signalGroups(syscall.SIGCONT, t.members.groups(t.id)...)
	}
}

// IsRunning reports whether any process has yet to exit.
func (t *Tree) IsRunning() bool { return len(t.members.groups(t.id)) > 0 }

// Close kills the processes that are left.
func (t *Tree) Close() {
	t.Kill()
	t.stopReaper()
}
