package clustertest

import (
	"cmp"
	"errors"
	"os/exec"
	"runtime"
	"time"

	"barnabas/sim/clustertest/internal/proctree"
)

// Exec runs a program as this process, and returns when it has exited. It needs real time:
//
//	c.Start("billing-1", func(_ context.Context, p *clustertest.Process) error {
//		cmd := exec.Command("./billing", "--brokers", strings.Join(p.Addresses(), ","))
//		cmd.Stdout, cmd.Stderr = p.Output(), p.Output()
//		return p.Exec(cmd)
//	})
//
// The program and its descendants get SIGKILL, SIGTERM or SIGSTOP when the instance is killed,
// stopped or paused, and a stop lasts until all of them have exited. On Linux, only a daemon escapes;
// on macOS, so does any process that leaves the program's process group. On Windows, a stop is
// Ctrl-Break, and a pause holds only the program's connections.
func (p *Process) Exec(cmd *exec.Cmd) error {
	if !p.instance.cluster.isRealTime() {
		p.instance.cluster.t.Errorf("clustertest: Exec needs real time; use ExploreRealTime")
		return errors.ErrUnsupported
	}
	runtime.LockOSThread() // Linux kills the program when the thread that started it ends
	defer runtime.UnlockOSThread()
	if cmd.WaitDelay == 0 {
		cmd.WaitDelay = time.Second // a child may hold the output open
	}
	output, err := proctree.CopyOutput(cmd)
	if err != nil {
		return err
	}
	tree, err := proctree.Start(cmd)
	if err == nil {
		defer tree.Close()
		err = p.supervise(cmd, tree)
	}
	return cmp.Or(err, output.Close(cmd.WaitDelay))
}

// supervise passes the faults of the process on to a started program, until that has exited.
func (p *Process) supervise(cmd *exec.Cmd, tree *proctree.Tree) error {
	p.host.setPauseHandler(tree.SetPaused)
	defer p.host.setPauseHandler(nil)
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	for canceled := p.canceled; ; {
		select {
		case err := <-exited:
			if canceled == nil {
				p.awaitShutdown(tree)
			}
			return err
		case <-p.host.killed:
			tree.Kill()
			return <-exited
		case <-canceled:
			if canceled = nil; !p.host.isKilled() {
				tree.Terminate()
			}
		}
	}
}

// awaitShutdown gives the program's descendants the rest of the grace period. A wrapper script exits
// on SIGTERM without waiting for the service.
func (p *Process) awaitShutdown(tree *proctree.Tree) {
	const pollInterval = 100 * time.Millisecond
	for tree.IsRunning() {
		select {
		case <-time.After(pollInterval):
		case <-p.host.killed:
			tree.Kill()
			return
		}
	}
}

// setPauseHandler sets the function that follows the host's pauses, including one in progress.
func (h *clientHost) setPauseHandler(handle func(paused bool)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.onPause = handle; handle != nil && h.resumed != nil {
		handle(true)
	}
}
